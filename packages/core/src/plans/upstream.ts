/** What an operator's upstream operators mean to it, beyond their states. */
import type { DagPlan, PlanOperator } from './plan.ts'
import type { OperatorTask } from '../runs/run.ts'
import { placeholdersIn } from '../values/template.ts'
import { countedAs, type UpstreamCounts } from './trigger-rules.ts'

/** Whether the operator takes an output or a value of `source`, or runs only if that condition holds. */
export const readsFrom = (operator: PlanOperator, source: number): boolean =>
  operator.guard === source ||
  operator.inputs.some(({ from }) => from === source) ||
  placeholdersIn(operator).some(({ from }) => from === source)

/**
 * How a task counts for the operator `target` downstream. A failure that is allowed, or that somebody skipped, releases
 * what only follows it and skips what needs its results. `one_failed` still sees the failure.
 */
export function countedFor(
  target: PlanOperator,
  source: PlanOperator,
  task: OperatorTask,
): keyof UpstreamCounts {
  // What only follows an effect goes on in a dry run. `skipDependent` stops what needs its results.
  if (task.result?.dryRun !== undefined) return task.result.dryRun.isUndecided ? 'skipped' : 'succeeded'
  const isExcused =
    task.state === 'failed' ? source.allowFailure === true : task.result?.skippedBy !== undefined
  if (!isExcused || target.triggerRule === 'one_failed') return countedAs(task.state)
  // What follows an approval needs it, as it would need an output.
  return source.wait?.kind === 'approval' || readsFrom(target, source.ordinal) ? 'skipped' : 'succeeded'
}

export function countUpstream(
  target: PlanOperator,
  { plan, tasks }: { readonly plan: DagPlan; readonly tasks: readonly OperatorTask[] },
): UpstreamCounts {
  const counts = { open: 0, succeeded: 0, failed: 0, skipped: 0 }
  for (const ordinal of target.upstream) {
    const [source, task] = [plan.operators[ordinal], tasks[ordinal]]
    counts[source === undefined || task === undefined ? 'open' : countedFor(target, source, task)] += 1
  }
  return counts
}

/** Whether the operator runs even after a cancel. An operator with a `when` has handed its rule to its guard. */
export const isFinally = ({ triggerRule, guard }: PlanOperator, plan: DagPlan): boolean =>
  triggerRule === 'finally' || (guard !== undefined && plan.operators[guard]?.triggerRule === 'finally')

/** The operators `starts`, and all that can be reached from them through `neighbours`. */
export function reachOperators(
  plan: DagPlan,
  starts: Iterable<number>,
  neighbours: (operator: PlanOperator) => readonly number[],
): Set<number> {
  const reached = new Set(starts)
  for (const ordinal of reached) {
    const operator = plan.operators[ordinal]
    if (operator !== undefined) for (const next of neighbours(operator)) reached.add(next)
  }
  return reached
}
