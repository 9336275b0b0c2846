import { compareRanks, compareRuns, poolNameOf, priorityOf } from '@celeriac/core'
import type { Clock, Instant, OperatorTask, PlanOperator, PoolMode, WaitingRun } from '@celeriac/core'
import type { CachedRun, CacheWatcher } from '../../runs/run-cache.ts'
import { queueKey, type Needs } from '../placement/offers.ts'
import { toAttempt, type ReadyAttempt } from '../ready-attempt.ts'
import type { Capacity } from './capacity.ts'
import { ThroughputMeter } from './throughput.ts'

type Ranked = Pick<WaitingRun, 'rank' | 'runId'>

/** An attempt that waits for its turn or has had it. */
export interface PoolEntry extends ReadyAttempt, Ranked {
  readonly queue: PoolQueue
  phase: 'held' | 'sent' | 'started'
  /** When it entered its phase. */
  since: Instant
}

/**
 * An index of the attempts in the run cache, by pool. An entry exists only while its task is `ready`, `queued` or `running`
 * there. So whatever ends an attempt frees its slot, be it a result, a cancel, an expired lease or a lost partition.
 */
export class PoolQueues implements CacheWatcher {
  readonly meter: ThroughputMeter
  /** Grows with every change. */
  revision = 0
  readonly #clock: Clock
  readonly #capacity: Capacity
  readonly #queues = new Map<string, PoolQueue>()
  readonly #byRun = new Map<string, Map<number, PoolEntry>>()

  constructor(clock: Clock, capacity: Capacity) {
    this.#clock = clock
    this.#capacity = capacity
    this.meter = new ThroughputMeter(clock)
  }

