/** Tries a rerun on a copy of the run, to refuse one that would do nothing and to warn of what it will miss. */
import {
  advance,
  AppError,
  assembleRun,
  listUndoneSetups,
  reachOperators,
  withoutItems,
  type OperatorTask,
  type RunRecord,
} from '@celeriac/core'

const trial = { now: 0, draw: 0, newAttemptId: () => '', cancelGraceMs: 0 }

export interface CheckedRerun {
  /** The tasks that the rerun changes, in their new state. */
  readonly reset: readonly OperatorTask[]
  readonly warnings: string[]
}

/** Throws CONFLICT_OPERATOR_STATE. */
export function checkRerun(run: RunRecord, from: string, only: boolean): CheckedRerun {
  const { id, head, plan, tasks } = run
  const named = plan.operators.findIndex((operator) => operator.id === from)
  const event = { type: 'rerun_requested', from: from === 'failed' ? from : named, only } as const
  const result = advance(assembleRun(head, withoutItems(plan), tasks), event, trial)
  if (result.kind !== 'applied') return { reset: [], warnings: [] }
  const task = result.tasks.find(({ ordinal }) => ordinal === named)
  if (task?.state === 'upstream_failed' || (only && task?.state === 'skipped')) refuseBlocked(run, named)
  const idOf = (ordinal: number): string => plan.operators[ordinal]?.id ?? ''
  const undone = listUndoneSetups(run, new Set(result.tasks.map(({ ordinal }) => ordinal)))
  const warnings = [...new Set(undone.map(({ cleanup }) => cleanup))].map((cleanup) => {
    const setups = undone.filter((each) => each.cleanup === cleanup).map(({ setup }) => idOf(setup))
    const advice = `run celeriac rerun ${id} --from ${setups[0]}, and name the setup in cleans_up`
    return `${idOf(cleanup)} has cleaned up, and ${setups.join(', ')} will not run again; if the rerun needs that, ${advice}`
  })
  return { reset: result.tasks, warnings }
}

function refuseBlocked({ id, plan, tasks }: RunRecord, ordinal: number): void {
  const operator = plan.operators[plan.operators[ordinal]?.itemOf ?? ordinal]
  const before = reachOperators(plan, operator?.upstream ?? [], (each) =>
    tasks[each.ordinal]?.state === 'succeeded' ? [] : each.upstream,
  )
  const cause = [...before]
    .flatMap((each) => tasks[each] ?? [])
    .find(({ state }) => state === 'failed' || state === 'cancelled')
  const blocker = plan.operators[cause?.ordinal ?? -1]
  if (cause === undefined || blocker === undefined) return
  const reason =
    cause.error?.code === 'TASK_REJECTED'
      ? `the approval ${blocker.id} was ${cause.error.message}`
      : `${blocker.id} ${cause.state === 'failed' ? 'has failed' : 'was cancelled'}`
  throw new AppError(
    'CONFLICT_OPERATOR_STATE',
    `${operator?.id} cannot run, because ${reason}; rerun from ${blocker.id}`,
    { details: { run_id: id, operator_id: blocker.id } },
  )
}
