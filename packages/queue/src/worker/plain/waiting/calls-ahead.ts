import type { AheadSender } from '../../pool/task-pool.ts'
import type { PlainTask } from '../plain-task.ts'
import { isUnread } from '../settling/settler.ts'
import type { HeldTasks } from './held-tasks.ts'

export interface AheadHost {
  readonly held: HeldTasks
  /** Tells whether the task could start now without any further check. */
  isClear(task: PlainTask): boolean
  /** Gives it the slot of the call before it. */
  start(task: PlainTask): void
  pump(): void
}

/** Takes calls from the head of the line and sends them ahead, for as long as the pool wants them. */
export function sendAhead(sender: AheadSender, host: AheadHost): void {
  const { held } = host
  for (let task = held.peek(); task !== undefined && host.isClear(task); task = held.peek()) {
    const sent = task
    const isSent = sender.send({
      name: sent.name,
      delivery: sent.deliveries[0],
      isUnread: isUnread(sent.call),
      acksLate: sent.task.options.acksLate !== false,
      start: () => host.start(sent),
      giveBack: () => {
        held.restore(sent)
        // The slots are filled later, so that the call can first be revoked or returned.
        queueMicrotask(() => host.pump())
      },
    })
    if (!isSent) return
    held.next()
  }
}
