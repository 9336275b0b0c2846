import type { QueueListView, QueueView, WorkersQuery } from '@celeriac/contracts/http'
import { Option } from 'commander'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { defineClientCommand } from '../../define-command.ts'
import { legible } from '../../output/legible.ts'
import { renderTable } from '../../output/table.ts'
import { addPauseCommands } from './worker-pauses.ts'
import { groupLines, workerLines } from '../../output/worker-table.ts'
import { wholeNumber } from '../options.ts'

interface WorkerFlags extends RemoteFlags, Omit<WorkersQuery, 'group_by' | 'sort'> {
  readonly groupBy?: WorkersQuery['group_by']
}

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
    .examples(
      'celeriac workers',
      'celeriac workers --state set_aside',
      'celeriac workers --group-by software',
    )
    .option('--search <text>', 'only workers whose name, queue or software contains this text')
    .addOption(
      new Option('--state <state>', 'only workers in this state').choices([
        'online',
        'paused',
        'set_aside',
        'silent',
      ]),
    )
    .option('--queue <name>', 'only workers that consume this queue')
    .option('--host <name>', 'only workers on this host')
    .option('--label <name[=value]>', 'only workers with this label')
    .addOption(
      new Option('--group-by <field>', 'show sums instead of workers').choices([
        'queues',
        'host',
        'zone',
        'labels',
        'software',
      ]),
    )
    .option('-n, --limit <count>', 'maximum number to list (default: 50, and all with --json)', wholeNumber)
    .option('--cursor <cursor>', 'continue from this cursor (next_cursor in --json output)')
    .action(async (flags: WorkerFlags) => {
      const { search, state, queue, host, label, cursor, groupBy } = flags
      const limit = flags.limit ?? (groupBy !== undefined ? 0 : flags.json === true ? undefined : 50)
      const selection = { search, state, queue, host, label, cursor, group_by: groupBy }
      const list = await (await connect(flags)).listWorkers({ ...selection, limit })
      const { summary, next_cursor: next = null } = list
      // Silent workers come last, and are listed only on request.
      const hasMore = next !== null && (state === 'silent' || list.gone.length === 0)
      const isFiltered = [search, state, queue, host, label].some((value) => value !== undefined)
      const emptyText = isFiltered ? 'no worker matches' : 'no workers'
      const showsGroups = summary !== undefined && (hasMore || limit === 0 || groupBy !== undefined)
      printResult(io, flags, list, () =>
        [
          limit === 0 ? [] : workerLines(state === 'silent' ? list.gone : list.items, emptyText, io),
          showsGroups ? groupLines(summary, groupBy ?? 'queues', emptyText, io) : [],
          hasMore ? [`more with --cursor ${next}`] : [],
        ]
          .flatMap((lines) => (lines.length === 0 ? [] : ['', ...lines]))
          .slice(1),
      )
    })
  addPauseCommands(workers, io)

  defineClientCommand(program, 'queues', { group: 'Fleet', json: 'queueList' })
    .description('show depth and consumers of the queues that workers, DAGs, schedules and calls name')
    .examples('celeriac queues --json')
    .option('--all', 'list the empty queues of the DAG engine even if tasks have their own broker')
    .action(async (flags: RemoteFlags & { readonly all?: boolean }) => {
      const client = await connect(flags)
      const list = await client.listQueues(flags.json === true ? {} : { worker_limit: 0 })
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
      for (const warning of queueWarnings(list)) io.err(legible(warning))
    })
}