  all(): PoolQueue[] {
    for (const [key, queue] of this.#queues) if (queue.isEmpty) this.#queues.delete(key)
    return [...this.#queues.values()]
  }

  find(runId: string, ordinal: number): PoolEntry | undefined {
    return this.#byRun.get(runId)?.get(ordinal)
  }

  /** Plain tasks take no slots of ours, so they are added only to a pool with a limit. */
  add({ run, acceptedAt }: CachedRun, attempt: ReadyAttempt, phase: PoolEntry['phase']): void {
    const { runId, ordinal, operator } = attempt
    const pool = poolNameOf(run, operator)
    if (operator.task !== undefined && this.#capacity.poolOf(pool).maxRunning === null) return
    // Resources separate the queues even while no worker declares any, because one may do so later.
    const key = `${pool}/${attempt.owner?.team ?? ''}/${queueKey(attempt)}`
    const queue = this.#queues.get(key) ?? new PoolQueue(pool, attempt, this.all())
    this.#queues.set(key, queue)
    const rank = acceptedAt - 1_000 * priorityOf(run, operator)
    const entry = { ...attempt, rank, queue, phase, since: this.#clock.now() }
    this.#byRun.set(runId, (this.#byRun.get(runId) ?? new Map<number, PoolEntry>()).set(ordinal, entry))
    queue.add(entry)
    this.revision++
  }

  move(entry: PoolEntry, phase: PoolEntry['phase']): void {
    entry.queue.remove(entry)
    entry.queue.add(Object.assign(entry, { phase, since: this.#clock.now() }))
    this.revision++
  }

  taskChanged(cached: CachedRun, task: OperatorTask): void {
    const entry = this.find(cached.run.head.id, task.ordinal)
    if (entry !== undefined) {
      if (task.state === 'ready' && entry.phase === 'held' && entry.attempt === task.attempt) return
      this.#remove(entry)
      if (task.state === 'succeeded') this.meter.ended(entry.operator, task)
    }
    // A task that became ready is added by the dispatcher, once it is stored.
    const attempt = task.state === 'queued' || task.state === 'running' ? toAttempt(cached.run, task) : null
    if (attempt !== null) this.add(cached, attempt, task.state === 'queued' ? 'sent' : 'started')
  }

  runRemoved(runId: string): void {
    for (const entry of this.#byRun.get(runId)?.values() ?? []) this.#remove(entry)
    this.#byRun.delete(runId)
  }

  #remove(entry: PoolEntry): void {
    this.#byRun.get(entry.runId)?.delete(entry.ordinal)
    entry.queue.remove(entry)
    this.revision++
  }
}

/** This scheduler's attempts in one pool, team and resource class. */
export class PoolQueue {
  readonly pool: string
  /** Any operator of the queue. It stands for the executor and the resources of all of them. */
  readonly operator: PlanOperator
  readonly connections: readonly string[]
  readonly owner: Needs['owner']
  readonly entries = { held: new Set<PoolEntry>(), sent: new Set<PoolEntry>(), started: new Set<PoolEntry>() }
  readonly heldByAlgorithm = new Map<string, number>()
  /** The held entries by run, sorted by rank. Those of one run are in the order in which they became ready. */
  readonly #runs: (Ranked & { readonly held: Set<PoolEntry> })[] = []
  readonly #runningByRun: Map<string, number>

  /** Queues of the same pool and executor count together what a run has in flight, since its share spans them. */
  constructor(pool: string, { operator, connections, owner }: Needs, others: readonly PoolQueue[]) {
    const sibling = others.find(
      (other) => other.pool === pool && other.operator.executor === operator.executor,
    )
    this.#runningByRun = sibling === undefined ? new Map() : sibling.#runningByRun
    this.pool = pool
    this.operator = operator
    this.connections = connections
    this.owner = owner
  }

  get isEmpty(): boolean {
    const { held, sent, started } = this.entries
    return held.size + sent.size + started.size === 0
  }

  add(entry: PoolEntry): void {
    const { runId, rank, phase } = entry
    this.entries[phase].add(entry)
    if (phase !== 'held') return count(this.#runningByRun, runId, 1)
    count(this.heldByAlgorithm, entry.operator.algoName, 1)
    const { index, held } = this.#find(entry)
    if (held === undefined) this.#runs.splice(index, 0, { runId, rank, held: new Set([entry]) })
    else held.add(entry)
  }

  remove(entry: PoolEntry): void {
    this.entries[entry.phase].delete(entry)
    if (entry.phase !== 'held') return count(this.#runningByRun, entry.runId, -1)
    count(this.heldByAlgorithm, entry.operator.algoName, -1)
    const { index, held } = this.#find(entry)
    held?.delete(entry)
    if (held?.size === 0) this.#runs.splice(index, 1)
  }

  /** The entry that gets the next slot granted to this run. */
  nextOf(run: WaitingRun): PoolEntry | undefined {
    return this.#find(run).held?.values().next().value
  }

  /** Lists the first waiting runs in the order of the pool. */
  firstRuns(mode: PoolMode, most: number): WaitingRun[] {
    const runs: WaitingRun[] = []
    let unbeatable = 0
    for (const { runId, rank, held } of this.#runs) {
      const running = this.#runningByRun.get(runId) ?? 0
      runs.push({ runId, rank, running, waiting: held.size })
      if ((mode === 'fifo' || running === 0) && ++unbeatable === most) break
    }
    return runs.toSorted((a, b) => compareRuns(mode, a, b)).slice(0, most)
  }

  /** Finds a run by bisection, or the index at which it belongs. */
  #find(sought: Ranked): { index: number; held?: Set<PoolEntry> } {
    let low = 0
    let high = this.#runs.length
    while (low < high) {
      const index = (low + high) >>> 1
      const run = this.#runs[index] as Ranked & { held: Set<PoolEntry> }
      const order = compareRanks(run, sought)
      if (order === 0) return { index, held: run.held }
      if (order < 0) low = index + 1
      else high = index
    }
    return { index: low }
  }
}

function count(counts: Map<string, number>, key: string, by: number): void {
  const sum = (counts.get(key) ?? 0) + by
  if (sum === 0) counts.delete(key)
  else counts.set(key, sum)
}
