import { AppError } from './app-error.ts'
import type { JsonObject, JsonValue } from './json.ts'
import type { DagPlan, PlanCondition, PlanOperator } from './plan.ts'
import { referenceName, referredValue, type Reference } from './run-context.ts'
import type { OperatorTask, RunHead } from './run.ts'
import { fillTemplates } from './template.ts'

type Head = Pick<RunHead, 'id' | 'context'>

interface RunSoFar {
  readonly head: Head
  readonly plan: DagPlan
  readonly tasks: readonly OperatorTask[]
}

/**
 * The operator as this run executes it, with the run's values in its params or arguments. An operator that refers to
 * nothing is returned as it is. Throws VALIDATION_PARAMETERS_INVALID if the run lacks a value.
 */
export function resolvedOperator(run: RunSoFar, ordinal: number): PlanOperator {
  const operator = run.plan.operators[ordinal]
  if (operator === undefined) throw new RangeError(`no operator ${ordinal} in the plan`)
  const filled = filledOperator(operator, run.head)
  if (operator.condition === undefined) return filled
  return { ...filled, params: { ...filled.params, ...conditionParams(operator, operator.condition, run) } }
}

/** The part of `resolvedOperator` that is known before anything has run. */
export function filledOperator(operator: PlanOperator, head: Head): PlanOperator {
  const { templates, params, task } = operator
  if (templates === undefined) return operator
  const fill = <T extends JsonObject>(details: T): T =>
    fillTemplates(details, templates, (reference) => requiredValue(reference, head))
  if (task === undefined) return { ...operator, ...fill({ params }) }
  return { ...operator, task: { ...task, ...fill({ args: task.args, kwargs: task.kwargs }) } }
}

function requiredValue(reference: Reference, head: Head): JsonValue {
  const value = referredValue(reference, head)
  if (value !== undefined) return value
  throw new AppError(
    'VALIDATION_PARAMETERS_INVALID',
    `the run has no value for ${referenceName(reference)}, because an older scheduler accepted it; submit it again`,
  )
}

/** The one row that a condition is evaluated on. An operator that did not succeed has null in place of its metrics. */
function conditionParams({ upstream }: PlanOperator, condition: PlanCondition, run: RunSoFar): JsonObject {
  const [named, words] = [new Set(condition.sources), new Set(condition.words)]
  const metrics = upstream.flatMap((ordinal): [string, JsonValue][] => {
    const task = run.tasks[ordinal]
    const own = task?.state === 'succeeded' ? (task.result?.metrics ?? {}) : null
    const isRead = named.has(ordinal) || Object.keys(own ?? {}).some((name) => words.has(name))
    return isRead ? [[run.plan.operators[ordinal]?.id ?? '', own]] : []
  })
  const values = condition.references.map((reference): [string, JsonValue] => [
    referenceName(reference),
    { type: reference.type, value: requiredValue(reference, run.head) },
  ])
  return { values: Object.fromEntries(values), metrics: Object.fromEntries(metrics) }
}
