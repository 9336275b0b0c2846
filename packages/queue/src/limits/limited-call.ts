import type { CallPlace } from '@celeriac/core'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import { noTimes, readTimes, type CallNote } from './call-note.ts'
import type { Visit } from './key-state.ts'
import { entryIdOf, type StoredCall } from './stored-call.ts'
import type { CallLimits } from './task-limits.ts'

/** Subtracting this from a time gives a rank below every priority, and keeps its microseconds. */
const resentRankOffset = 2 ** 42

/** What a worker knows about the limits of a task that it holds. */
export class LimitedCall {
  readonly task: PlainTask
  readonly limits: CallLimits
  /** Absent while the call comes straight from the broker. */
  readonly stored: StoredCall | undefined
  /** The lowest goes first. */
  readonly priority: number
  note: CallNote
  #entryId: string | undefined

  constructor(
    task: PlainTask,
    limits: CallLimits,
    note: CallNote,
    stored: StoredCall | undefined,
    isLowFirst: boolean,
  ) {
    const priority = Math.min(255, Math.max(0, Math.trunc(task.call.priority) || 0))
    this.task = task
    this.limits = limits
    this.note = note
    this.stored = stored
    this.priority = isLowFirst ? priority : 255 - priority
  }

  get entryId(): string {
    return (this.#entryId ??= this.stored?.claim.id ?? this.note.entry?.id ?? entryIdOf(this.task))
  }

  /** The calls that share its run, or that keep their order with it. */
  get group(): string {
    const { merge, orderKey } = this.limits
    return merge?.kind === 'debounce' ? `${merge.key}:${this.note.burst?.id}` : (merge?.key ?? orderKey ?? '')
  }

  /** Its place in its line or, with a delay, until its next review. */
  findPlace(delayMs?: number): CallPlace {
    const { limits, note, group } = this
    return {
      line: delayMs === undefined ? limits.line : '',
      delayMs: delayMs ?? 0,
      group,
      rank: this.#rank,
      note: JSON.stringify(note),
    }
  }

  /** The last debounced call leads, the first unique one, and the oldest ordered one that has been resent. */
  get #rank(): number {
    const { merge, orderKey } = this.limits
    if (merge !== null) return merge.kind === 'debounce' ? -(this.note.position?.order ?? 0) : 0
    if (orderKey === null) return this.priority
    const { madeAt, isResent } = readTimes(this.task.call)
    return isResent && madeAt !== null ? madeAt - resentRankOffset : this.priority
  }

  describeVisit(isStarting: boolean): Visit {
    const { note, task, entryId } = this
    const { id: taskId, parentId, retries } = task.call
    const times = readTimes(task.call)
    // The retry of a failed unique call counts from its arrival. With its original time, it would be answered with that failure.
    const { madeAt, sentAt, origin, isResent } =
      times.isResent && this.limits.merge?.kind === 'unique' ? noTimes : times
    return {
      note,
      taskId,
      parentId,
      entryId,
      madeAt,
      sentAt: sentAt ?? note.seenAt ?? null,
      origin,
      isResent,
      isRedelivered: task.returns > 0,
      isRetry: retries > 0,
      isStarting,
    }
  }
}
