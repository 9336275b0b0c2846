import { storedFileName, type OutputView, type StoredSidecar } from '@celeriac/contracts/http'
import type { z } from 'zod'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { asFileName, writeWhole } from '../../client/download-file.ts'
import { runArgument, runIdOf } from '../../client/run-reference.ts'
import { defineClientCommand, defineCommand, exampleId, type CliCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { renderTable } from '../../output/table.ts'
import { renderChart, renderPage, rowTable } from '../../output/table-rows.ts'
import type { outputListSchema } from '../../json-schemas.ts'
import { wholeNumber } from '../options.ts'
import {
  chooseFormat,
  toSelectionQuery,
  withChartOptions,
  withExportOptions,
  withPageOptions,
  type ChartFlags,
  type FormatFlags,
  type PageFlags,
  type SelectionFlags,
} from './table-options.ts'

interface OutputFlags extends RemoteFlags {
  readonly port: number
}

type DownloadFlags = OutputFlags & SelectionFlags & FormatFlags

const withPort = (command: CliCommand): CliCommand =>
  command
    .argument(...runArgument)
    .argument('<operator>', 'id of the operator, or of an item such as train.3')
    .option('--port <number>', 'number of the output port', wholeNumber, 0)

export const outputCommands: AddCommands = (program, { io }) => {
  const outputs = defineCommand(program, 'outputs', { group: 'Runs' })
    .description('tables, models and reports that operators wrote')
    .examples('celeriac outputs list latest')

  defineClientCommand(outputs, 'list', { json: 'outputList' })
    .description("list the outputs of a run's operators")
    .examples(`celeriac outputs list ${exampleId}`)
    .argument(...runArgument)
    .action(async (given: string, flags: RemoteFlags) => {
      const client = await connect(flags)
      const run = await client.getRun(await runIdOf(client, given))
      const items = run.operators.flatMap(({ id, outputs: written }) =>
        Object.entries(written).map(([port, { type, rows, uri }]) => ({
          operator: id,
          port: Number(port),
          type,
          rows,
          uri,
        })),
      )
      printResult(io, flags, { items }, () => listTable(items, io) || 'no outputs yet')
    })

  withPort(defineClientCommand(outputs, 'show', { json: 'output' }))
    .description('show an output: its kind, its size, and the first rows of a table')
    .examples('celeriac outputs show latest split --port 1')
    .action(async (given: string, operatorId: string, { port, ...flags }: OutputFlags) => {
      const client = await connect(flags)
      const output = await client.getOutput(await runIdOf(client, given), operatorId, port)
      printResult(io, flags, output, () => outputText(output, io))
    })

  withPageOptions(withPort(defineClientCommand(outputs, 'rows', { json: 'tableRows' })))
    .description('show a range of rows from a table')
    .examples('celeriac outputs rows latest split --offset 1000 -n 20')
    .action(async (given: string, operatorId: string, flags: PageFlags & OutputFlags) => {
      const client = await connect(flags)
      const query = { offset: flags.offset, limit: flags.limit, ...toSelectionQuery(flags) }
      const page = await client.getOutputRows(await runIdOf(client, given), operatorId, flags.port, query)
      printResult(io, flags, page, () => renderPage(page, flags.where !== undefined, io))
    })

  withChartOptions(withPort(defineClientCommand(outputs, 'chart', { json: 'tableChart' })))
    .description('chart one or two columns of a table')
    .examples('celeriac outputs chart latest split --x AGE')
    .action(async (given: string, operatorId: string, { x, y, bins, ...flags }: ChartFlags & OutputFlags) => {
      const client = await connect(flags)
      const query = { x, y, bins, ...toSelectionQuery(flags) }
      const chart = await client.getOutputChart(await runIdOf(client, given), operatorId, flags.port, query)
      printResult(io, flags, chart, () => renderChart(chart, io))
    })

  withExportOptions(withPort(defineClientCommand(outputs, 'download', { json: 'downloaded' })), 'parquet')
    .description('download a table, a file, a folder as a tar archive, or an object as a pickle')
    .examples(
      'celeriac outputs download latest split --port 1 -o test.parquet',
      'celeriac outputs download latest split --where AGE=30 --format xlsx',
    )
    .option(
      '-o, --out <file>',
      'file to write (default: <operator>-<port>.<format>, or <operator>-<port>-<name>)',
    )
    .action(async (given: string, operatorId: string, { port, ...flags }: DownloadFlags) => {
      const client = await connect(flags)
      const runId = await runIdOf(client, given)
      const mayBeStored = flags.format === undefined || flags.format === 'parquet'
      const output = mayBeStored ? await client.getOutput(runId, operatorId, port) : null
      const isStored = output?.type === 'Files' || output?.type === 'Object'
      const format = isStored ? 'file' : chooseFormat(flags, 'parquet', io)
      const extension = format === 'spreadsheet' ? 'csv' : format
      const ending = isStored ? `-${asFileName(storedFileName(output.sidecar))}` : `.${extension}`
      const file = flags.out ?? `${asFileName(operatorId)}-${port}${ending}`
      const query = { format, ...toSelectionQuery(flags) } as const
      const bytes = await writeWhole(file, client.downloadOutput(runId, operatorId, port, query))
      printResult(io, flags, { file, bytes }, () => `wrote ${file} (${bytes} bytes)`)
    })
}

type WrittenOutput = z.output<typeof outputListSchema>['items'][number]

const listTable = (outputs: readonly WrittenOutput[], io: Io): string =>
  renderTable<WrittenOutput>(
    [
      { title: 'operator', value: (output) => output.operator, shrinksTo: 12 },
      { title: 'port', align: 'right', value: (output) => String(output.port) },
      { title: 'type', value: (output) => output.type },
      { title: 'rows', align: 'right', value: (output) => String(output.rows ?? '') },
    ],
    outputs,
    io,
  )

function outputText({ type, rows, uri, preview, sidecar, is_view: isView }: OutputView, io: Io): string {
  const size = rows === null ? '' : `, ${rows} rows`
  const headline = `${type}${isView === true ? ' (view)' : ''}${size}: ${uri}${estimatesLine(sidecar)}${describeInfinite(sidecar)}`
  const table = type === 'Report' ? listEntries(sidecar) : (preview ?? listStored(sidecar))
  if (table === null || table.rows.length === 0) return headline
  return `${headline}\n\n${rowTable(table, io)}`
}

/** A report's metrics, and the other entries of the dict that a Python operator returned. */
function listEntries({ metrics, charts }: OutputView['sidecar']): NonNullable<OutputView['preview']> {
  const drawn = Array.isArray(charts) ? (charts as readonly { title?: string; rows?: unknown[][] }[]) : []
  const texts = drawn.find(({ title }) => title === 'Other values')?.rows ?? []
  return { columns: ['name', 'value'], rows: [...Object.entries(metrics ?? {}), ...texts] }
}

/** The class of an Object, or the first files of a Files output. */
function listStored({
  class_name: name,
  bytes,
  listing = [],
  file_count: count = 0,
}: StoredSidecar): OutputView['preview'] {
  if (name !== undefined) return { columns: ['class', 'bytes'], rows: [[name, bytes]] }
  const more = count > listing.length ? [[`and ${count - listing.length} more`, '']] : []
  return { columns: ['file', 'bytes'], rows: [...listing.map((file) => Array.from(file)), ...more] }
}

/** Names the statistics in `--json` that are not exact. */
function estimatesLine({ columns }: OutputView['sidecar']): string {
  const described = Array.isArray(columns) ? (columns as readonly { approximate?: string[] }[]) : []
  const figures = new Set(described.flatMap(({ approximate = [] }) => approximate))
  return figures.size === 0
    ? ''
    : `\nstatistics estimated from a sample (see --json): ${[...figures].join(', ')}`
}

function describeInfinite({ columns }: OutputView['sidecar']): string {
  const described = Array.isArray(columns) ? (columns as readonly { name: string; infinite?: number }[]) : []
  const counts = described.flatMap(({ name, infinite }) =>
    infinite ? [`${infinite} in ${JSON.stringify(name)}`] : [],
  )
  return counts.length === 0
    ? ''
    : `\ninfinite cells, which min, max and mean leave out: ${counts.join(', ')}`
}
