import type { DueTimes, Instant, TaskLimitStore } from '@celeriac/core'
import { isoOf, isoOrNull, type Logger } from '@celeriac/runtime'
import { decideLook, type ScheduleState } from './schedule-state.ts'

export interface ScheduleRecordDeps {
  readonly key: string
  readonly text: string
  readonly times: DueTimes
  readonly logger: Logger
  readonly askStore: <Result>(ask: (store: TaskLimitStore) => Promise<Result>) => Promise<Result>
  /** Resolves when the broker has the call. */
  readonly publish: (dueAt: Instant, isResent: boolean) => Promise<void>
}

/** The record outlives its next due time by this long. After that, the schedule counts as new. */
const keepMs = 30 * 86_400_000

/** Carries out the rules of `schedule-state.ts` for one schedule in one worker. */
export class ScheduleRecord {
  readonly #deps: ScheduleRecordDeps
  #since: Instant | null = null
  /** The last due time of the mark that this worker has published, so that a failure to clear it repeats nothing. */
  #publishedAt: Instant | undefined

  constructor(deps: ScheduleRecordDeps) {
    this.#deps = deps
  }

  /** Fires what is due, and resolves with the milliseconds until there is more. @throws what the store or the broker throws */
  async fire(canPublish: () => boolean): Promise<number> {
    const { key, text, times, logger, askStore, publish } = this.#deps
    for (;;) {
      const { value, version, now: exactNow } = await askStore((store) => store.readRecord(key))
      // Cron's search starts a whole millisecond later, and would step over a due time that is closer.
      const now = Math.floor(exactNow)
      const stored = value === null ? null : (JSON.parse(value) as ScheduleState)
      if (stored?.pending && stored.pending.due.at(-1) === this.#publishedAt) {
        await this.#write({ ...stored, pending: null }, version, now)
        continue
      }
      const look = { text, times, since: this.#since, canPublish: canPublish(), now }
      const { state, since, due, skippedFrom, lookAgainAt } = decideLook(stored, look)
      if (state !== null && !(await this.#write(state, version, now))) continue
      if (stored === null && this.#since !== null)
        logger.warn(
          'the limit store has lost a schedule, so a due time may be missed; turn on its persistence',
        )
      this.#since = since
      if (state?.ruling.text === text && stored?.ruling.text !== text)
        logger.info({ next_due_at: isoOrNull(state.nextDueAt) }, 'a schedule takes effect')
      if (skippedFrom !== null)
        logger.warn(
          { since: isoOf(skippedFrom) },
          'a schedule has missed due times; only the latest is fired',
        )
      if (due.length === 0) return lookAgainAt - now
      const isResent = Boolean(stored?.pending)
      if (isResent) logger.warn({ due: due.map(isoOf) }, 'an unconfirmed due time is sent again')
      await Promise.all(due.map((dueAt) => publish(dueAt, isResent)))
      this.#publishedAt = due.at(-1)
    }
  }

  #write(state: ScheduleState, expected: string | null, now: Instant): Promise<boolean> {
    const { key, askStore } = this.#deps
    const aheadMs = Math.max(0, (state.nextDueAt ?? now) - now)
    const swap = { key, expected, value: JSON.stringify(state), keepMs: aheadMs + keepMs }
    return askStore((store) => store.swapRecord(swap))
  }
}
