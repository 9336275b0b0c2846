import type { OperatorTask, OperatorTaskState, PlanOperator, TriggerRule } from '@celeriac/core'
import type { StoredRun } from '../store/memory-database.ts'
import { isOver as isFinal, operatorOf, type Change, type Move } from './change.ts'

/** Says how a stored task breaks its trigger rule, or returns null. */
export function triggerFault({ run, hasSkip }: Change, { before, task }: Move): string | null {
  const what = triggeredAs(task)
  if (what === null || task.item !== undefined) return null
  // A skip resets operators upstream of those that were decided earlier, even within the same commit.
  const isDecidedNow = isFinal(before) || (before.state === 'pending' && !hasSkip)
  if (!isDecidedNow) return null
  const operator = operatorOf(run, task)
  const upstream = run.tasks
    .filter(({ ordinal }) => operator.upstream.includes(ordinal))
    .map((source) => seenAs(run, source, operator))
  if (allowedByTrigger(operator.triggerRule, upstream, what)) return null
  const isSpared = what === 'skipped' && lacksValueForGoodReason(run, operator)
  if (isSpared && allowedByTrigger(operator.triggerRule, upstream, 'dispatched')) return null
  return `(${operator.triggerRule}) is ${task.state} after [${upstream.join()}]`
}

/** Null: the trigger rule has nothing to say about the state. */
function triggeredAs({
  state,
  result,
  attempt,
}: OperatorTask): 'dispatched' | 'skipped' | 'upstream_failed' | null {
  if (state === 'upstream_failed') return 'upstream_failed'
  if (state === 'skipped' && result === null) return 'skipped'
  if (state === 'pending' || state === 'cancelled' || attempt === 0 || result?.skippedBy !== undefined)
    return null
  return 'dispatched'
}

const referredBy = ({ templates = [], forEach }: PlanOperator): number[] =>
  [...templates, ...(forEach?.templates ?? [])]
    .flatMap(({ parts }) => parts)
    .flatMap((part) => (typeof part === 'object' ? (part.from ?? []) : []))

/** An operator is skipped if it needs a value of an allowed failure, and a cleanup if it needs one of a skipped operator. */
const lacksValueForGoodReason = ({ tasks, dag }: StoredRun, operator: PlanOperator): boolean =>
  referredBy(operator).some((from) =>
    tasks[from]?.state === 'failed'
      ? dag.plan.operators[from]?.allowFailure === true
      : tasks[from]?.state === 'skipped' && operator.triggerRule === 'finally',
  )

/** A failure that is allowed or was skipped lets operators run that only follow it. Nothing runs without its approval. */
function seenAs(run: StoredRun, source: OperatorTask, target: PlanOperator): OperatorTaskState {
  const { allowFailure, wait } = operatorOf(run, source)
  const isExcused = source.result?.skippedBy !== undefined || (source.state === 'failed' && allowFailure)
  if (isExcused !== true || target.triggerRule === 'one_failed') return source.state
  const reads =
    target.inputs.some(({ from }) => from === source.ordinal) || referredBy(target).includes(source.ordinal)
  return reads || wait?.kind === 'approval' ? 'skipped' : 'succeeded'
}

/**
 * What the documentation says about trigger rules, written down apart from core: whether an operator may be in a state,
 * given those of its upstream operators.
 */
export function allowedByTrigger(
  rule: TriggerRule,
  upstream: readonly OperatorTaskState[],
  what: 'dispatched' | 'skipped' | 'upstream_failed',
): boolean {
  const count = (...states: OperatorTaskState[]): number =>
    upstream.filter((state) => states.includes(state)).length
  const total = upstream.length
  const succeeded = count('succeeded')
  const failed = count('failed', 'upstream_failed', 'cancelled')
  const skipped = count('skipped')
  const isOver = succeeded + failed + skipped === total
  switch (what) {
    case 'dispatched':
      if (total === 0 || rule === 'always') return true
      if (rule === 'one_failed') return failed > 0
      if (rule === 'all_success') return succeeded === total
      if (rule === 'all_done' || rule === 'finally') return isOver
      if (rule === 'one_success') return succeeded > 0
      return isOver && failed === 0 && (succeeded > 0 || rule === 'unless_failed')
    case 'skipped':
      // A verdict falls as early as it is certain: what fails later does not change it.
      if (rule === 'all_success') return skipped > 0
      if (rule === 'all_done' || rule === 'finally' || rule === 'always' || rule === 'unless_failed')
        return false
      if (rule === 'one_failed') return total > 0 && isOver && failed === 0
      return total > 0 && skipped === total
    case 'upstream_failed':
      if (rule === 'all_success' || rule === 'none_failed' || rule === 'unless_failed') return failed > 0
      return rule === 'one_success' && isOver && succeeded === 0 && failed > 0
  }
}
