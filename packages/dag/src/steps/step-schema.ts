/**
 * The subset of JSON Schema in which a Python step describes its `params`. Any viewer can send a schema, so it is
 * interpreted and never compiled, and it has no patterns or references.
 */
import { hasLongDigits, isMapping, type JsonObject, type JsonValue } from '@celeriac/core'
import type { ParamViolation } from '../manifest/param-violations.ts'
import { nearestName } from '../names/nearest-name.ts'
import { show, typeNameOf } from '../values/show-value.ts'
import { listOrNull } from './python-step.ts'

type Path = ParamViolation['path']
type Keyword = readonly [expected: string, fits: (value: JsonValue) => boolean]

const typeNames = ['string', 'integer', 'number', 'boolean', 'array', 'object', 'null']
const typesIn = (type: JsonValue | undefined): readonly JsonValue[] =>
  listOrNull(type) ?? (type === undefined ? [] : [type])
const isText = (value: JsonValue): value is string => typeof value === 'string'
const isNumber = (value: JsonValue): boolean => typeof value === 'number'
const isType = (value: JsonValue): boolean => typesIn(value).every((t) => isText(t) && typeNames.includes(t))

const rootKeywords = new Map<string, Keyword>([
  ['type', ['object', (value) => value === 'object']],
  ['title', ['a string', isText]],
  ['description', ['a string', isText]],
  ['properties', ['a mapping', isMapping]],
  ['required', ['a list of names', (value) => listOrNull(value)?.every(isText) === true]],
  ['x-reads-interval', ['true or false', (value) => typeof value === 'boolean']],
  ['additionalProperties', ['true or false', (value) => typeof value === 'boolean']],
])

const valueKeywords = new Map<string, Keyword>([
  ['type', [`one of ${typeNames.join(', ')}, or a list of them`, isType]],
  ['title', ['a string', isText]],
  ['description', ['a string', isText]],
  ['enum', ['a list of values', (value) => (listOrNull(value)?.length ?? 0) > 0]],
  ['default', ['a value', () => true]],
  ['items', ['a mapping', isMapping]],
  ['minimum', ['a number', isNumber]],
  ['maximum', ['a number', isNumber]],
])

const propertyKeywords = new Map<string, Keyword>([
  ...valueKeywords,
  ['x-connection', ['true or false', (value) => typeof value === 'boolean']],
])

export const violation = (
  kind: ParamViolation['kind'],
  path: Path,
  message: string,
  suggestion?: string,
): ParamViolation => ({ kind, path, message, ...(suggestion !== undefined && { suggestion }) })

/** Suggestions compare every pair of names, so a long list gets none. */
const suggest = (name: string, known: readonly string[]): string | undefined =>
  known.length > 200 ? undefined : nearestName(name, known)

function unknownName(path: Path, what: string, known: readonly string[]): ParamViolation {
  const name = String(path.at(-1))
  const nearest = suggest(name, known)
  const hint =
    nearest === undefined ? `expected ${known.slice(0, 12).join(', ') || 'none'}` : `did you mean ${nearest}?`
  return violation('unknown', path, `there is no ${what} ${show(name)}; ${hint}`, nearest)
}

function* checkKeywords(
  schema: JsonObject,
  keywords: ReadonlyMap<string, Keyword>,
  path: Path,
): Generator<ParamViolation> {
  for (const [key, value] of Object.entries(schema)) {
    const [expected, fits] = keywords.get(key) ?? []
    if (fits === undefined) yield unknownName([...path, key], 'schema keyword', [...keywords.keys()])
    else if (!fits(value)) yield violation('type', [...path, key], `must be ${expected}; got ${show(value)}`)
  }
}

function* checkValueSchema(
  schema: JsonValue,
  path: Path,
  keywords = valueKeywords,
): Generator<ParamViolation> {
  if (!isMapping(schema)) {
    yield violation('type', path, `must be a mapping such as {type: string}; got ${show(schema)}`)
    return
  }
  yield* checkKeywords(schema, keywords, path)
  if (isMapping(schema['items'])) yield* checkValueSchema(schema['items'], [...path, 'items'])
  // `country: str = None` is common in Python, so null is accepted as any default.
  const usual = schema['default'] ?? null
  if (usual !== null) yield* checkValue(usual, schema, [...path, 'default'])
}

