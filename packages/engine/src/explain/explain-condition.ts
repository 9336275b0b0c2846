import { isFinalTaskState, unquoteNames, type PlanOperator } from '@celeriac/core'
import { reason, type Reason } from './explanation.ts'
import type { Subject, Told } from './facts.ts'

const textOf = ({ params: { expression } }: PlanOperator): string =>
  typeof expression === 'string' ? unquoteNames(expression) : ''

/**
 * What its `when` has to do with the state of an operator, or of the guard that evaluates it. Returns null if nothing.
 * `tell` explains the guard, which waits and is decided in the operator's place.
 */
export function explainCondition(
  { operator, task, facts }: Subject,
  tell: (subject: Subject) => Told,
): Told | null {
  const ordinal = operator.condition === undefined ? operator.guard : operator.ordinal
  const guard = facts.run.plan.operators[ordinal ?? -1]
  const checked = facts.run.tasks[ordinal ?? -1]
  if (guard === undefined || checked === undefined) return null
  const details = { when: textOf(guard), operator: guard.id }
  const verdict = checked.result?.skipped
  if (task.state === 'skipped' && verdict !== undefined)
    return {
      reasons: [
        reason('condition_not_met', `it was skipped, because its condition ${verdict}`, {
          ...details,
          reason: verdict,
        }),
      ],
      next: null,
    }
  if (guard === operator) return null
  const told = (): Told => tell({ operator: guard, task: checked, facts })
  if (task.state === 'upstream_failed' && checked.state === 'failed') {
    const message = `it cannot run, because its condition could not be evaluated: ${checked.error?.message ?? 'no reason given'}`
    return {
      reasons: [reason('condition_failed', message, { ...details, error: checked.error?.message ?? null })],
      next: told().next,
    }
  }
  if (task.state === 'pending' && !isFinalTaskState(checked.state)) {
    const { reasons, next } = told()
    const waits: Reason = reason(
      'waits_for_condition',
      `it runs only if ${details.when}, which ${guard.id} (${checked.state}) evaluates`,
      details,
    )
    return { reasons: checked.state === 'pending' ? [...reasons, waits] : [waits, ...reasons], next }
  }
  const isDecidedWithGuard =
    task.state === checked.state && (task.state === 'skipped' || task.state === 'upstream_failed')
  return isDecidedWithGuard ? told() : null
}
