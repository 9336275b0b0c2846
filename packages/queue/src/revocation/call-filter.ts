import { readIdentity, type TaskCall } from '@celeriac/celery'
import { z } from 'zod'
import { readEarlierIds } from './call-time.ts'

/** It is strict, because a filter with an unknown condition would cover too many calls. */
export const callFilterSchema = z.strictObject({
  name: z.string().optional(),
  queue: z.string().optional(),
  tag: z.string().optional(),
  root_id: z.string().optional(),
  parent_id: z.string().optional(),
  group_id: z.string().optional(),
  /** Calls that have been retried are not covered. */
  first_attempts: z.literal(true).optional(),
  since: z.number().optional(),
  until: z.number(),
})

/** Revokes the calls that match it and were made before `until`, without naming their ids. @internal */
export type RevokedFilter = z.output<typeof callFilterSchema>

/** The filters whose calls a worker does not run. */
export class RevokedFilters {
  readonly #filters = new Map<string, RevokedFilter>()
  #latestUntil = 0

  add(filters: readonly RevokedFilter[]): void {
    for (const filter of filters) {
      this.#filters.set(JSON.stringify(filter), filter)
      this.#latestUntil = Math.max(this.#latestUntil, filter.until)
    }
  }

  covers(
    call: TaskCall,
    queue: string,
    findTags: (call: TaskCall) => readonly string[] | undefined,
  ): boolean {
    if (this.#filters.size === 0) return false
    const { time } = readIdentity(call)
    if (time === null || time >= this.#latestUntil) return false
    // A retry from the history keeps the time of its call, but the user has asked for it since.
    const madeAt = readEarlierIds(call)?.at ?? time
    const matches = (wanted: string | undefined, actual: string | null): boolean =>
      wanted === undefined || wanted === actual
    return [...this.#filters.values()].some(
      (filter) =>
        madeAt >= (filter.since ?? 0) &&
        madeAt < filter.until &&
        matches(filter.name, call.task) &&
        matches(filter.queue, queue) &&
        matches(filter.root_id, call.rootId ?? call.id) &&
        matches(filter.parent_id, call.parentId) &&
        matches(filter.group_id, call.group) &&
        (filter.first_attempts !== true || call.retries === 0) &&
        (filter.tag === undefined || findTags(call)?.includes(filter.tag) === true),
    )
  }
}
