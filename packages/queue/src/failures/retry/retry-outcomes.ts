import type { RetryTaskCallBody, TaskCallOutcomeView } from '@celeriac/contracts'
import { AppError, type PublishOutcome } from '@celeriac/core'
import { hasNewArguments } from './given-arguments.ts'
import { findCauses, type RetriedCall } from './retry-plan.ts'
import { retryRefusals, type RetryRefusal } from './retry-refusals.ts'

export const publishFaults: Readonly<Record<Exclude<PublishOutcome, 'confirmed'>, RetryRefusal>> = {
  unroutable: 'queue_missing',
  rejected: 'broker_refused',
  unknown: 'unconfirmed',
}

export const refused = (id: string, name: string | null, reason: RetryRefusal): TaskCallOutcomeView => ({
  id,
  name,
  // The retry of its parent sends it again, so a retry of many calls has nothing left to do for it.
  outcome: reason === 'part_of_call' ? 'unchanged' : 'refused',
  reason,
  message: retryRefusals[reason],
  retried_as: null,
})

export const alreadyRetried = (id: string, name: string | null, retryId: string): TaskCallOutcomeView => ({
  id,
  name,
  outcome: 'unchanged',
  reason: 'already_retried',
  message: `it was already retried as ${retryId}`,
  retried_as: retryId,
})

export const outOfOrder = (olderId: string): string =>
  `it is retried out of order, before the older failed call ${olderId} of its key; retry the oldest first`

/** @throws AppError NOT_FOUND_TASK, CONFLICT_TASK_RETRY or BROKER_UNAVAILABLE if the retry was refused */
export function requireRetried(outcome: TaskCallOutcomeView): TaskCallOutcomeView {
  if (outcome.outcome !== 'refused' && outcome.reason !== 'part_of_call') return outcome
  const { id, reason, message } = outcome
  const code =
    reason === 'not_found'
      ? 'NOT_FOUND_TASK'
      : reason === 'unconfirmed'
        ? 'BROKER_UNAVAILABLE'
        : 'CONFLICT_TASK_RETRY'
  throw new AppError(code, `the call was not retried: ${message}`, { details: { task_id: id, reason } })
}

/** Retries a replaced call through the failed calls of its replacement. Resolves with null for any other call. */
export async function retryCauses(
  call: RetriedCall,
  options: RetryTaskCallBody,
  retry: (ids: readonly string[]) => Promise<readonly TaskCallOutcomeView[]>,
): Promise<TaskCallOutcomeView | null> {
  const causes = options.detach || hasNewArguments(options) ? null : findCauses(call)
  if (causes === null) return null
  const { taskId: id, name } = call
  const outcomes = await retry(causes)
  const refusal = outcomes.find(({ outcome, reason }) => outcome === 'refused' || reason === 'part_of_call')
  if (refusal !== undefined)
    return {
      ...refusal,
      id,
      name,
      message: `the call ${refusal.id} of its replacement was refused: ${refusal.message}`,
    }
  const sent = outcomes.find(({ outcome }) => outcome === 'retried')
  if (sent === undefined) return alreadyRetried(id, name, outcomes[0]?.retried_as ?? '')
  const message = 'only the failed calls of its replacement run again'
  return { id, name, outcome: 'retried', reason: null, message, retried_as: sent.retried_as }
}
