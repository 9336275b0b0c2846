import type { QueueListView, QueueView, WorkerView } from '@celeriac/contracts/http'
import { printResult, type AddCommands, type RemoteFlags } from '../cli.ts'
import { connect } from '../client/connect.ts'
import { readTaskBrokerState } from '../client/task-broker-state.ts'
import { defineClientCommand } from '../define-command.ts'
import { localTime } from '../output/duration.ts'
import { legible } from '../output/legible.ts'
import { offerLines } from '../output/offer-table.ts'
import { renderTable } from '../output/table.ts'
import { addPauseCommands } from './worker-pauses.ts'

const pauseNotice = ({ name, paused }: WorkerView): readonly string[] =>
  paused === undefined ? [] : ['', `${legible(name)} is not accepting operators:`, `  ${legible(paused)}`]

/** The engine declares its own `celery`, which would look like a second row for the task broker's. */
const isNotable = ({ use, broker, messages, consumers, warning }: QueueView): boolean =>
  (use === 'tasks' && (broker !== 'engine' || consumers > 0)) || messages > 0 || warning !== null

function* queueWarnings({ items, brokers, unreachable, complete }: QueueListView): Iterable<string> {
  for (const { queue, warning } of items) {
    const advice = `start a worker with -Q ${queue}`
    if (warning === 'no_consumer') yield `messages wait in ${queue}, and no consumer is known`
    if (warning === 'missing') yield `${queue} does not exist, but a DAG or schedule names it; ${advice}`
  }
  for (const queue of unreachable) yield `${queue} is not listed: its cluster node is down`
  if (brokers.some(({ reachable }) => !reachable))
    yield 'the task broker is unreachable, so its queues are not listed'
  if (!complete) yield 'the list may be incomplete: the database is unreachable, or there are too many queues'
}

export const fleetCommands: AddCommands = (program, { io }) => {
  const workers = defineClientCommand(program, 'workers', { group: 'Fleet', json: 'workerList' })
    .description('list live workers')
    .examples('celeriac workers')
    .action(async (flags: RemoteFlags) => {
      const client = await connect(flags)
      const list = await client.listWorkers()
      const table = renderTable<WorkerView>(
        [
          { title: 'worker', value: (worker) => worker.name, shrinksTo: 12 },
          { title: 'queues', value: (worker) => worker.queues.join(' '), shrinksTo: 8 },
          {
            title: 'running',
            align: 'right',
            value: ({ active, concurrency }) => `${active ?? '?'}/${concurrency ?? '?'}`,
          },
          { title: 'done', align: 'right', value: (worker) => String(worker.processed ?? '') },
          { title: 'seen', value: (worker) => localTime(worker.last_seen_at) },
        ],
        list.items,
        io,
      )
      printResult(io, flags, list, () => [
        table || 'no workers',
        ...offerLines(list.items, io),
        ...list.items.flatMap(pauseNotice),
      ])
    })
  addPauseCommands(workers, io)

  defineClientCommand(program, 'queues', { group: 'Fleet', json: 'queueList' })
    .description('show depth and consumers of the queues that workers, DAGs, schedules and calls name')
    .examples('celeriac queues --json')
    .option('--all', 'list the empty queues of the DAG engine even if tasks have their own broker')
    .action(async (flags: RemoteFlags & { readonly all?: boolean }) => {
      const client = await connect(flags)
      const list = await client.listQueues()
      const { brokers } = list
      const shown = brokers.length > 1 && flags.all !== true ? list.items.filter(isNotable) : list.items
      const table = renderTable<QueueView>(
        [
          { title: 'queue', value: (depth) => depth.queue },
          ...(brokers.length > 1 ? [{ title: 'broker', value: (depth: QueueView) => depth.broker }] : []),
          { title: 'messages', align: 'right', value: (depth) => String(depth.messages) },
          { title: 'consumers', align: 'right', value: (depth) => String(depth.consumers) },
        ],
        shown.toSorted((a, b) => Number(b.use === 'tasks') - Number(a.use === 'tasks')),
        io,
      )
      printResult(io, flags, list, () => table)
      if (flags.json === true) return
      const omitted = list.items.length - shown.length
      if (omitted > 0) io.err(`empty queues of the DAG engine: ${omitted}; --all lists them`)
      // An older scheduler lists the engine's queues only, and says nothing about its brokers.
      if (brokers.length > 0) for (const warning of queueWarnings(list)) io.err(legible(warning))
      else if ((await readTaskBrokerState(client)) !== null)
        io.err('the queues of the task broker are not listed; see waiting calls with `celeriac task list`')
    })
}