const propertiesOf = (schema: JsonValue | undefined): JsonObject =>
  isMapping(schema) && isMapping(schema['properties']) ? schema['properties'] : {}

/** Checks the schema itself. */
export function* checkStepSchema(schema: JsonObject): Generator<ParamViolation> {
  yield* checkKeywords(schema, rootKeywords, ['schema'])
  for (const [name, property] of Object.entries(propertiesOf(schema)))
    yield* checkValueSchema(property, ['schema', 'properties', name], propertyKeywords)
}

const choiceSets = new WeakMap<readonly JsonValue[], ReadonlySet<string>>()

/** Keeps a set per enum, so that a long list of items against a long enum takes linear time. */
function isAmong(value: JsonValue, choices: readonly JsonValue[]): boolean {
  const known = choiceSets.get(choices) ?? new Set(choices.map((choice) => JSON.stringify(choice)))
  choiceSets.set(choices, known)
  return known.has(JSON.stringify(value))
}

function* checkValue(value: JsonValue, schema: JsonObject, path: Path): Generator<ParamViolation> {
  const { minimum, maximum, items } = schema
  const [types, choices] = [typesIn(schema['type']), listOrNull(schema['enum'])]
  // The worker has the form, and checks again whether these digits are text or a number.
  const actual = hasLongDigits(value) && !types.includes('string') ? 'integer' : typeNameOf(value)
  if (types.length > 0 && !types.includes(actual) && !(actual === 'integer' && types.includes('number')))
    yield violation(
      'type',
      path,
      `must be ${types.filter(isText).join(' or ')}, got ${actual} ${show(value)}`,
    )
  else if (choices !== null && !isAmong(value, choices)) {
    const message = `must be one of ${choices.slice(0, 20).map(show).join(', ')}; got ${show(value)}`
    yield violation(
      'value',
      path,
      message,
      isText(value) ? suggest(value, choices.filter(isText)) : undefined,
    )
  } else if (typeof value === 'number' && typeof minimum === 'number' && value < minimum)
    yield violation('value', path, `must be at least ${minimum}; got ${value}`)
  else if (typeof value === 'number' && typeof maximum === 'number' && value > maximum)
    yield violation('value', path, `must be at most ${maximum}; got ${value}`)
  else if (isMapping(items))
    for (const [index, item] of listOrNull(value)?.entries() ?? [])
      yield* checkValue(item, items, [...path, index])
}

/** Checks a step's `params`. If the schema lists properties, other names are refused unless it allows them. */
export function* checkStepValues(values: JsonObject, schema: JsonObject): Generator<ParamViolation> {
  const properties = propertiesOf(schema)
  const isClosed = (schema['additionalProperties'] ?? schema['properties'] === undefined) === false
  for (const [name, value] of Object.entries(values)) {
    const property = Object.hasOwn(properties, name) ? properties[name] : undefined
    if (!isMapping(property)) {
      if (isClosed) yield unknownName(['params', name], 'parameter', Object.keys(properties))
    } else if (value !== null || property['default'] !== null)
      yield* checkValue(value, property, ['params', name])
  }
  for (const name of listOrNull(schema['required'])?.filter(isText) ?? [])
    if (!Object.hasOwn(values, name))
      yield violation('missing', ['params', name], `parameter ${name} is required; set it under params`)
}

/** The parameters of a step, with the defaults of its schema filled into its `params`. */
export function withSchemaDefaults(step: JsonObject): JsonObject {
  const defaults = Object.entries(propertiesOf(step['schema'])).flatMap(
    ([name, property]): [string, JsonValue][] =>
      isMapping(property) && property['default'] !== undefined ? [[name, property['default']]] : [],
  )
  const given = step['params'] ?? {}
  if (defaults.length === 0 || !isMapping(given)) return step
  return { ...step, params: { ...Object.fromEntries(defaults), ...given } }
}
