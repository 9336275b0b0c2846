import { AppError } from './app-error.ts'
import { executedOperator } from './items.ts'
import type { JsonObject, JsonValue } from './json.ts'
import type { DagPlan, PlanCondition, PlanOperator } from './plan.ts'
import { isLateReference, referenceName, referredValue, type Reference } from './run-context.ts'
import type { OperatorTask, RunHead, TaskItem } from './run.ts'
import { fillTemplates, isLateTemplate, type Placeholder, type Template } from './template.ts'
import { lateValue, valuesOf } from './values.ts'

type Head = Pick<RunHead, 'id' | 'context'>

interface RunSoFar {
  readonly head: Head
  readonly plan: DagPlan
  readonly tasks: readonly OperatorTask[]
}

/** What references are looked up in: a run, or the draft of one. */
export interface ValueSource {
  readonly head: Head
  task(ordinal: number): OperatorTask | undefined
}

/**
 * The operator as this run executes it, with the run's values in its params or arguments. An operator that refers to
 * nothing is returned as it is. Throws VALIDATION_PARAMETERS_INVALID if the run lacks a value, and TASK_INVALID_PARAMS
 * if a value from upstream is missing or does not fit its place.
 */
export function resolvedOperator(run: RunSoFar, ordinal: number): PlanOperator {
  const written = run.plan.operators[ordinal]
  if (written === undefined) throw new RangeError(`no operator ${ordinal} in the plan`)
  const operator = executedOperator(written)
  const filled = withRunValues(operator, { head: run.head, task: (of) => run.tasks[of] })
  if (operator.condition === undefined) return filled
  return { ...filled, params: { ...filled.params, ...conditionParams(operator, operator.condition, run) } }
}

/** Fills in all references of the operator. Throws as `resolvedOperator` does. */
export const withRunValues = (operator: PlanOperator, source: ValueSource): PlanOperator =>
  operator.templates === undefined
    ? operator
    : withTemplates(operator, operator.templates, valuesIn(source, source.task(operator.ordinal)?.item))

export const valuesIn =
  (source: ValueSource, item?: TaskItem) =>
  (placeholder: Placeholder): JsonValue =>
    isLateReference(placeholder)
      ? lateValue(placeholder, source, item)
      : requiredValue(placeholder, source.head)

/** The part of `resolvedOperator` that is known before anything has run. Texts that need more stay as written. */
export function filledOperator(operator: PlanOperator, head: Head): PlanOperator {
  const known = operator.templates?.filter((template) => !isLateTemplate(template))
  if (known === undefined) return operator
  return withTemplates(operator, known, (reference) => requiredValue(reference, head))
}

function withTemplates(
  operator: PlanOperator,
  templates: readonly Template[],
  valueOf: (placeholder: Placeholder) => JsonValue,
): PlanOperator {
  const { params, task } = operator
  const fill = <T extends JsonObject>(details: T): T => fillTemplates(details, templates, valueOf)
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
function conditionParams(
  { upstream, params }: PlanOperator,
  condition: PlanCondition,
  run: RunSoFar,
): JsonObject {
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
  const expression = typeof params['expression'] === 'string' ? params['expression'] : ''
  const upstreamValues = condition.sources.flatMap((source) => namedValues(expression, source, run))
  return { values: Object.fromEntries([...upstreamValues, ...values]), metrics: Object.fromEntries(metrics) }
}

/** Values can be large, so a condition gets only those that it names in full. Its expression has such names in quotes. */
function namedValues(expression: string, source: number, { plan, tasks }: RunSoFar): [string, JsonValue][] {
  const task = tasks[source]
  if (task?.state !== 'succeeded' || task.result === null) return []
  return Object.entries(valuesOf({ ...task.result, metrics: {} })).flatMap(
    ([key, value]): [string, JsonValue][] => {
      const name = `${plan.operators[source]?.id}.${key}`
      return expression.includes(`"${name}"`) ? [[name, { type: 'json', value }]] : []
    },
  )
}
