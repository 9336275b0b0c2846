import { stringifyDecoded, type JsonObject, type JsonValue } from '@celeriac/core'
import type { AlgorithmManifest, ParamSpec } from '@celeriac/dag'
import { isEqual, listIn } from '../document/json.ts'
import { readTyped, Unreadable } from './read-typed.ts'
import { shapeOf, type Shape } from './value-shape.ts'

/** The shape of a parameter's schema, or one of the controls that need to know the installation. `any` is a JSON box. */
export type ParamKind = Shape | 'dataset' | 'model' | 'columns' | 'trainer' | 'trainerParams'

export function kindOf(spec: ParamSpec): ParamKind {
  const shape = shapeOf(spec)
  if (spec['format'] === 'dataset-id') return 'dataset'
  if (spec['x-model'] !== undefined) return 'model'
  if (spec['x-algorithm'] === true) return 'trainer'
  if (spec['x-params-of'] !== undefined) return 'trainerParams'
  if (spec['x-arguments'] === true) return 'list'
  // A JSON Schema is a document of its own, which rows would only obscure.
  if (spec['x-json'] === true) return 'any'
  return shape === 'scalars' && spec['x-columns'] === true ? 'columns' : shape
}

export const isRequired = ({ params }: AlgorithmManifest, name: string): boolean =>
  listIn(params['required']).includes(name)

/** Reads a number where one of the types allows it. Any other text stays text, for validation to judge. */
export function readScalar(text: string, types: readonly string[]): JsonValue {
  const value = readTyped(text, types)
  return value instanceof Unreadable ? text : value
}

export const showValue = (value: unknown): string =>
  value === undefined ? '' : typeof value === 'string' ? value : stringifyDecoded(value)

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
    .filter(([, spec]) => spec['x-ui'] !== true && spec['deprecated'] !== true)
    .map(([name]) => name)
  const required = names.filter((name) => isRequired(manifest, name))
  const differs = (name: string): boolean =>
    given[name] !== undefined && !isEqual(given[name], manifest.params.properties[name]?.['default'])
  const changed = names.filter((name) => !required.includes(name) && differs(name))
  const early = names
    .filter((name, at) => at < shownFirst || manifest.params.properties[name]?.['x-prominent'] === true)
    .filter((name) => !required.includes(name) && !changed.includes(name))
  const first = [...required, ...changed, ...early]
  const rest = names.filter((name) => !first.includes(name))
  const isLast = (name: string): number => Number(manifest.params.properties[name]?.['x-last'] === true)
  const isFolded = rest.length > notWorthFolding
  return {
    first: (isFolded ? first : [...first, ...rest]).toSorted((a, b) => isLast(a) - isLast(b)),
    rest: isFolded ? rest : [],
  }
}
