import { type Topology, queueOfOperator } from '@celeriac/broker'
import {
  AppError,
  awaitedLock,
  executedOperator,
  type Broker,
  type Clock,
  type Instant,
  type PlanOperator,
  type QueueDepth,
  type RunHead,
  type RunRecord,
  type Store,
} from '@celeriac/core'
import { within } from '@celeriac/runtime'
import { adviseOnLock, describeLock, type LockWatch } from '../partitions/lock-watch.ts'
import type { Facts, LeaseFacts, PartitionFacts } from './facts.ts'

/** The fleet and the engines, as this scheduler sees them. */
export interface ExplainView extends Pick<Facts, 'isMissing' | 'isWorkerAlive' | 'pauseOf'> {
  readonly maxActiveRuns: number | null
  readonly locks?: Pick<LockWatch, 'blocker'> | undefined
  readonly pools?: () => Facts['pools']
  readonly partitionOf: (head: RunHead) => PartitionFacts
  readonly leaseOf: (attemptId: string) => LeaseFacts | null
  readonly consumersOf: (queue: string) => readonly string[]
  readonly pausedOn?: Facts['pausedOn']
  readonly workerSeenAt: (worker: string) => Instant | null
  readonly canHear: () => boolean
  readonly offers?: Facts['offers']
}

export interface GatherDeps {
  readonly store: Pick<Store, 'findRun' | 'listAttempts' | 'findAdmission' | 'findLockHolders'>
  readonly broker: Pick<Broker, 'state' | 'depths'> & { readonly isDurable?: boolean }
  readonly hasTaskBroker?: boolean
  readonly topology: Topology
  readonly clock: Clock
  readonly view: ExplainView
}

/** The broker is asked for so long; what it does not say is left out. */
const brokerPatienceMs = 1_000

const lockPatienceMs = 3_000

/** Queues of one answer: each costs the broker a question, one that is missing a channel. The others stay unknown. */
const mostQueues = 50

/**
 * Everything that is known about a run and may explain it, or one of its operators. Reads only. Null: there is no such
 * run.
 */
export async function gatherFacts(
  runId: string,
  deps: GatherDeps,
  operatorId: string | null = null,
): Promise<Facts | null> {
  const { store, broker, topology, clock, view } = deps
  const [run, attempts] = await failIfLocked(
    Promise.all([store.findRun(runId), store.listAttempts(runId)]),
    deps,
  )
  if (run === null) return null
  const queueOf = (operator: PlanOperator): string => queueOfOperator(operator, topology)
  const locks = new Set(
    run.tasks.flatMap((task) => awaitedLock(run.plan.operators[task.ordinal], task) ?? []),
  )
  const [admission, depths] = await Promise.all([
    run.state === 'queued' && !run.isAdmitted
      ? failIfLocked(store.findAdmission({ runId, maxActiveRuns: view.maxActiveRuns }), deps)
      : Promise.resolve(null),
    depthsOf(run, operatorId, queueOf, deps),
  ])
  return {
    now: clock.now(),
    run,
    attempts,
    ...(locks.size > 0 && { lockHolders: await store.findLockHolders([...locks], runId) }),
    admission,
    maxActiveRuns: view.maxActiveRuns,
    partition: view.partitionOf(run.head),
    broker: broker.state,
    isBrokerInMemory: broker.isDurable === false,
    hasTaskBroker: deps.hasTaskBroker === true,
    pools: view.pools?.(),
    queueOf,
    depthOf: (queue) => depths.get(queue) ?? null,
    consumersOf: view.consumersOf,
    pausedOn: view.pausedOn,
    pauseOf: view.pauseOf,
    leaseOf: view.leaseOf,
    isMissing: view.isMissing,
    isWorkerAlive: view.isWorkerAlive,
    workerSeenAt: view.workerSeenAt,
    offers: view.offers,
    canHear: view.canHear(),
  }
}

/** The lock that holds up a run may also block reading it. The error then names the lock instead of a timeout. */
async function failIfLocked<T extends object | null>(
  reading: Promise<T>,
  { view, clock }: GatherDeps,
): Promise<T> {
  for (;;) {
    const read = await within(lockPatienceMs, reading, clock)
    if (read !== undefined) return read
    const blocker = view.locks?.blocker
    if (blocker)
      throw new AppError('STORE_UNAVAILABLE', `${describeLock(blocker)}, until ${adviseOnLock(blocker.pid)}`)
  }
}

/** Depths of the queues that operators of the run wait in. Empty when the broker does not say. */
async function depthsOf(
  { plan, tasks }: RunRecord,
  operatorId: string | null,
  queueOf: (operator: PlanOperator) => string,
  { broker, clock }: GatherDeps,
): Promise<ReadonlyMap<string, QueueDepth>> {
  const waiting = plan.operators.filter(
    ({ id, ordinal }) => tasks[ordinal]?.state === 'queued' && (operatorId === null || id === operatorId),
  )
  const queues = [...new Set(waiting.map((operator) => queueOf(executedOperator(operator))))].slice(
    0,
    mostQueues,
  )
  if (queues.length === 0 || broker.state === 'connecting' || broker.state === 'closed') return new Map()
  try {
    const depths = await within(brokerPatienceMs, broker.depths(queues), clock)
    return new Map((depths ?? []).map((depth) => [depth.queue, depth]))
  } catch (error) {
    if (error instanceof AppError) return new Map()
    throw error
  }
}
