import type { Instant, JsonObject } from '@celeriac/core'
import { RecentMap } from '@celeriac/runtime'

/** Older ones can be forgotten, because the tasks themselves are at the broker. */
const remembered = 1_000

/** Tasks that this node has sent back to the broker until they are due, as `inspect scheduled` shows them. */
export class PostponedTasks {
  readonly #byId = new RecentMap<string, { readonly dueAt: Instant; readonly shown: JsonObject }>(remembered)

  add(id: string, dueAt: Instant, shown: JsonObject): void {
    this.#byId.set(id, { dueAt, shown })
  }

  /** The task does not wait at the broker after all. */
  delete(id: string): void {
    this.#byId.delete(id)
  }

  /** Lists those that are not due yet. */
  list(now: Instant): readonly JsonObject[] {
    for (const [id, { dueAt }] of this.#byId) if (dueAt <= now) this.#byId.delete(id)
    return [...this.#byId.values()].map(({ shown }) => shown)
  }
}
