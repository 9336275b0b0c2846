import type { BackfillBody } from '@celeriac/contracts'
import { isAppError, type DagVersionRecord, type RunContext } from '@celeriac/core'
import { bindParameters } from '@celeriac/dag'
import { requestCancel, type ChangeRunDeps } from '../runs/change-run.ts'
import { isSameValues } from '../inputs/run-inputs.ts'
import { inParallel } from '../schedules/in-parallel.ts'

const cancelsAtOnce = 8

/**
 * Cancels the open backfill runs of the DAG in the range, and returns how many. Runs are matched by their own due times, so
 * it does not matter whether the schedule or the defaults have changed since they were created.
 */
export async function cancelBackfill(
  { dagId, plan }: DagVersionRecord,
  { from, to, parameters = {} }: Pick<BackfillBody, 'from' | 'to' | 'parameters'>,
  deps: ChangeRunDeps,
): Promise<number> {
  const matches = (context: RunContext): boolean => {
    const typed = bindParameters(plan.parameters ?? [], parameters, context).context.parameters
    const wanted = Object.entries(parameters).map(([name, value]) => [name, typed[name] ?? value] as const)
    return (
      compareToBound(context, from) >= 0 &&
      compareToBound(context, to) <= 0 &&
      wanted.every(([name]) => Object.hasOwn(context.parameters, name)) &&
      isSameValues(Object.fromEntries(wanted), context.parameters)
    )
  }
  // The latest come first, because cancelling an active run makes room for one that waits.
  const runs = (await deps.store.listOpenBackfillRuns(dagId)).filter(({ context }) => matches(context))
  let cancelled = 0
  await inParallel(runs, cancelsAtOnce, async ({ id }) => {
    try {
      await requestCancel(id, deps)
      cancelled += 1
    } catch (error) {
      if (!isAppError(error) || error.code !== 'CONFLICT_RUN_FINISHED') throw error
    }
  })
  return cancelled
}

/** A bound that is a date stands for that whole day, in the time zone that the run was created for. */
const compareToBound = ({ due_at: dueAt, due_date: dueDate }: RunContext, bound: string): number =>
  Date.parse(bound.includes('T') ? dueAt : dueDate) - Date.parse(bound)
