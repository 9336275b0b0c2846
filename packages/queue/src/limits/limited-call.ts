import type { PlainTask } from '../worker/plain/plain-task.ts'
import { readNote, readSentTime, type CallNote } from './call-note.ts'
import type { Visit } from './key-state.ts'
import type { CallLimits } from './task-limits.ts'
import type { WaitingLine } from './waiting-line.ts'

/** What a worker knows about the limits of a task that it holds. */
export class LimitedCall {
  readonly task: PlainTask
  readonly limits: CallLimits
  note: CallNote
  line: WaitingLine<LimitedCall> | null = null

  constructor(task: PlainTask, limits: CallLimits) {
    this.task = task
    this.limits = limits
    this.note = readNote(task.call)
  }

  get waits(): number {
    return this.note.waits
  }

  describeVisit(isStarting: boolean): Visit {
    const { note, task } = this
    const sentAt = readSentTime(task.call) ?? note.seenAt ?? null
    return { note, sentAt, isRedelivered: task.returns > 0, isStarting }
  }
}
