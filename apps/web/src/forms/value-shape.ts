/** Chooses the control for a JSON Schema. Nothing here knows an algorithm, so custom ones get the same forms. */
import { ExactNumber, isLongInteger, type JsonObject, type JsonValue } from '@celeriac/core'
import { isEqual, isList, isObject, isScalar, listIn, objectIn, textIn } from '../document/json.ts'
import { anyTypes, isReference, longIntegerType } from './read-typed.ts'

export type Shape =
  | 'choice'
  | 'switch'
  /** A text or a number on one line. */
  | 'scalar'
  | 'code'
  /** Several of a fixed set. */
  | 'choices'
  /** Texts or numbers on one line, with commas between them. */
  | 'scalars'
  /** A row for each item. */
  | 'list'
  /** A row for each key. */
  | 'map'
  /** A field for each property. */
  | 'record'
  /** One of several shapes. */
  | 'either'
  /** The schema allows anything. */
  | 'any'

function typeOf(value: JsonValue): string {
  if (value instanceof ExactNumber) return isLongInteger(value) ? longIntegerType : 'number'
  return value === null ? 'null' : isList(value) ? 'array' : typeof value
}

const isStructured = (type: string): boolean => type === 'array' || type === 'object'
const writtenAlternatives = (schema: JsonObject): readonly JsonObject[] =>
  listIn(schema['anyOf'] ?? schema['oneOf']).map(objectIn)

export const enumOf = (schema: JsonObject): readonly JsonValue[] =>
  schema['const'] === undefined ? listIn(schema['enum']) : [schema['const']]

export function typesIn(schema: JsonObject): readonly string[] {
  const declared = [schema['type'] ?? []].flat().filter((type) => typeof type === 'string')
  if (declared.length > 0) return declared
  const implied = [...enumOf(schema).map(typeOf), ...writtenAlternatives(schema).flatMap(typesIn)]
  return implied.length > 0 ? [...new Set(implied)] : anyTypes
}

const typesWithoutNull = (schema: JsonObject): readonly string[] =>
  typesIn(schema).filter((type) => type !== 'null')

/** The forms that an `either` can take. A list of types counts as one form for the scalars and one for each other type. */
export function alternativesOf(schema: JsonObject): readonly JsonObject[] {
  const written = writtenAlternatives(schema).filter((each) => typesWithoutNull(each).length > 0)
  if (written.length > 0) return written
  const types = typesWithoutNull(schema)
  const groups = [
    types.filter((type) => !isStructured(type)),
    ...types.filter(isStructured).map((type) => [type]),
  ]
  return groups.filter((type) => type.length > 0).map((type) => ({ ...schema, type }))
}

export function shapeOf(schema: JsonObject): Shape {
  if (enumOf(schema).length > 0) return 'choice'
  const types = typesWithoutNull(schema)
  const [only] = types.length === 1 ? types : []
  if (!types.some(isStructured)) {
    if (only === 'string' && schema['contentMediaType'] !== undefined) return 'code'
    return only === 'boolean' ? 'switch' : 'scalar'
  }
  if (writtenAlternatives(schema).some((each) => each['type'] !== undefined)) return 'either'
  if (only === undefined)
    return ['string', 'array', 'object'].every((type) => types.includes(type)) ? 'any' : 'either'
  if (only === 'object') return Object.keys(objectIn(schema['properties'])).length > 0 ? 'record' : 'map'
  const item = shapeOf(objectIn(schema['items']))
  if (item === 'choice') return 'choices'
  return item === 'scalar' && schema['x-rows'] !== true ? 'scalars' : 'list'
}

/** Whether the schema's control can show this value without losing a part of it. Rows answer for their own cells. */
export function canShow(schema: JsonObject, value: JsonValue | undefined): boolean {
  if (value === undefined || value === null) return true
  switch (shapeOf(schema)) {
    case 'choice':
      return isScalar(value) && !isReference(value)
    case 'switch':
      return typeof value === 'boolean'
    case 'scalar':
      return isScalar(value)
    case 'code':
      return typeof value === 'string'
    case 'choices':
      return isList(value) && value.every((item) => enumOf(objectIn(schema['items'])).includes(item))
    case 'scalars': {
      const types = typesIn(objectIn(schema['items'])).map((type) => (type === 'integer' ? 'number' : type))
      return isList(value) && value.every((item) => types.includes(typeOf(item)) || isReference(item))
    }
    case 'list':
      return isList(value)
    case 'map':
    case 'record':
      return isObject(value)
    case 'either':
      return alternativesOf(schema).some((each) => canShow(each, value))
    case 'any':
      return true
  }
}

/** The value of an empty control in a row. It keeps the row, and the comment beside it, in the document. */
export function blankOf(schema: JsonObject): JsonValue {
  const shape = shapeOf(schema)
  if (shape === 'choices' || shape === 'scalars' || shape === 'list') return []
  if (shape === 'either') return blankOf(alternativesOf(schema)[0] ?? {})
  if (shape === 'switch') return false
  if (shape !== 'record') return shape === 'map' ? {} : ''
  const required = listIn(schema['required'])
  const fields = Object.entries(objectIn(schema['properties'])).filter(([name]) => required.includes(name))
  return Object.fromEntries(fields.map(([name, field]) => [name, blankOf(objectIn(field))]))
}

/** The fields of a record, narrowed by each `if … then` of its schema whose choices the value has made. */
export function fieldsOf(schema: JsonObject, value: JsonObject): readonly (readonly [string, JsonObject])[] {
  const conditions = (rule: JsonObject) => Object.entries(objectIn(objectIn(rule['if'])['properties']))
  const rules = [schema, ...listIn(schema['allOf']).map(objectIn)].filter(
    (rule) =>
      conditions(rule).length > 0 &&
      conditions(rule).every(([name, test]) =>
        enumOf(objectIn(test)).some((each) => isEqual(each, value[name])),
      ),
  )
  return Object.entries(objectIn(schema['properties'])).map(([name, field]) => [
    name,
    rules.reduce(
      (known, rule) => ({ ...known, ...objectIn(objectIn(objectIn(rule['then'])['properties'])[name]) }),
      objectIn(field),
    ),
  ])
}

export const takesNoValue = (schema: JsonObject): boolean => typesWithoutNull(schema).length === 0

export const titleIn = (schema: JsonObject, language: string): string | null =>
  (language === 'zh' ? textIn(schema['x-cn-title']) : null) ?? textIn(schema['title'])

/** Names the meaning of an empty field. Manifests state it in the description, as in "Null: all text columns". */
export function classifyDefault(schema: JsonObject): 'unset' | 'automatic' | 'all' | 'suitable' {
  const [, meaning] = /\b[Nn]ull\b:? (.+)/.exec(textIn(schema['description']) ?? '') ?? []
  if (meaning === undefined || /^(no|none|nothing|never)\b/.test(meaning)) return 'unset'
  if (schema['x-columns'] !== true || shapeOf(schema) !== 'scalars')
    return /^(all|every|only|train all)\b/.test(meaning) ? 'unset' : 'automatic'
  if (/^all( columns)?(\.| \()/.test(meaning)) return 'all'
  return /\b(all|every)\b/.test(meaning) ? 'suitable' : 'automatic'
}
