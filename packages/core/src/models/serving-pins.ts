/**
 * A retraining keeps the positive label and the optional inputs of the serving version. They are fixed when the run is created and stored among the run's
 * pins, so retries and reruns agree. A version that breaks its callers anyway is held by `list_objections`.
 */
import { isMapping, type JsonObject, type JsonValue } from '../encoding/json.ts'
import type { DagPlan, PlanOperator } from '../plans/plan.ts'
import type { RunHead } from '../runs/run.ts'

const prefix = 'serving:'

/** The pin holds `positive` for an operator that chooses a positive label, and for a deployment `gaps` and the `versions` to compare with. */
export const servingPinKey = (operatorId: string): string => prefix + operatorId
export const isServingPinKey = (key: string): boolean => key.startsWith(prefix)

type Deployment = Readonly<Record<string, unknown>>

const toLabel = (value: unknown): string | null =>
  typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean' ? String(value) : null

/**
 * The label whose probability a version answers, as text. `read_positive_label` in the store has the same rules.
 * Versions of release 0.6.0 and earlier lack `positive`. Their `positive_label` is the evaluation's, which may differ.
 */
export function readPositiveLabel(deployment: Deployment): string | null {
  if ('positive' in deployment) return toLabel(deployment['positive'])
  const classes: readonly unknown[] = Array.isArray(deployment['classes']) ? deployment['classes'] : []
  const params = isMapping(deployment['params'] as JsonValue) ? (deployment['params'] as JsonObject) : {}
  const named = toLabel(params['pre_value'])
  if (typeof classes[0] === 'boolean' && (named === '0' || named === '1')) return String(named === '1')
  if (named !== null) return named
  const greater = classes.length === 2 ? toLabel(classes[1]) : null
  const tookGreater = 'pre_value' in params && params['rare_positive'] !== true
  return tookGreater ? greater : (toLabel(deployment['positive_label']) ?? greater)
}

/** The inputs that requests may omit because a training had gaps in them. */
export function listInputsWithGaps({ signature }: JsonObject): string[] {
  const inputs = signature !== undefined && isMapping(signature) ? signature['inputs'] : null
  return (Array.isArray(inputs) ? inputs : []).filter(isMapping).flatMap(({ name, required, observed }) => {
    const hadGaps = observed !== undefined && isMapping(observed) && observed['missing'] === true
    return hadGaps && required !== true && typeof name === 'string' ? name : []
  })
}

/**
 * Gives a worker the operator's pin, under the key `serving`. The label is also sent as the parameter `pre_value`,
 * which is part of the cache key and which every worker knows.
 */
export function withServingPin(
  { head, plan }: { readonly head: Pick<RunHead, 'datasets'>; readonly plan: DagPlan },
  { id, itemOf, forEach }: PlanOperator,
  task: { readonly params: JsonObject; readonly datasets: RunHead['datasets'] },
): typeof task {
  const writtenId = itemOf === undefined ? id : (plan.operators[itemOf]?.id ?? id)
  const pin = head.datasets[servingPinKey(writtenId)]
  if (pin === undefined || !isMapping(pin) || forEach !== undefined) return task
  const { positive } = pin
  return {
    params: positive === undefined ? task.params : { ...task.params, pre_value: positive },
    datasets: { ...task.datasets, serving: pin },
  }
}
