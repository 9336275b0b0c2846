/** A retry takes the place of a parked message, which a replay would otherwise run a second time. */
import type { TaskCallOutcomeView } from '@celeriac/contracts'
import { mapInBatches, requireHistory, type CallDeps } from './call-selection.ts'

const staysParked =
  'the original message stays parked or dead-lettered, so celeriac parked replay could run the call again'

/**
 * Deletes the parked messages of retried calls, and adds a warning to those that it could not find. Call this after the
 * retries are confirmed. A repeated request deletes what an interrupted one left.
 */
export async function unparkRetried(
  outcomes: readonly TaskCallOutcomeView[],
  deps: CallDeps,
): Promise<TaskCallOutcomeView[]> {
  const retried = outcomes.flatMap(({ id, retried_as: retryId }) => (retryId === null ? [] : id))
  const calls = await mapInBatches(retried, (batch) => requireHistory(deps).findCalls(batch))
  const listIds = (...reasons: readonly unknown[]): string[] =>
    calls.filter(({ reason }) => reasons.includes(reason)).map(({ taskId }) => taskId)
  const parked = new Set(listIds('poison', 'malformed'))
  // Celery's own workers do not park the call of an unknown task, so its message may be missing.
  const wanted = new Set([...parked, ...listIds('unknown_task')])
  try {
    const queue = wanted.size === 0 ? undefined : deps.fleet?.taskSite.parked
    for (const id of (await queue?.discardCalls(wanted)) ?? []) parked.delete(id)
  } catch (err) {
    deps.logger.warn({ err }, 'the parked messages of retried calls could not be deleted')
  }
  return outcomes.map((each) =>
    each.outcome === 'retried' && parked.has(each.id)
      ? { ...each, message: [each.message, staysParked].filter(Boolean).join('; ') }
      : each,
  )
}
