import type { WorkerPauseChangeView, WorkerPauseListView } from '@celeriac/contracts/http'
import type { PauseTarget } from '@celeriac/core'
import type { Command } from 'commander'
import { printResult, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { defineClientCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { localTime } from '../../output/duration.ts'
import { legible } from '../../output/legible.ts'
import { renderTable } from '../../output/table.ts'

interface PauseFlags extends RemoteFlags {
  readonly host?: string
  readonly label?: string
  readonly reason?: string
}

const generatedName = /^worker-[0-9a-f]{8}@/

function readTarget(worker: string | undefined, { host, label }: PauseFlags, command: Command): PauseTarget {
  const names = { worker, host, label }
  const [target, another] = (['worker', 'host', 'label'] as const).flatMap((kind) => {
    const name = names[kind]
    return name === undefined ? [] : [{ kind, name }]
  })
  if (target === undefined || another !== undefined)
    command.error('error: give exactly one of a worker, --host and --label')
  return target
}

function* listPauseWarnings({ kind, name, paused, unanswered }: WorkerPauseChangeView): Iterable<string> {
  if (unanswered.length > 0)
    yield `no answer from ${unanswered.join(', ')}; Python workers and those up to 0.4.0 ignore a pause, so stop them instead`
  else if (paused === 0) yield 'no live worker matches; check the name with `celeriac workers`'
  if (kind === 'worker' && generatedName.test(name))
    yield 'this worker gets a new name when it restarts; pause its --host, or start it with --name'
}

export function addPauseCommands(workers: Command, io: Io): void {
  const defineChange = (verb: string): ReturnType<typeof defineClientCommand> =>
    defineClientCommand(workers, verb, { json: 'workerPauseChange' })
      .argument('[worker]', 'name of one worker')
      .option('--host <host>', 'all workers of this host')
      .option('--label <key=value>', 'all workers with this label')

  defineChange('pause')
    .description('stop workers from taking new work, also after a restart')
    .examples('celeriac workers pause --host node-7 --reason "disk errors"')
    .option('--reason <text>', 'a note for the list of pauses and the audit log')
    .action(async (worker: string | undefined, flags: PauseFlags, command: Command) => {
      const target = readTarget(worker, flags, command)
      const change = await (await connect(flags)).pauseWorkers({ ...target, reason: flags.reason })
      printResult(
        io,
        flags,
        change,
        () => `paused the ${change.kind} ${legible(change.name)}; workers paused: ${change.paused}`,
      )
      for (const warning of listPauseWarnings(change)) io.err(legible(warning))
    })

  defineChange('resume')
    .description('end a pause, or call back workers that are set aside')
    .examples('celeriac workers resume --host node-7')
    .action(async (worker: string | undefined, flags: PauseFlags, command: Command) => {
      const target = readTarget(worker, flags, command)
      const change = await (await connect(flags)).resumeWorkers(target)
      const { kind, name, paused, resumed, unanswered } = change
      printResult(io, flags, change, () =>
        resumed === 0 && paused > 0
          ? `the ${kind} ${legible(name)} is still out of service; workers resumed: 0`
          : `resumed the ${kind} ${legible(name)}; workers resumed: ${resumed}`,
      )
      if (paused > 0) io.err(`workers held by another pause: ${paused}; see \`celeriac workers pauses\``)
      if (unanswered.length > 0) io.err(legible(`no answer from ${unanswered.join(', ')}`))
    })

  defineClientCommand(workers, 'pauses', { json: 'workerPauseList' })
    .description('list the paused workers, hosts and labels')
    .examples('celeriac workers pauses')
    .action(async (flags: RemoteFlags) => {
      const list = await (await connect(flags)).listWorkerPauses()
      const table = renderTable<WorkerPauseListView['items'][number]>(
        [
          { title: 'kind', value: ({ kind }) => kind },
          { title: 'name', value: ({ name }) => name },
          { title: 'by', value: (pause) => pause.paused_by },
          { title: 'since', value: (pause) => localTime(pause.paused_at) },
          { title: 'reason', value: ({ reason }) => reason ?? '', shrinksTo: 12 },
        ],
        list.items,
        io,
      )
      printResult(io, flags, list, () => table || 'nothing is paused')
    })
}
