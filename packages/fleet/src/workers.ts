import type {
  BrokerRole,
  ControlWorkersBody,
  WorkerCommand,
  WorkerListView,
  WorkerOffer,
  WorkerRepliesView,
  WorkersQuery,
  WorkerView,
} from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import type { WorkerInfo } from '@celeriac/engine'
import { isoOf } from '@celeriac/runtime'
import type { Fleet, Site } from './fleet.ts'
import { classifyQueue } from './queues.ts'
import { selectWorkers } from './worker-selection.ts'

const commandTimeoutS = 5
const longestMessage = 500

export async function listWorkers(fleet: Fleet, query: WorkersQuery = {}): Promise<WorkerListView> {
  const lists = await Promise.all(
    fleet.sites.map(async ({ role, survey }) => (await survey.list()).map((worker) => ({ worker, role }))),
  )
  const { brokers } = fleet
  // Without a connection, the silence of a worker says nothing.
  const heard = new Set(brokers.flatMap(({ broker, reachable }) => (reachable ? [broker] : [])))
  const known = lists.flat().filter(({ worker, role }) => worker.alive || heard.has(role))
  const { page, ...more } = Object.keys(query).length === 0 ? { page: known } : selectWorkers(known, query)
  const views = page.map(({ worker, role }) => workerView(worker, role))
  return {
    items: views.filter(({ alive }) => alive),
    gone: views.filter(({ alive }) => !alive),
    brokers,
    ...more,
  }
}

/** @throws AppError CONFLICT_QUEUE_RESERVED, BROKER_UNAVAILABLE */
export async function controlWorkers(
  { workers, command }: ControlWorkersBody,
  fleet: Fleet,
): Promise<WorkerRepliesView> {
  // A Python worker would discard the engine's messages as unknown tasks.
  if ('queue' in command && classifyQueue(command.queue, fleet.deps.topology) !== 'tasks')
    throw new AppError('CONFLICT_QUEUE_RESERVED', 'remote control changes only the queues of plain tasks')
  const targets = new Map<Site, Set<string>>()
  const offline: WorkerRepliesView['items'] = []
  const known = await Promise.all(
    fleet.sites.map(async (site) => ({
      site,
      live: new Set((await site.survey.list()).filter(({ alive }) => alive).map(({ name }) => name)),
    })),
  )
  for (const { name, broker } of workers) {
    const found = known.find(({ site, live }) => live.has(name) && (broker ?? site.role) === site.role)
    if (found === undefined) offline.push({ worker: name, outcome: 'offline', message: null })
    else targets.set(found.site, (targets.get(found.site) ?? new Set<string>()).add(name))
  }
  if ([...targets.keys()].some(({ broker }) => broker.state !== 'open'))
    throw new AppError('BROKER_UNAVAILABLE', 'the broker takes no messages now; nothing was sent')
  const sent = await Promise.all([...targets].map(([site, names]) => sendCommand(command, [...names], site)))
  return { command, items: [...sent.flat(), ...offline] }
}

async function sendCommand(
  { method, ...given }: WorkerCommand,
  destination: readonly string[],
  { control, survey }: Site,
): Promise<WorkerRepliesView['items']> {
  const reply = method !== 'shutdown'
  const verdicts = await control
    .command(method, given, { destination, reply, timeout: commandTimeoutS })
    // An unconfirmed command may have arrived. It counts as unanswered, so that it is audited.
    .catch(() => null)
  survey.invalidate()
  return destination.map((worker) => {
    const verdict = verdicts?.get(worker)
    if (verdict === undefined)
      return { worker, outcome: reply || verdicts === null ? 'no_answer' : 'sent', message: null }
    const words = verdict.error ?? verdict.ok
    const message = typeof words === 'string' ? words.slice(0, longestMessage) : null
    return { worker, outcome: verdict.error === null ? 'done' : 'refused', message }
  })
}

const offerView = ({ host, zone, capacity, room }: WorkerOffer): WorkerView['offer'] => ({
  host,
  zone,
  labels: capacity?.labels ?? {},
  capacity: amountsView(capacity),
  free: amountsView(room),
})

const amountsView = (amounts: WorkerOffer['room']): NonNullable<WorkerView['offer']>['free'] =>
  amounts ? { milli_cpu: amounts.milli_cpu, memory_mib: amounts.memory_mib, gpu: amounts.gpu } : null

export const workerView = (worker: WorkerInfo, broker: BrokerRole): WorkerView => ({
  name: worker.name,
  alive: worker.alive,
  broker,
  pid: worker.pid,
  queues: [...worker.queues],
  concurrency: worker.concurrency,
  active: worker.active,
  processed: worker.processed,
  software: worker.software,
  paused: worker.paused,
  set_aside: worker.isSetAside,
  offer: worker.offer && offerView(worker.offer),
  connections:
    worker.offer?.connections &&
    Object.entries(worker.offer.connections).map(([name, kind]) => ({ name, kind })),
  last_seen_at: isoOf(worker.lastSeenAt),
})
