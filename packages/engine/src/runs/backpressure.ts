import type { Clock, Instant } from '@celeriac/core'
import type { Inbox } from '../batch/inbox.ts'
import type { RunCache } from './run-cache.ts'

/** The engine is behind if more events wait than the broker hands out at a time over all partitions. */
const maxBacklog = 4_096
/** The engine is also behind if the next event has waited this long. */
const maxAgeMs = 2_000
const defaultMaxLoadedTasks = 200_000
/** Each depth of child runs may add this part of the limit. */
const childShare = 1 / 4

export interface BackpressureDeps {
  readonly clock: Clock
  readonly cache: Pick<RunCache, 'get' | 'all' | 'tasks' | 'tasksAtDepth'>
  readonly inbox: Pick<Inbox, 'size' | 'nextAt'>
  readonly maxLoadedTasks?: number
}

/**
 * Decides whether queued runs are taken up. An engine that is behind, or has its memory full of runs, leaves them `queued` in the
 * database: the announcement is dropped, and the scan finds the row when there is room.
 *
 * Runs that wait for children leave memory only after those. So each depth has some room of its own, which no ancestor can take.
 */
export class Backpressure {
  readonly #deps: BackpressureDeps
  #waitingSince: Instant | null = null

  constructor(deps: BackpressureDeps) {
    this.#deps = deps
  }

  /** Since when runs have been left in the database; null while none is. */
  get waitingSince(): Instant | null {
    return this.#waitingSince
  }

  /** Whether a run at this depth has to wait. A run without a parent has the depth 0. */
  isBehind(depth = 0): boolean {
    const { clock, cache, inbox, maxLoadedTasks = defaultMaxLoadedTasks } = this.#deps
    const next = inbox.nextAt
    if (inbox.size > maxBacklog || (next !== null && clock.now() - next > maxAgeMs)) return true
    // One run may be larger than the limit: it is worked off alone.
    if (cache.tasks < maxLoadedTasks) return false
    // mutation point: children-wait-for-memory
    return depth === 0 || cache.tasksAtDepth(depth) >= maxLoadedTasks * childShare
  }

  /** Lists the depths at which runs in memory may be waiting for children that there is room for. */
  depthsWithRoom(): number[] {
    const { cache, maxLoadedTasks = defaultMaxLoadedTasks } = this.#deps
    // A backlog of events holds up every depth, and passes by itself.
    if (cache.tasks < maxLoadedTasks) return []
    const depths = new Set<number>()
    for (const { run } of cache.all())
      if (run.plan.operators.some(({ wait }) => wait?.kind === 'run'))
        depths.add((run.head.parent?.depth ?? 0) + 1)
    return [...depths].filter((depth) => !this.isBehind(depth))
  }

  /** Returns false if the run has to stay in the database for now. */
  mayTakeUp(runId: string, depth = 0): boolean {
    if (this.#deps.cache.get(runId) !== undefined || !this.isBehind(depth)) return true
    this.#waitingSince ??= this.#deps.clock.now()
    return false
  }

  /** Runs were left in the database, and there is room for them now. */
  isDue(): boolean {
    return this.#waitingSince !== null && !this.isBehind()
  }

  /** The scan found no more than is being taken up. */
  noneLeft(): void {
    this.#waitingSince = null
  }
}
