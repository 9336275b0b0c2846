import { AppError } from '../errors/app-error.ts'
import { executedOperator, parseItemId } from '../runs/items.ts'
import type { JsonObject, JsonValue } from '../encoding/json.ts'
import type { DagPlan, PlanCondition, PlanOperator } from '../plans/plan.ts'
import {
  isLateReference,
  referenceName,
  referredForm,
  referredValue,
  type DatasetBinding,
  type Reference,
} from '../runs/run-context.ts'
import type { OperatorTask, RunHead, TaskItem } from '../runs/run.ts'
import { withSkippedValues } from './skipped-values.ts'
import { fillExact, isLateTemplate, type Placeholder, type Template } from './template.ts'
import {
  applyGapRule,
  gapRuleOf,
  lateExact,
  metricsOf,
  valuesOf,
  type GapRule,
  type UpstreamSource,
} from './values.ts'
import { partOf, replaceParts, type Exact } from '../encoding/value-form.ts'

type Head = Pick<RunHead, 'id' | 'context'>

interface RunSoFar {
  readonly head: Head
  readonly plan: DagPlan
  readonly tasks: readonly OperatorTask[]
}

/** What references are looked up in: a run, or the draft of one. */
export interface ValueSource extends UpstreamSource {
  readonly head: Head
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
  const filled = withRunValues(operator, { head: run.head, plan: run.plan, task: (of) => run.tasks[of] })
  if (operator.condition === undefined) return filled
  const { value, form } = conditionParams(operator, operator.condition, run)
  return { ...filled, params: { ...filled.params, ...value }, ...(form && { form: { '.params': form } }) }
}

/** Fills in all references of the operator. Throws as `resolvedOperator` does. */
export function withRunValues(written: PlanOperator, source: ValueSource): PlanOperator {
  if (written.templates === undefined) return written
  const operator = withSkippedValues(written, source)
  const valueOf = exactValuesIn(source, source.task(operator.ordinal)?.item, gapRuleOf(operator))
  return withDatasetIds(
    withTemplates(operator, operator.templates ?? [], valueOf),
    source.head.context?.dataset_ids,
  )
}

export const exactValuesIn =
  (source: ValueSource, item?: TaskItem, gaps?: GapRule) =>
  (placeholder: Placeholder): Exact =>
    isLateReference(placeholder)
      ? lateExact(placeholder, source, item, gaps)
      : requiredValue(placeholder, source.head)

export const valuesIn =
  (source: ValueSource, item?: TaskItem) =>
  (placeholder: Placeholder): JsonValue =>
    exactValuesIn(source, item)(placeholder).value

/** The part of `resolvedOperator` that is known before anything has run. Texts that need more stay as written. */
export function filledOperator(operator: PlanOperator, head: Head): PlanOperator {
  const known = operator.templates?.filter((template) => !isLateTemplate(template))
  if (known === undefined) return operator
  const filled = withTemplates(operator, known, (reference) => requiredValue(reference, head))
  return withDatasetIds(filled, head.context?.dataset_ids)
}

/** Gives the operator the ids of the data sets that it names. An item has those of its `for_each` operator. */
export function withDatasetIds(
  operator: PlanOperator,
  bindings: readonly DatasetBinding[] = [],
): PlanOperator {
  if (bindings.length === 0) return operator
  const written = operator.itemOf === undefined ? operator.id : parseItemId(operator.id)?.operatorId
  const own = bindings.filter((each) => each.operator === written)
  if (own.length === 0) return operator
  return {
    ...operator,
    params: { ...operator.params, ...Object.fromEntries(own.map(({ param, id }) => [param, id])) },
  }
}

function withTemplates(
  operator: PlanOperator,
  templates: readonly Template[],
  valueOf: (placeholder: Placeholder) => Exact,
): PlanOperator {
  const { params, task } = operator
  // Code gets the text that an f-string gives. In a path, a URL or a command, the id 7.0 of a float column means 7.
  const keepsFloats = task !== undefined || /^algo_(local|dc)_python$/.test(operator.algoName)
  const details: JsonObject = task === undefined ? { params } : { args: task.args, kwargs: task.kwargs }
  const { value, form } = fillExact<JsonObject>(
    { value: details, form: operator.form },
    templates,
    valueOf,
    keepsFloats,
  )
  return {
    ...operator,
    ...(task === undefined ? value : { task: { ...task, ...value } }),
    ...(form && { form }),
  }
}

function requiredValue(reference: Reference, head: Head): Exact {
  const value = referredValue(reference, head)
  if (value !== undefined) return { value, form: referredForm(reference, head) }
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
): Exact<JsonObject> {
  const [named, words] = [new Set(condition.sources), new Set(condition.words)]
  const metrics = upstream.flatMap((ordinal): [string, JsonValue][] => {
    const task = run.tasks[ordinal]
    const own = task?.state === 'succeeded' ? metricsOf(task.result) : null
    const isRead = named.has(ordinal) || Object.keys(own ?? {}).some((name) => words.has(name))
    return isRead ? [[run.plan.operators[ordinal]?.id ?? '', own]] : []
  })
  const values = condition.references.map((reference): NamedValue => ({
    name: referenceName(reference),
    type: reference.type,
    ...requiredValue(reference, run.head),
  }))
  const expression = typeof params['expression'] === 'string' ? params['expression'] : ''
  const upstreamValues = condition.sources.flatMap((source) => namedValues(expression, source, run))
  const all = [...upstreamValues, ...values]
  return {
    value: {
      values: Object.fromEntries(all.map(({ name, type, value }) => [name, { type, value }])),
      metrics: Object.fromEntries(metrics),
    },
    form: replaceParts(
      null,
      all.map(({ name, form }) => [['values', name, 'value'], form]),
    ),
  }
}

type NamedValue = Exact & { readonly name: string; readonly type: string }

/** Values can be large, so a condition gets only those that it names in full. Its expression has such names in quotes. */
function namedValues(expression: string, source: number, { plan, tasks }: RunSoFar): NamedValue[] {
  const task = tasks[source]
  if (task?.state !== 'succeeded' || task.result === null) return []
  return Object.entries(valuesOf({ ...task.result, metrics: {}, hiddenMetrics: {} })).flatMap(
    ([key, value]): NamedValue[] => {
      const name = `${plan.operators[source]?.id}.${key}`
      if (!expression.includes(`"${name}"`)) return []
      const found = { value, form: partOf(task.result?.values_form, key) }
      return [{ name, type: 'json', ...applyGapRule(found, task, key, 'kept_unless_hidden') }]
    },
  )
}
