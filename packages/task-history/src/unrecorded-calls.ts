/** The history records only a sample of the calls that wait, so a revocation by filter must also reach workers as a filter. */
import { defined } from '@celeriac/celery'
import type { TaskCallFilter } from '@celeriac/contracts'
import { AppError, type RecordedCall } from '@celeriac/core'
import type { RevokedFilter } from '@celeriac/queue'
import { requireHistory, toCallFilter, type CallDeps } from './call-selection.ts'

/** A call that has a worker or an error has been recorded. */
const selectsUnstarted = ({ state, worker, error, error_type: errorType }: TaskCallFilter): boolean =>
  (state?.includes('waiting') ?? true) && (worker ?? error ?? errorType) === undefined

/**
 * Gives the filters that cover the unrecorded calls of a selection. `until` is the time of the selection.
 * @throws AppError CONFLICT_HISTORY_INCOMPLETE if such calls wait, and their workers could not tell which of them are meant
 */
export async function planUnrecorded(
  filter: TaskCallFilter,
  until: string,
  recorded: readonly RecordedCall[],
  deps: CallDeps,
): Promise<readonly RevokedFilter[]> {
  if (!selectsUnstarted(filter)) return []
  const queues = await findQueues(filter, recorded, deps)
  if (filter.search !== undefined) {
    await refuseUnrecorded(queues, 'select them by name, queue or tag instead of a search', deps)
    return []
  }
  await refuseUnrecorded(
    queues.filter((queue) => deps.fleet?.taskSite.survey.hasStockWorker(queue)),
    "Celery's own workers would run them; revoke them by id, or purge the queue",
    deps,
  )
  const { name, queue, tag, root_id, parent_id, group_id, state } = filter
  const common = {
    ...defined({ name, tag, root_id, parent_id, group_id, since: toCallFilter(filter).since }),
    ...(state?.includes('retrying') === false && { first_attempts: true as const }),
    until: Math.min(Date.parse(until), deps.clock.now() + 1),
  }
  // With teams, the caller is known to own only the queues of the calls that were admitted.
  if (deps.admitCalls !== undefined) return queues.map((each) => ({ ...common, queue: each }))
  return [{ ...common, ...defined({ queue }) }]
}

/** The recorded calls may all have ended while unrecorded ones still wait behind them. */
async function findQueues(
  filter: TaskCallFilter,
  recorded: readonly RecordedCall[],
  deps: CallDeps,
): Promise<readonly string[]> {
  let calls = recorded
  if (calls.length === 0) {
    const query = { ...toCallFilter(filter), states: undefined, searchText: undefined, limit: 100 }
    calls = (await requireHistory(deps).listCalls(query)).items
    await deps.admitCalls?.(calls.map(({ taskId }) => taskId))
  }
  return [...new Set(calls.flatMap(({ queue }) => queue ?? []))]
}

async function refuseUnrecorded(queues: readonly string[], advice: string, deps: CallDeps): Promise<void> {
  if (queues.length === 0) return
  for (const { queue, messages } of await deps.taskBroker.depths(queues)) {
    const known = await requireHistory(deps).countCalls({ queue, states: ['waiting', 'retrying'] })
    if (messages > known)
      throw new AppError(
        'CONFLICT_HISTORY_INCOMPLETE',
        `nothing was revoked, because ${queue} holds calls that the history has not recorded; ${advice}`,
        { details: { queue, unrecorded: messages - known } },
      )
  }
}
