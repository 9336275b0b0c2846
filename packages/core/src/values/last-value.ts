/** The operator `last_value` reads a value of an earlier run. Its result pins that value for retries and reruns. */
import type { JsonValue } from '../encoding/json.ts'
import { partOf, type ValueForm } from '../encoding/value-form.ts'
import type { PlanOperator } from '../plans/plan.ts'
import type { TaskResult } from '../runs/run.ts'

export const lastValueAlgorithm = 'algo_local_last_value'

export interface LastValueName {
  readonly operatorId: string
  readonly name: string
  /** Runs with different keys keep separate values. */
  readonly key: string
}

export interface LastValue {
  readonly runId: string
  readonly value: JsonValue
  /** The form of all values of the operator that gave it. */
  readonly valuesForm: ValueForm
  readonly isSensitive: boolean
}

const toText = (value: JsonValue = ''): string => (typeof value === 'string' ? value : JSON.stringify(value))

export const nameLastValue = ({ params }: PlanOperator): LastValueName => ({
  operatorId: toText(params['operator']),
  name: toText(params['name']),
  key: toText(params['key']),
})

/** When the run succeeds, the database stores the next value under the `key` of this result. */
export function buildLastValueResult(operator: PlanOperator, found: LastValue | null): TaskResult {
  const { operatorId, name, key } = nameLastValue(operator)
  const form =
    found === null
      ? partOf(operator.form, 'params', 'default')
      : (partOf(found.valuesForm, ...name.split('.')) ?? partOf(found.valuesForm, name))
  const message = `no earlier successful run has left ${operatorId}.${name}${key && ` for the key ${key}`}, so the default is used; unless this is the first run, check the name`
  return {
    outputs: {},
    metrics: {},
    compat: [],
    values: { result: found?.value ?? operator.params['default'] ?? null, run_id: found?.runId ?? null, key },
    ...(form && { values_form: { '.result': form } }),
    ...(found === null && { warnings: [{ code: 'no_last_value', message }] }),
  }
}
