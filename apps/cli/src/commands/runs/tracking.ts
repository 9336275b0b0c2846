import type { TrackingView } from '@celeriac/contracts/http'
import { posix } from 'node:path'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { asFileName, writeWhole } from '../../client/download-file.ts'
import { runArgument, runIdOf } from '../../client/run-reference.ts'
import { defineClientCommand, defineCommand, type CliCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { renderTable } from '../../output/table.ts'
import { wholeNumber } from '../options.ts'

interface TrackingFlags extends RemoteFlags {
  readonly attempt?: number
  readonly out?: string
}

const withAttempt = (command: CliCommand): CliCommand =>
  command
    .argument(...runArgument)
    .argument('<operator>', 'id of the operator, or of an item such as train.3')
    .option('--attempt <number>', 'number of the attempt (default: the latest)', wholeNumber)

export const trackingCommands: AddCommands = (program, { io }) => {
  const tracking = defineCommand(program, 'tracking', { group: 'Runs' })
    .description('curves, files and links that Python steps recorded')
    .examples('celeriac tracking show latest train')

  withAttempt(defineClientCommand(tracking, 'show', { json: 'tracking' }))
    .description('show the metrics, files and links that an operator has recorded so far')
    .examples('celeriac tracking show latest train --attempt 1')
    .action(async (given: string, operatorId: string, { attempt, ...flags }: TrackingFlags) => {
      const client = await connect(flags)
      const record = await client.getTracking(await runIdOf(client, given), operatorId, { attempt })
      printResult(io, flags, record, () => renderRecord(record, io))
    })

  withAttempt(defineClientCommand(tracking, 'curve', { json: 'curvePage' }))
    .description('print every point of a curve as CSV')
    .examples('celeriac tracking curve latest train loss')
    .jsonNote('All points, as one page.')
    .argument('<name>', 'name of the metric')
    .action(async (given: string, operatorId: string, name: string, flags: TrackingFlags) => {
      const client = await connect(flags)
      const runId = await runIdOf(client, given)
      let page = await client.getCurve(runId, operatorId, { name, attempt: flags.attempt })
      const pages = [page.points]
      while (page.next_offset !== null) {
        page = await client.getCurve(runId, operatorId, {
          name,
          attempt: page.attempt,
          offset: page.next_offset,
        })
        pages.push(page.points)
      }
      const points = pages.flat()
      printResult(io, flags, { ...page, points }, () => `step,value\n${points.map(String).join('\n')}`)
    })

  withAttempt(defineClientCommand(tracking, 'download', { json: 'downloaded' }))
    .description('download a file or figure that an operator has kept')
    .examples('celeriac tracking download latest train roc.png')
    .argument('<name>', 'name of the file')
    .option('-o, --out <file>', 'file to write (default: the last part of its name)')
    .action(async (given: string, operatorId: string, name: string, flags: TrackingFlags) => {
      const client = await connect(flags)
      const runId = await runIdOf(client, given)
      const { attempt, out: file = asFileName(posix.basename(name)) } = flags
      const bytes = await writeWhole(file, client.downloadTrackedFile(runId, operatorId, { name, attempt }))
      printResult(io, flags, { file, bytes }, () => `wrote ${file} (${bytes} bytes)`)
    })
}

function renderRecord({ metrics, curves, files, links }: TrackingView, io: Io): string {
  const counts = new Map(curves.map(({ name, count }) => [name, count]))
  const parts = [
    renderTable<(typeof metrics)[number]>(
      [
        { title: 'metric', value: ({ name }) => name },
        { title: 'last value', align: 'right', value: ({ value }) => String(value) },
        { title: 'points', align: 'right', value: ({ name }) => String(counts.get(name) ?? '') },
      ],
      metrics,
      io,
    ),
    renderTable<(typeof files)[number]>(
      [
        { title: 'file', value: ({ name }) => name },
        { title: 'bytes', align: 'right', value: ({ bytes }) => String(bytes) },
      ],
      files,
      io,
    ),
    links.map(({ label, url }) => `${label}: ${url}`).join('\n'),
  ]
  return parts.filter(Boolean).join('\n\n') || 'nothing is recorded; see ctx.metric, ctx.figure and ctx.file'
}
