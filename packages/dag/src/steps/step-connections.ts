/** A Python operator names connections in its `connections` and `mlflow`, and in the values that its schema marks with `x-connection`. */
import { isConnectionName, isLateTemplate, isMapping } from '@celeriac/core'
import type { JsonObject, JsonValue, Template } from '@celeriac/core'
import type { ParamViolation } from '../manifest/param-violations.ts'

/** It quotes no value, because that may be a URL with a password. */
export const notAConnectionName =
  'must be the name of a connection, such as shop; its URL belongs in CELERIAC_CONNECTION_SHOP on a worker'

const mappingIn = (value: JsonValue | undefined): JsonObject => (isMapping(value) ? value : {})
const listIn = (value: JsonValue | undefined): readonly JsonValue[] => (Array.isArray(value) ? value : [])

interface MarkedValue {
  readonly name: string
  readonly value: JsonValue
  readonly choices: JsonValue | undefined
}

function listMarkedValues(step: JsonObject): MarkedValue[] {
  const values = mappingIn(step['params'])
  return Object.entries(mappingIn(mappingIn(step['schema'])['properties'])).flatMap(([name, spec]) => {
    if (!isMapping(spec) || spec['x-connection'] !== true) return []
    const value = Object.hasOwn(values, name) ? values[name] : spec['default']
    return { name, value: value ?? null, choices: spec['enum'] }
  })
}

export const logsToMlflow = (step: JsonObject): boolean => (step['mlflow'] ?? null) !== null

/** The operator's `connectionParams`. */
export const listStepConnectionParams = (step: JsonObject): string[] => [
  ...(listIn(step['connections']).length > 0 ? ['connections'] : []),
  ...(logsToMlflow(step) ? ['mlflow'] : []),
  ...listMarkedValues(step).flatMap(({ name, value }) => (value === null ? [] : `params.${name}`)),
]

/** The connections that the code may get. They count as code, because code can send a secret anywhere. */
export const describeGrant = (step: JsonObject): JsonValue => [
  listIn(step['connections']),
  listMarkedValues(step).map(({ name, value, choices }) => [name, choices ?? value]),
  step['mlflow'] ?? null,
]

export function* checkStepConnections(step: JsonObject): Generator<ParamViolation> {
  const named = [
    ...listIn(step['connections']).map((value, index) => ({ value, path: ['connections', index] })),
    ...(logsToMlflow(step) ? [{ value: step['mlflow'], path: ['mlflow'] }] : []),
    ...listMarkedValues(step).flatMap(({ name, value }) =>
      value === null ? [] : { value, path: ['params', name] },
    ),
  ]
  for (const { value, path } of named)
    if (typeof value !== 'string' || !isConnectionName(value))
      yield { kind: 'value', path, message: notAConnectionName }
  if (named.length > 0 && step['row_wise'] === true) {
    const message =
      'a row-wise operator cannot have connections, because a served model repeats it; use them in another operator'
    yield { kind: 'value', path: ['row_wise'], message }
  }
}

/** Anyone who may start a run chooses its values, so a reference may only choose among connections that the author lists. */
export function findReferenceFault(step: JsonObject, template: Template): string | null {
  const [, key, name] = template.path
  const marked = listMarkedValues(step).find((each) => name === undefined || each.name === name)
  if (key !== 'params' || marked === undefined) return null
  if (name === undefined || isLateTemplate(template))
    return `${marked.name} names a connection, which is fixed when the run is created; write its name, or use a parameter`
  return marked.choices === undefined
    ? `whoever starts a run could give this code any connection; list the allowed ones as the enum of ${marked.name} in the schema`
    : null
}
