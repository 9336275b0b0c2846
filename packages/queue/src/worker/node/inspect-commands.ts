/** Celery's inspect commands, with Celery's answers. */
import { defined, pythonRepr, type TaskValue } from '@celeriac/celery'
import type { Declaration, JsonObject, JsonValue } from '@celeriac/core'
import { z } from 'zod'
import { systemName } from '@celeriac/runtime/system'
import { HistoryPolicies, type HistoryPolicy } from '../../history/history-options.ts'
import { describeSchedule } from '../../schedules/task-schedule.ts'
import type { TaskOptions } from '../plain/app/registered-task.ts'
import { flag, idsSchema, nok, ok, type Commands, type ControlledNode } from './controlled-node.ts'
import { helloSchema } from './greetings.ts'
import type { ControlCommand } from './remote-control.ts'

const registeredSchema = z.looseObject({
  taskinfoitems: z.array(z.string()).nullish(),
  builtins: flag,
})

export function inspectCommands(node: ControlledNode): Commands {
  const { consumers, logicalClock, revoked } = node
  const { plain } = consumers
  const active: ControlCommand = () => consumers.held('active').map((task) => task.info())
  const reserved: ControlCommand = () => consumers.held('reserved').map((task) => task.info())
  const scheduled: ControlCommand = () => [...(plain?.scheduled() ?? [])]
  const registered: ControlCommand = (given) => registeredTasks(node, registeredSchema.parse(given))
  const revokedIds: ControlCommand = () => revoked.all()
  const conf: ControlCommand = () => ({ ...node.app?.conf, worker_concurrency: consumers.concurrency })
  return {
    ping: () => ok('pong'),
    active,
    dump_active: active,
    reserved,
    dump_reserved: reserved,
    scheduled,
    dump_schedule: scheduled,
    registered,
    dump_tasks: registered,
    revoked: revokedIds,
    dump_revoked: revokedIds,
    conf,
    dump_conf: conf,
    stats: () => statsOf(node),
    report: () => ok(`celeriac:${node.version} node:${process.version} platform:${systemName}`),
    clock: () => ({ clock: logicalClock.value }),
    active_queues: () => [
      // By Celery's convention there is an exchange of the queue's name, though senders use the default one.
      ...(plain?.queues ?? []).map((name) => queueInfo(name, name, node.app?.queueDeclarations?.get(name))),
      // Schedulers compare these answers with the broker's count of consumers, to learn whether a worker is silent.
      ...consumers.extensionQueues.map((name) => ({
        ...queueInfo(name, ''),
        ...(consumers.withSlots.some((each) => each !== plain && each.isAwayFrom(name)) && {
          consuming: false,
        }),
      })),
    ],
    query_task: (given) => queryTask(node, idsSchema.parse(given['ids'])),
    memsample: () => `${Math.round(process.memoryUsage.rss() / 1_048_576)}MB`,
    memdump: () => JSON.stringify(process.memoryUsage()),
    objgraph: () => nok('objgraph is a Python tool; use a Node heap snapshot'),
    hello: (given) => {
      const { from_node: from, revoked: theirs } = helloSchema.parse(given)
      if (from === node.worker) return null
      for (const id of theirs) revoked.add(id)
      return { revoked: revoked.byTime(), clock: logicalClock.forward() }
    },
  }
}

