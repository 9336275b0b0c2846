import type { HeldCopy, Instant, OperatorTask, PlanOperator } from '@celeriac/core'
import type { RunCache } from '../../runs/run-cache.ts'

/** A ready attempt for which a worker is sought. */
export interface Unplaced {
  readonly runId: string
  readonly attemptId: string
  readonly operator: PlanOperator
  readonly lane: string
  readonly home: HeldCopy | null
  /** When the dispatch policy let it go. */
  readonly since: Instant
  declines: number
}

/** Operators that ask the same of the same executor share a lane, in which they keep their order. */
export const laneKey = ({ executor, resources }: PlanOperator): string =>
  JSON.stringify([executor, resources])

/** Finds its task, unless the attempt was replaced or the run has left this engine. */
export function taskOf({ runId, attemptId, operator }: Unplaced, cache: RunCache): OperatorTask | undefined {
  const task = cache.get(runId)?.run.tasks[operator.ordinal]
  return task?.attemptId === attemptId ? task : undefined
}

/** The attempts that no worker has at present. A lane costs one look however long it is. */
export class Lanes {
  readonly #lanes = new Map<string, Unplaced[]>()
  readonly #attemptIds = new Set<string>()

  get size(): number {
    return this.#attemptIds.size
  }

  has(attemptId: string): boolean {
    return this.#attemptIds.has(attemptId)
  }

  /** A new attempt goes to the end, and one that was declined gets its old place. */
  add(entry: Unplaced): void {
    const lane = this.#lanes.get(entry.lane) ?? []
    const index = entry.declines === 0 ? -1 : lane.findIndex(({ since }) => since >= entry.since)
    lane.splice(index === -1 ? lane.length : index, 0, entry)
    this.#lanes.set(entry.lane, lane)
    this.#attemptIds.add(entry.attemptId)
  }

  /** Removes attempts, the oldest first, for as long as `take` takes them. One that it leaves stops its lane. */
  drain(take: (entry: Unplaced) => boolean): void {
    const cursors = [...this.#lanes].map(([key, lane]) => ({ key, lane, taken: 0 }))
    const sinceOf = ({ lane, taken }: (typeof cursors)[number]): Instant => lane[taken]?.since ?? Infinity
    cursors.sort((a, b) => sinceOf(b) - sinceOf(a))
    for (let cursor = cursors.pop(); cursor !== undefined; cursor = cursors.pop()) {
      const entry = cursor.lane[cursor.taken]
      if (entry === undefined) this.#lanes.delete(cursor.key)
      else if (!take(entry)) cursor.lane.splice(0, cursor.taken)
      else {
        this.#attemptIds.delete(entry.attemptId)
        cursor.taken += 1
        const since = sinceOf(cursor)
        cursors.splice(cursors.findLastIndex((other) => sinceOf(other) >= since) + 1, 0, cursor)
      }
    }
  }

  keepOnly(isKept: (entry: Unplaced) => boolean): void {
    for (const [key, lane] of this.#lanes) {
      for (const entry of lane) if (!isKept(entry)) this.#attemptIds.delete(entry.attemptId)
      this.#lanes.set(
        key,
        lane.filter(({ attemptId }) => this.#attemptIds.has(attemptId)),
      )
    }
  }
}
