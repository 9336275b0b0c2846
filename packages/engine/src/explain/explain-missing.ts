import { reason } from './explanation.ts'
import type { Subject, Told } from './facts.ts'

/** Returns null unless the broker or the workers contradict what the row of a queued or running attempt says. */
export function explainMissing(subject: Subject): Told | null {
  const { operator, task, facts } = subject
  const { attemptId, state, worker } = task
  if (attemptId === null || task.isLeased || (state !== 'queued' && state !== 'running')) return null
  if (!facts.canHear || facts.leaseOf(attemptId) !== null) return null
  const queue = facts.queueOf(operator)
  const details = { queue, worker }
  if (facts.isMissing?.(attemptId) === true)
    return {
      reasons: [reason('message_missing', `its message is not in ${queue}, and no worker has it`, details)],
      next: 'it is resent automatically unless a second check finds it; this does not use a retry',
    }
  const doubt = state === 'running' ? doubtAboutWorker(subject) : doubtAboutQueue(subject, queue)
  if (doubt === null) return null
  return {
    reasons: [reason('not_reported', doubt, details)],
    next: 'a worker reports it; otherwise it is resent automatically, without using a retry',
  }
}

/** A worker lists an attempt within a second of its start. Plain tasks and stock workers are never listed. */
const listedWithinMs = 5_000

function doubtAboutWorker({ operator, task, facts }: Subject): string | null {
  const { worker, startedAt } = task
  if (operator.task !== undefined || worker === null || facts.now - (startedAt ?? 0) < listedWithinMs)
    return null
  if (facts.isWorkerAlive?.(worker) === false) return `it was started on ${worker}, which sends no heartbeats`
  if (facts.isWorkerAlive?.(worker) !== true || !facts.consumersOf(facts.queueOf(operator)).includes(worker))
    return null
  return `it was started on ${worker}, which no longer reports it`
}

function doubtAboutQueue({ operator, facts }: Subject, queue: string): string | null {
  const depth = facts.depthOf(queue)
  const isDeserted = depth?.messages === 0 && depth.consumers === 0 && facts.consumersOf(queue).length === 0
  return isDeserted && operator.task === undefined
    ? `it was sent to ${queue}, which is empty and has no worker`
    : null
}
