import type { JsonObject, JsonValue } from '@celeriac/core'
import { type AlgorithmManifest, type ParamsValidator, violationsOf } from '@celeriac/dag'
import { dereference, type OutputUnit, type Schema, validate } from '@cfworker/json-schema'
import { isObject, objectIn } from './json.ts'

type AjvError = Parameters<typeof violationsOf>[0][number]

/**
 * Checks parameters as the server does, and says the same of them. The server's checker compiles schemas to code, which a
 * page must not: this one walks them, and its findings are told in the form that the server's sentences are made of.
 */
export function paramsValidatorOf({ params: schema }: AlgorithmManifest): ParamsValidator {
  const required = new Set((schema['required'] ?? []) as readonly string[])
  const defaults = Object.fromEntries(
    Object.entries(schema.properties).flatMap(([name, spec]): [string, JsonValue][] =>
      spec['default'] === undefined || required.has(name) ? [] : [[name, spec['default']]],
    ),
  )
  const flags = Object.entries(schema.properties).flatMap(([name, spec]) =>
    spec['x-ui'] === true ? [name] : [],
  )
  const lookup = dereference(schema as Schema)
  return {
    defaults,
    apply: (given) => {
      const params: Record<string, JsonValue> = { ...defaults, ...given }
      const { valid, errors } = validate(params, schema as Schema, '2020-12', lookup, false)
      if (valid) {
        for (const flag of flags) delete params[flag]
        return { violations: [], params }
      }
      return {
        violations: violationsOf(
          errors.flatMap((unit) => ajvErrors(unit, schema, params)),
          given,
        ),
        params: {},
      }
    },
  }
}

/** These only say that something below them is wrong. */
const silent: ReadonlySet<string> = new Set([
  'properties',
  'items',
  'allOf',
  '$ref',
  'false',
  'patternProperties',
])

const messages: Readonly<Record<string, (limit: string) => string>> = {
  minimum: (limit) => `must be >= ${limit}`,
  maximum: (limit) => `must be <= ${limit}`,
  exclusiveMinimum: (limit) => `must be > ${limit}`,
  exclusiveMaximum: (limit) => `must be < ${limit}`,
  multipleOf: (limit) => `must be multiple of ${limit}`,
  minLength: (limit) => `must NOT have fewer than ${limit} characters`,
  maxLength: (limit) => `must NOT have more than ${limit} characters`,
  minItems: (limit) => `must NOT have fewer than ${limit} items`,
  maxItems: (limit) => `must NOT have more than ${limit} items`,
  minProperties: (limit) => `must NOT have fewer than ${limit} properties`,
  pattern: (limit) => `must match pattern "${limit}"`,
}

function ajvErrors(unit: OutputUnit, root: JsonObject, params: JsonObject): readonly AjvError[] {
  const { keyword, keywordLocation, instanceLocation, error } = unit
  if (silent.has(keyword)) return []
  const instancePath = instanceLocation.slice(1).split('/').map(decodeURIComponent).join('/')
  const schemaPath = keywordLocation.endsWith(`/${keyword}`)
    ? keywordLocation
    : `${keywordLocation}/${keyword}`
  const parentSchema = objectIn(valueAt(root, decodeURI(schemaPath.slice(1, -keyword.length - 1))))
  const schema = parentSchema[keyword] ?? null
  const data = valueAt(params, instancePath)
  const finding = (details: Record<string, unknown>): AjvError => ({
    keyword,
    instancePath,
    schemaPath,
    params: details,
    parentSchema,
    schema,
    data,
    message:
      messages[keyword]?.(typeof schema === 'string' ? schema : JSON.stringify(schema)) ?? 'does not fit',
  })
  if (keyword === 'required') {
    const missing = /"(.*)"\.$/s.exec(error)?.[1]
    return [finding({ missingProperty: missing })]
  }
  if (keyword === 'additionalProperties') {
    if (schema !== false) return [] // what its schema has against it is told by itself
    const name = /^Property "(.*)" does not match/s.exec(error)?.[1]
    return [finding({ additionalProperty: name })]
  }
  if (keyword === 'uniqueItems') {
    const [i, j] = (error.match(/\d+/g) ?? []).map(Number)
    return [finding({ i, j })]
  }
  return [finding({})]
}

function valueAt(root: JsonValue, pointer: string): JsonValue | undefined {
  let value: JsonValue | undefined = root
  for (const part of pointer.split('/').slice(1)) {
    const step = part.replaceAll('~1', '/').replaceAll('~0', '~')
    if (Array.isArray(value)) value = (value as readonly JsonValue[])[Number(step)]
    else value = isObject(value) ? value[step] : undefined
  }
  return value
}
