import type { TaskCall } from '@celeriac/celery'
import { dueHeader } from '../failures/failure-headers.ts'

/**
 * Counts the attempts of one drive, to find a task that never ends. A schedule fires for as long as the clock moves, so
 * each of its calls has a count of its own, which includes the calls that it makes.
 */
export class AttemptCounts {
  /** The scheduled call that each call comes from. */
  readonly #roots = new Map<string, string>()
  readonly #counts = new Map<string | undefined, number>()
  #next: number
  #most = 0

  constructor(first: number) {
    this.#next = first
  }

  noteCall({ id, parentId, headers }: TaskCall): void {
    const root = this.#roots.get(parentId ?? id) ?? (dueHeader in headers ? id : undefined)
    if (root !== undefined) this.#roots.set(id, root)
  }

  findMost(attempts: readonly { readonly id: string }[]): number {
    for (const { id } of attempts.slice(this.#next)) {
      const root = this.#roots.get(id)
      const count = (this.#counts.get(root) ?? 0) + 1
      this.#counts.set(root, count)
      this.#most = Math.max(this.#most, count)
    }
    this.#next = attempts.length
    return this.#most
  }
}
