import type { CallPlace } from '@celeriac/core'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import { readTimes, type CallNote } from './call-note.ts'
import type { Visit } from './key-state.ts'
import { entryIdOf, type StoredCall } from './stored-call.ts'
import type { CallLimits } from './task-limits.ts'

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
    const { limits, note, priority, group } = this
    // The last debounced call leads, and the first unique one.
    const mergeRank = limits.merge?.kind === 'debounce' ? -(note.position?.order ?? 0) : 0
    return {
      line: delayMs === undefined ? limits.line : '',
      delayMs: delayMs ?? 0,
      group,
      rank: limits.merge === null ? priority : mergeRank,
      note: JSON.stringify(note),
    }
  }

  describeVisit(isStarting: boolean): Visit {
    const { note, task, entryId } = this
    const { id: taskId, parentId, retries } = task.call
    const { madeAt, sentAt, origin } = readTimes(task.call)
    return {
      note,
      taskId,
      parentId,
      entryId,
      madeAt,
      sentAt: sentAt ?? note.seenAt ?? null,
      origin,
      isRedelivered: task.returns > 0,
      isRetry: retries > 0,
      isStarting,
    }
  }
}
