import type { Clock, Instant } from '@celeriac/core'
import { z } from 'zod'
import { listEarlierIds, readReplacedCalls } from '../../canvas/replaced-calls.ts'
import type { Revocation } from '../../result/result-backend.ts'
import { madeAt, type HasHeaders } from '../../revocation/call-time.ts'
import { IdFilter } from '../../revocation/id-filter.ts'

/** Celery 5.7 tells other workers a list of revoked ids. Older versions and ours tell the time of each by its id. */
export const revokedListSchema = z
  .union([z.array(z.string()), z.record(z.string(), z.unknown())])
  .nullish()
  .transform((given) => (Array.isArray(given) ? given : Object.keys(given ?? {})))

/** Our workers also tell each other when each id was revoked, and whether it was replaced. */
export const revocationsSchema = z
  .array(z.tuple([z.string(), z.number(), z.boolean()]))
  .default([])
  .transform((rows) => rows.map(([id, at, isReplaced]): Revocation => ({ id, at, isReplaced })))

const tickMs = 0.001

interface Entry extends Revocation {
  /** The id came in a list without times, so `at` is when this worker learned of it. */
  readonly isEstimated?: true
}

/**
 * The ids of revoked tasks that may yet arrive. By default only their number is bounded, because a task can wait
 * for days in a delay or a backlog.
 */
export class RevokedIds {
  /** A scheduler has sent its stored revocations, and the worker has heard every broadcast since. */
  isComplete = false
  readonly #clock: Clock
  readonly #maxIds: number
  readonly #maxAgeMs: number
  /** They are in order of revocation, so that the oldest come first. */
  readonly #ids = new Map<string, Entry>()
  /** Holds the ids that there was no room for. */
  #dropped: IdFilter | null = null
  #latestAt = 0

  constructor(clock: Clock, limits: { readonly maxIds?: number; readonly maxAgeMs?: number } = {}) {
    this.#clock = clock
    this.#maxIds = limits.maxIds ?? 50_000
    this.#maxAgeMs = limits.maxAgeMs ?? Infinity
  }

  get size(): number {
    return this.#ids.size
  }

  /** Adds an id whose time is unknown. Lists are repeated, so an id that is known keeps its time. */
  add(id: string): void {
    this.#set(this.#find(id) ?? { id, at: this.#clock.now(), isReplaced: false, isEstimated: true })
  }

  /** The later of two revocations of an id takes precedence. */
  learn(revocation: Revocation): void {
    const known = this.#find(revocation.id)
    if (known === undefined || known.isEstimated === true || known.at <= revocation.at) this.#set(revocation)
  }

  /** Like `learn`, but drops this revocation instead of an older one, which may be stored nowhere. */
  learnIfRoom(revocation: Revocation): boolean {
    const hasRoom = this.#ids.size < this.#maxIds || this.#ids.has(revocation.id)
    if (hasRoom) this.learn(revocation)
    else (this.#dropped ??= new IdFilter()).add(revocation.id)
    return hasRoom
  }

  /** Gives the time of a call that is made now. It is after the revocations of this very millisecond. */
  timeOfNewCall(): Instant {
    const now = this.#clock.now()
    return Math.max(now, Math.min(this.#latestAt, now + 1) + tickMs)
  }

  get hasDropped(): boolean {
    return this.#dropped !== null
  }

  mayHaveDropped(id: string): boolean {
    return this.#dropped?.mayHave(id) === true
  }

  /** Lists those that are still remembered. Replaced ids are left out, or others would discard the new calls too. */
  all(): readonly string[] {
    return this.#revoked().map(({ id }) => id)
  }

  /** Lists the revocations whose time is known, replacements among them. */
  timed(): readonly Revocation[] {
    return [...this.#ids.values()].filter(({ id, isEstimated }) => isEstimated !== true && this.has(id))
  }

  /**
   * Gives the seconds since the epoch by id, the form that workers of all versions read. Celery before 5.7 refuses a time
   * that is a whole number, as JSON writes one of a full second.
   */
  byTime(): Readonly<Record<string, number>> {
    return Object.fromEntries(
      this.#revoked().map(({ id, at }) => [id, (at % 1_000 === 0 ? at + 1 : at) / 1_000]),
    )
  }

  has(id: string): boolean {
    return this.#find(id) !== undefined
  }

  /** Finds the revocation that covers a task. If one of its messages is a later call, the task runs for that call. */
  findCovering(id: string, messages: readonly HasHeaders[]): Revocation | undefined {
    const known = this.#find(id)
    if (known !== undefined && messages.every((each) => madeAt(each) <= known.at)) return known
    return messages[0] && this.findOfReplaced(messages[0])
  }

  /** Finds the revocation of a call that this message retries, or whose replacement it is part of. */
  findOfReplaced(message: HasHeaders): Revocation | undefined {
    for (const { id, time } of readReplacedCalls(message)) {
      const known = this.#find(id)
      if (known?.isReplaced === false && time <= known.at) return known
    }
    for (const { ids, since } of listEarlierIds(message))
      for (const id of ids) {
        const known = this.#find(id)
        // A call that takes the earlier id stores no result under the retry's id, so the retry stores its own end.
        if (known !== undefined && since <= known.at) return { ...known, isReplaced: false }
      }
    return undefined
  }

  #revoked(): readonly Entry[] {
    return [...this.#ids.values()].filter(({ id, isReplaced }) => !isReplaced && this.has(id))
  }

  #find(id: string): Entry | undefined {
    const known = this.#ids.get(id)
    return known !== undefined && known.at + this.#maxAgeMs > this.#clock.now() ? known : undefined
  }

  #set(entry: Entry): void {
    this.#latestAt = Math.max(this.#latestAt, entry.at)
    this.#ids.delete(entry.id)
    this.#ids.set(entry.id, entry)
    for (const { id } of this.#ids.values()) {
      if (this.#ids.size <= this.#maxIds && this.has(id)) return
      this.#ids.delete(id)
      ;(this.#dropped ??= new IdFilter()).add(id)
    }
  }
}