function registeredTasks(
  { consumers: { plain, extensions }, app }: ControlledNode,
  { taskinfoitems, builtins }: z.output<typeof registeredSchema>,
): JsonValue {
  const items = taskinfoitems ?? ['rate_limit', 'schedule']
  const names = (plain?.tasks.names() ?? []).filter((name) => builtins || !name.startsWith('celery.'))
  const policies = plain && new HistoryPolicies(app?.historySettings ?? {}, plain.tasks)
  const info = (name: string): string => {
    const [rate, times] = [plain?.rates.texts.get(name), plain?.timeLimits.get(name)]
    // As in Celery, limits that remote control has set replace those of the task.
    const attributes: ReturnType<typeof attributesOf> = {
      ...attributesOf(name, plain?.tasks.find(name)?.options ?? {}),
      redact: policies ? describeRedaction(policies.of(name)) : null,
      ...(rate !== undefined && { rate_limit: rate }),
      ...defined({ time_limit: times?.hard ?? undefined, soft_time_limit: times?.soft ?? undefined }),
    }
    const shown = items.flatMap((item) => {
      const value = attributes[item]
      return value === null || value === undefined
        ? []
        : [`${item}=${typeof value === 'string' ? value : pythonRepr(value)}`]
    })
    return shown.length === 0 ? name : `${name} [${shown.join(' ')}]`
  }
  // Each entry has a line of its own, which a plain list of tasks must not get.
  const entries = taskinfoitems?.includes('schedule') === true ? (app?.scheduleEntries ?? []) : []
  const scheduled = entries.map(({ task, text }) => `${task} [schedule=${text}]`)
  return [...extensions.flatMap(({ taskNames = [] }) => taskNames), ...names.map(info), ...scheduled].sort()
}

/** Lists the encoded names that the task redacts, and `*` if one of them can be passed by position. */
function describeRedaction({ redact, parameterNames }: HistoryPolicy): string | null {
  const isByPosition = parameterNames.some((name) => redact.has(name.toLowerCase()))
  return [...[...redact].map(encodeURIComponent), ...(isByPosition ? ['*'] : [])].join() || null
}

/** What Celery's clients can ask of a task (`inspect registered rate_limit max_retries`), under Celery's names. */
const attributesOf = (
  name: string,
  options: TaskOptions,
): Readonly<Record<string, TaskValue | undefined>> => ({
  name,
  rate_limit: options.rateLimit,
  schedule: options.schedule && describeSchedule(options.schedule),
  sensitive: options.sensitive === true,
  max_retries: options.maxRetries,
  default_retry_delay: options.defaultRetryDelay,
  acks_late: options.acksLate,
  reject_on_worker_lost: options.rejectOnWorkerLost,
  ignore_result: options.ignoreResult,
  track_started: options.trackStarted,
  time_limit: options.timeLimit,
  soft_time_limit: options.softTimeLimit,
})

function queryTask({ consumers }: ControlledNode, ids: readonly string[]): JsonValue {
  const found: Record<string, JsonValue> = {}
  for (const task of consumers.held())
    if (ids.includes(task.id)) found[task.id] = [task.state === 'active' ? 'active' : 'reserved', task.info()]
  return found
}

function statsOf({ consumers, logicalClock, clock, startedAt }: ControlledNode): JsonValue {
  const { plain, totals, concurrency } = consumers
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage()
  return {
    total: Object.fromEntries(totals),
    pid: process.pid,
    clock: String(logicalClock.value),
    uptime: Math.round((clock.now() - startedAt) / 1_000),
    pool: {
      implementation: 'celeriac',
      'max-concurrency': concurrency,
      // Without children the worker's own process runs the tasks, as in Celery's solo pool.
      processes: plain === undefined || plain.pids.length === 0 ? [process.pid] : [...plain.pids],
      'max-tasks-per-child': 'N/A',
      'put-guarded-by-semaphore': false,
      timeouts: [0, 0],
      ...plain?.poolLimits,
    },
    prefetch_count: plain?.prefetch ?? 0,
    rusage: { utime: userCPUTime / 1e6, stime: systemCPUTime / 1e6, maxrss: maxRSS },
  }
}

const queueInfo = (name: string, exchange: string, declared?: Declaration): JsonObject => ({
  name,
  exchange: {
    name: declared?.exchanges?.[0]?.name ?? exchange,
    type: declared?.exchanges?.[0]?.type ?? 'direct',
    arguments: null,
    durable: true,
    passive: false,
    auto_delete: false,
    delivery_mode: null,
    no_declare: false,
  },
  routing_key: declared?.bindings?.[0]?.routingKey ?? name,
  queue_arguments: null,
  binding_arguments: null,
  consumer_arguments: null,
  durable: true,
  exclusive: false,
  auto_delete: false,
  no_ack: false,
  alias: null,
  bindings: [],
  no_declare: null,
  expires: null,
  message_ttl: null,
  max_length: null,
  max_length_bytes: null,
  max_priority: null,
})
