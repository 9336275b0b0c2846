import {
  buildTopology,
  createBroker,
  isRedisUrl,
  parkedMessageView,
  replayHeld,
  withoutCeleryQueue,
  withParked,
  type HeldMessage,
  type ParkedMessage,
  type ReplayOutcome,
} from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { printJson, printResult, type AddCommands, type Cli } from '../../cli.ts'
import { usageFault } from '../../cli-fault.ts'
import { requireBrokerUrl, taskClientConfigSchema } from '../../broker-config.ts'
import { readSettings } from '../../config.ts'
import { defineCommand, type CliCommand } from '../../define-command.ts'
import { durationText } from '../../output/duration.ts'
import { renderTable } from '../../output/table.ts'
import { countOption } from '../../tasks/target-options.ts'

interface ListFlags {
  readonly reason?: string
  readonly limit: number
  readonly json?: boolean
}

interface ReplayFlags extends ListFlags {
  readonly id?: readonly string[]
  readonly all?: boolean
}

/** More are not held at a time: their bodies are in memory, and one consumer cannot be sent more than 65,535. */
const mostHeld = 10_000

export const parkedCommands: AddCommands = (program, cli) => {
  const parked = defineCommand(program, 'parked', { group: 'Tasks' })
    .description('list unreadable (parked) messages, and replay them after an upgrade')
    .examples('celeriac parked list')
  withCommon(defineCommand(parked, 'list', { json: 'listedParked' }), 100)
    .description('list parked messages, oldest first, without removing them')
    .examples('celeriac parked list', 'celeriac parked list --json')
    .action(async (flags: ListFlags) => {
      const messages = await withHeld(flags, async (held) => held.map(({ message }) => message))
      printResult(
        cli.io,
        flags,
        { messages: messages.map(parkedMessageView) },
        () => messageTable(messages, cli) || 'nothing is parked',
      )
    })
  withCommon(defineCommand(parked, 'replay', { json: 'replayed' }), 1_000)
    .description('send parked messages back to their original queues')
    .examples(
      'celeriac parked replay --all --reason unknown_version',
      'celeriac parked replay --id 4f9c1f6c6a2f83d1 --json',
    )
    .jsonNote('Also printed when some messages stay parked (exit code 1) or are not found (3).')
    .option('--id <id...>', 'only these messages, by the ids that list shows')
    .option('--all', 'all parked messages')
    .action((flags: ReplayFlags) => replay(flags, cli))
}

const withCommon = (command: CliCommand, limit: number): CliCommand =>
  command
    .settings(taskClientConfigSchema)
    .option('--reason <reason>', 'only messages parked for this reason, such as unknown_version')
    .option('-n, --limit <count>', `how many messages to scan, up to ${mostHeld}`, countOption, limit)

async function replay(flags: ReplayFlags, { io, end }: Cli): Promise<void> {
  const { id: ids = [], all = false } = flags
  if (all === ids.length > 0)
    throw usageFault('choose messages with --id (see celeriac parked list) or --all')
  const replayed = await withHeld(flags, (held) => replayHeld(held, all ? 'all' : ids))
  if (replayed.some(({ outcome }) => outcome === 'not_found')) end('notFound')
  else if (replayed.some(({ outcome }) => outcome !== 'replayed')) end('runFailed')
  if (flags.json === true) printJson(io, { messages: replayed })
  else
    io.out(
      renderTable(
        [
          { title: 'id', value: ({ id }) => id },
          { title: 'queue', value: ({ queue }) => queue, shrinksTo: 12 },
          { title: 'outcome', value: ({ outcome }) => outcomeTexts[outcome] },
        ],
        replayed,
        io,
      ) || 'nothing is parked',
    )
}

const outcomeTexts: Readonly<Record<ReplayOutcome | 'not_found', string>> = {
  replayed: 'sent back',
  not_whole: 'stays: it was truncated, or its original queue is unknown',
  no_queue: 'stays: the queue no longer exists',
  failed: 'stays: the broker rejected it',
  not_found: 'not found',
}

async function withHeld<T>(flags: ListFlags, work: (held: readonly HeldMessage[]) => Promise<T>): Promise<T> {
  const { reason, limit } = flags
  if (limit > mostHeld) throw usageFault(`--limit must be at most ${mostHeld}`)
  const loaded = await readSettings(taskClientConfigSchema, { ...flags })
  const topology = buildTopology({ prefix: loaded.config.queuePrefix })
  const url = requireBrokerUrl(loaded)
  const broker = createBroker({
    url,
    // The engine's queues have no place on Redis.
    topology: isRedisUrl(url)
      ? { ...topology, exchanges: [], queues: [], bindings: [] }
      : withoutCeleryQueue(topology),
    name: 'celeriac parked',
    logger: silentLogger(),
  })
  try {
    await broker.start()
    return await withParked(broker, topology, limit, (held) =>
      work(held.filter(({ message }) => reason === undefined || message.reason === reason)),
    )
  } finally {
    // Sends the acks that were just given.
    await broker.stop()
  }
}

function messageTable(messages: readonly ParkedMessage[], { io }: Cli): string {
  const now = Date.now()
  return renderTable(
    [
      { title: 'id', value: ({ id }) => id },
      { title: 'age', value: ({ parkedAt }) => (parkedAt === null ? '?' : durationText(now - parkedAt)) },
      { title: 'reason', value: ({ reason }) => reason, shrinksTo: 15 },
      { title: 'queue', value: ({ queue }) => queue, shrinksTo: 12 },
      { title: 'type', value: ({ type }) => type ?? '', shrinksTo: 8 },
      { title: 'run', value: ({ runId }) => runId ?? '', shrinksTo: 8 },
      { title: 'attempt', value: ({ attemptId }) => attemptId ?? '', shrinksTo: 8 },
      { title: 'problem', value: ({ problem }) => problem, shrinksTo: 12 },
    ],
    messages,
    io,
  )
}
