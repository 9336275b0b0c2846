/** Tries a rerun on a copy of the run, to refuse one that would do nothing and to warn of what it will miss. */
import {
  advance,
  AppError,
  assembleRun,
  isFinally,
  listUndoneSetups,
  placeholdersIn,
  reachOperators,
  withoutItems,
  type OperatorTask,
  type RunRecord,
} from '@celeriac/core'
import { loadRunCalls, type CallTreeStore } from './writers/call-tree.ts'
import { findLaterWrites, type LaterWriteStore } from './writers/later-writes.ts'
import { listWriters } from './writers/list-writers.ts'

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

/**
 * Refuses the rerun of an item if an operator downstream has appended what came of it. A whole table cannot be appended
 * in part, and an item whose value changes would not find its receipt. Throws CONFLICT_OPERATOR_STATE.
 */
export async function refuseSecondAppend(
  run: RunRecord,
  from: string,
  reset: readonly OperatorTask[],
  store: CallTreeStore,
): Promise<void> {
  const { plan, tasks } = run
  const source = plan.operators.find(({ id }) => id === from)?.itemOf
  if (source === undefined) return
  const repeated = new Set(reset.map(({ ordinal }) => ordinal))
  const writers = listWriters(await loadRunCalls(run, store), run.head)
  const appending = new Set(writers.filter(({ appends }) => appends).map(({ ordinal }) => ordinal))
  for (const { id, ordinal, forEach, itemOf = ordinal } of plan.operators) {
    const [whole, task] = [plan.operators[itemOf], tasks[ordinal]]
    if (forEach || itemOf === source || !repeated.has(ordinal) || !appending.has(itemOf)) continue
    if (!whole || isFinally(whole, plan) || task?.state !== 'succeeded' || task.result?.metrics['rows'] === 0)
      continue
    if (![...whole.inputs, ...placeholdersIn(whole)].some((each) => repeated.has(each.from ?? -1))) continue
    throw new AppError(
      'CONFLICT_OPERATOR_STATE',
      `a rerun of ${from} would repeat ${id}, which has already appended its rows; rerun the item with --only, or replace the run with a version in which ${whole.id} upserts or replaces`,
      { details: { run_id: run.id, operator_id: id } },
    )
  }
}

/** A plan has these facts in its effects. A rerun without a plan gets them as warnings. */
export async function describeOverwrites(
  { plan, head }: RunRecord,
  reset: readonly OperatorTask[],
  store: LaterWriteStore,
): Promise<string[]> {
  const later = await findLaterWrites(
    withoutItems(plan),
    head,
    new Set(reset.map(({ ordinal }) => ordinal)),
    store,
  )
  return [...later].map(
    ([id, { run_id: runId, due_at: dueAt }]) =>
      `${id} may overwrite newer data: run ${runId}, due ${dueAt}, has written the same target; if it warns, run the later due times again`,
  )
}
