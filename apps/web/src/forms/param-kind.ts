import type { JsonObject, JsonValue } from '@celeriac/core'
import type { AlgorithmManifest, ParamSpec } from '@celeriac/dag'

/** The kinds of fields that parameters are entered in. */
export type ParamKind =
  | 'dataset'
  | 'column'
  | 'columns'
  | 'choice'
  | 'choices'
  | 'switch'
  | 'number'
  | 'text'
  | 'texts'
  /** The arguments of a program, each in a field of its own. */
  | 'arguments'
  /** Text of several lines, such as SQL or Python. */
  | 'code'
  /** One of several scalar types, as YAML would read it. */
  | 'scalar'
  /** Anything else, as JSON. */
  | 'data'

export const typesOf = ({ type }: ParamSpec): readonly string[] => (typeof type === 'string' ? [type] : type)

const listIn = (value: JsonValue | undefined): readonly JsonValue[] | null =>
  Array.isArray(value) ? value : null
const objectIn = (value: JsonValue | undefined): JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as JsonObject) : {}

export const itemTypesOf = (spec: ParamSpec): readonly string[] =>
  [objectIn(spec['items'])['type'] ?? []].flat().map(showValue)

export function kindOf(spec: ParamSpec): ParamKind {
  const types = typesOf(spec).filter((type) => type !== 'null')
  const [only] = types.length === 1 ? types : []
  const hasColumns = spec['x-columns'] === true
  if (spec['format'] === 'dataset-id') return 'dataset'
  if (spec['x-arguments'] === true) return 'arguments'
  if (spec['enum'] !== undefined) return 'choice'
  if (types.includes('object')) return 'data'
  if (only === 'array') {
    const items = objectIn(spec['items'])
    if (hasColumns) return 'columns'
    if (items['type'] === 'object') return 'data'
    return items['enum'] === undefined ? 'texts' : 'choices'
  }
  if (types.includes('array')) return 'data'
  if (hasColumns && only === 'string') return 'column'
  if (only === 'string' && spec['contentMediaType'] !== undefined) return 'code'
  if (only === 'boolean') return 'switch'
  if (only === 'integer' || only === 'number') return 'number'
  return only === 'string' ? 'text' : 'scalar'
}

/** A reference to a value of the run may stand for a value of any type. */
export const isReference = (value: JsonValue | undefined): boolean =>
  typeof value === 'string' && value.includes('${{')

export const choicesOf = (spec: ParamSpec): readonly JsonValue[] =>
  listIn(spec['enum']) ?? listIn(objectIn(spec['items'])['enum']) ?? []

export const isRequired = ({ params }: AlgorithmManifest, name: string): boolean =>
  listIn(params['required'])?.includes(name) === true

export const sameValue = (a: JsonValue | undefined, b: JsonValue | undefined): boolean =>
  a === b || (a !== undefined && b !== undefined && JSON.stringify(a) === JSON.stringify(b))

/** What a person types, as YAML reads a plain scalar: `0.8` is a number, `true` a boolean, the rest text. */
export function readScalar(text: string, types: readonly string[]): JsonValue {
  const trimmed = text.trim()
  if (types.includes('null') && (trimmed === 'null' || trimmed === '~')) return null
  if (types.includes('boolean') && (trimmed === 'true' || trimmed === 'false')) return trimmed === 'true'
  const isNumeric = types.includes('number') || types.includes('integer')
  if (isNumeric && trimmed !== '' && Number.isFinite(Number(trimmed))) return Number(trimmed)
  return text
}

export const showValue = (value: unknown): string =>
  value === undefined ? '' : typeof value === 'string' ? value : JSON.stringify(value)

export interface ParamGroups {
  readonly first: readonly string[]
  readonly rest: readonly string[]
}

/** Enough to see at once; a form that is little longer is not folded. */
const shownFirst = 4
const notWorthFolding = 3

/** Required ones, then those that differ from their default, then the first of the manifest, which begins with what matters. */
export function groupParams(manifest: AlgorithmManifest, given: JsonObject): ParamGroups {
  const names = Object.entries(manifest.params.properties)
    .filter(([, spec]) => spec['x-ui'] !== true)
    .map(([name]) => name)
  const required = names.filter((name) => isRequired(manifest, name))
  const differs = (name: string): boolean =>
    given[name] !== undefined && !sameValue(given[name], manifest.params.properties[name]?.['default'])
  const changed = names.filter((name) => !required.includes(name) && differs(name))
  const early = names
    .slice(0, shownFirst)
    .filter((name) => !required.includes(name) && !changed.includes(name))
  const first = [...required, ...changed, ...early]
  const rest = names.filter((name) => !first.includes(name))
  return rest.length <= notWorthFolding ? { first: [...first, ...rest], rest: [] } : { first, rest }
}
