import type { TaskObject } from '@celeriac/celery'
import {
  operatorTaskName,
  type BrokerRole,
  type HeldTaskView,
  type RegisteredTaskView,
  type WorkerDetailsView,
  type WorkerSettingsView,
} from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import { scheduledTaskSchema, taskInfoSchema, type ScheduledTask } from '@celeriac/queue'
import { z } from 'zod'
import type { Fleet, Site } from './fleet.ts'
import { loadRecordedArguments, type Reader } from './recorded-arguments.ts'
import { readSettings, readStats } from './worker-stats.ts'
import { workerView } from './workers.ts'

interface WorkerKey {
  readonly worker: string
  readonly broker?: BrokerRole | undefined
}

const timeoutS = 3
const shownTasks = 100
const taskinfoitems = ['rate_limit', 'soft_time_limit', 'time_limit']
const heldSchema = z.array(taskInfoSchema.transform((request): ScheduledTask => ({ request })))
const operatorSchema = z.object({ run_id: z.uuid(), operator_id: z.string(), attempt: z.number() })
const noAnswers = { stats: null, registered: null, active: null, reserved: null, scheduled: null }

/** @throws AppError BROKER_UNAVAILABLE */
export async function inspectWorker(
  key: WorkerKey,
  reader: Reader,
  fleet: Fleet,
): Promise<WorkerDetailsView> {
  const found = await fleet.findWorker(key.worker, key.broker)
  if (found?.worker.alive !== true) {
    const sites = fleet.sites.filter(({ role }) => role === (found?.site.role ?? key.broker ?? role))
    if (sites.some((site) => !fleet.reachableSites.includes(site)))
      throw new AppError(
        'BROKER_UNAVAILABLE',
        'a broker is unreachable, so the state of the worker is unknown',
      )
    const worker = found && workerView(found.worker, found.site.role)
    return { state: worker === null ? 'offline' : 'silent', worker, ...noAnswers }
  }
  const { site, worker } = found
  const replies = await Promise.all([
    ask(site, worker.name, 'stats'),
    ask(site, worker.name, 'registered', { taskinfoitems }),
    // With `safe`, Python sends its short texts instead of the arguments.
    ask(site, worker.name, 'active', { safe: true }),
    ask(site, worker.name, 'reserved'),
    ask(site, worker.name, 'scheduled'),
  ])
  const stats = readStats(replies[0])
  const registered = z.array(z.string()).safeParse(replies[1]).data
  const [active, reserved, scheduled] = await Promise.all([
    describeTasks(heldSchema.safeParse(replies[2]).data, reader, fleet),
    describeTasks(heldSchema.safeParse(replies[3]).data, reader, fleet),
    describeTasks(z.array(scheduledTaskSchema).safeParse(replies[4]).data, reader, fleet),
  ])
  return {
    state: replies.some((reply) => reply !== undefined) ? 'online' : 'not_answering',
    worker: workerView(worker, site.role),
    stats: stats?.view ?? null,
    registered: registered?.map((line) => readRegisteredTask(line, stats?.accepted ?? {})) ?? null,
    active,
    reserved,
    scheduled,
  }
}

/** @throws AppError BROKER_UNAVAILABLE */
export async function readWorkerSettings(key: WorkerKey, fleet: Fleet): Promise<WorkerSettingsView> {
  const found = await fleet.findWorker(key.worker, key.broker)
  return {
    items: found?.worker.alive === true ? readSettings(await ask(found.site, key.worker, 'conf')) : null,
  }
}

/** Returns undefined if the worker does not answer in time. */
async function ask(
  { broker, control }: Site,
  worker: string,
  method: string,
  given: TaskObject = {},
): Promise<unknown> {
  if (broker.state !== 'open') throw new AppError('BROKER_UNAVAILABLE', 'the broker takes no messages now')
  return (await control.request(method, given, { destination: [worker], timeout: timeoutS })).get(worker)
}

/** Reads a line such as `tasks.add [rate_limit=10/s time_limit=30]`. */
function readRegisteredTask(line: string, accepted: Readonly<Record<string, number>>): RegisteredTaskView {
  const [, name = line, attributes = ''] = /^(.*) \[(\w+=.*)\]$/.exec(line) ?? []
  const read = (key: string): string | null =>
    new RegExp(`(?:^| )${key}=(\\S+)`).exec(attributes)?.[1] ?? null
  const readSeconds = (key: string): number | null => Number(read(key)) || null
  return {
    name,
    accepted: Object.hasOwn(accepted, name) ? (accepted[name] ?? 0) : 0,
    rate_limit: read('rate_limit'),
    soft_time_limit_s: readSeconds('soft_time_limit'),
    time_limit_s: readSeconds('time_limit'),
  }
}

async function describeTasks(
  tasks: readonly ScheduledTask[] | undefined,
  reader: Reader,
  fleet: Fleet,
): Promise<WorkerDetailsView['active']> {
  if (tasks === undefined) return null
  const all = tasks.map(({ eta, request }) => ({
    id: request.id,
    name: request.name ?? request.type ?? null,
    queue: request.delivery_info?.routing_key ?? null,
    started_at: toInstant((request.time_start ?? 0) * 1_000),
    eta: toInstant(typeof eta === 'string' ? Date.parse(eta) : 0),
    operator: request.name === operatorTaskName ? operatorSchema.safeParse(request.kwargs).data : undefined,
  }))
  const shown = all
    .toSorted((a, b) => `${a.eta ?? a.started_at} ${a.id}`.localeCompare(`${b.eta ?? b.started_at} ${b.id}`))
    .slice(0, shownTasks)
  const argumentsOf = await loadRecordedArguments(
    shown.flatMap(({ id, operator }) => (operator === undefined ? [id] : [])),
    reader,
    fleet,
  )
  const dagNames = new Map<string, string | undefined>()
  for (const runId of new Set(shown.flatMap(({ operator }) => operator?.run_id ?? []))) {
    const runs = await fleet.deps.store.listRuns({ idPrefix: runId, limit: 1 }).catch(() => null)
    // A worker can be inspected while the database is unreachable.
    if (runs === null) break
    dagNames.set(runId, runs.items[0]?.dagName)
  }
  const items = shown.map(({ operator, ...task }): HeldTaskView => ({
    ...task,
    operator:
      operator === undefined ? null : { ...operator, dag_name: dagNames.get(operator.run_id) ?? null },
    ...argumentsOf(task.id),
  }))
  return { items, total: all.length }
}

/** Old Celery workers count from their own start. Such a time is left out. */
const toInstant = (epochMs: number): string | null =>
  epochMs > 1e12 && epochMs < Date.UTC(10_000, 0) ? new Date(epochMs).toISOString() : null
