import { AppError, type Store } from '@celeriac/core'

/**
 * Refuses to repeat a failed run whose interval a later run has taken over, as `catch_up: since_success` arranges it.
 * Throws CONFLICT_RUN_FINISHED.
 */
export async function refuseAbsorbedRun(runId: string, store: Pick<Store, 'findGridRuns'>): Promise<void> {
  const [run] = await store.findGridRuns([runId])
  if (typeof run?.supersededBy !== 'string') return
  const [later] = await store.findGridRuns([run.supersededBy])
  // Any other run that supersedes it has the same due time.
  if (later === undefined || later.at === run.at || later.coversOriginal) return
  throw new AppError(
    'CONFLICT_RUN_FINISHED',
    `run ${later.id} has taken over the interval of this run, so repeating it would cover that time twice; use that run instead`,
    { details: { run_id: runId, state: run.state, other_run_id: later.id } },
  )
}
