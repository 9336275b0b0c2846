import { decodeTaskMessage, operatorAttemptOf, operatorTaskName } from '@celeriac/contracts/messages'
import type { AttemptOutcome, Delivery, OperatorAttempt, TaskFailure } from '@celeriac/core'
import { isExpired, type WorkerNode } from '@celeriac/queue/worker'

/** Whom to tell about a task. There is none when the sender wants no answer or the message does not say whom. */
export interface Answer {
  readonly taskId: string
  readonly replyTo: string
}

export interface AttemptCall {
  readonly kind: 'attempt'
  readonly attempt: OperatorAttempt
  readonly answer: Answer | null
  /** Its scheduler knows leases. */
  readonly isLeasable: boolean
}

/** Nothing is run, and the outcome goes to whoever waits. */
export interface Refusal {
  readonly kind: 'expired' | 'revoked' | 'unknown_task' | 'duplicate'
  readonly outcome: AttemptOutcome
  readonly answer: Answer | null
}

/** Reads a delivery of an executor queue. Throws an AppError when it is malformed or meant for newer workers. */
export function readAttempt(delivery: Delivery, { revoked, clock }: WorkerNode): AttemptCall | Refusal {
  const message = decodeTaskMessage(delivery)
  const { id, task, replyTo, isLeasable = false } = message
  const answer = answerOf(id, replyTo)
  if (task !== operatorTaskName) return { kind: 'unknown_task', outcome: notRegistered(task), answer }
  if (revoked.has(id)) return refusal('revoked', answer)
  if (isExpired(message, clock)) return refusal('expired', answer)
  return { kind: 'attempt', attempt: operatorAttemptOf(message), answer, isLeasable }
}

export const answerOf = (taskId = '', replyTo = ''): Answer | null =>
  taskId === '' || replyTo === '' ? null : { taskId, replyTo }

export function refusal(kind: 'expired' | 'revoked', answer: Answer | null): Refusal {
  return { kind, outcome: { status: 'revoked', reason: kind }, answer }
}

export function failedForGood(failure: TaskFailure): AttemptOutcome {
  return { status: 'failed', failure, retryable: false }
}

const notRegistered = (task: string): AttemptOutcome =>
  failedForGood({
    code: 'TASK_ALGORITHM_NOT_FOUND',
    message: `this worker does not have the task ${task}`,
    excType: 'NotRegistered',
    details: { task, known: [operatorTaskName] },
  })
