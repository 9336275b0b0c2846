/** Describes the parameters of a trainer for the operators that run one: cross-validation and the parameter search. */
import type { JsonObject, JsonValue } from '@celeriac/core'
import {
  canonicalParamName,
  comparisonAlgorithm,
  type AlgorithmManifest,
  type ParamSpec,
} from '@celeriac/dag'
import { isList, listIn, numberIn, objectIn } from '../document/json.ts'
import { enumOf, shapeOf, typesIn } from './value-shape.ts'

/** The same rule as the worker's, in `validation/trainer.py`. */
export const isTrainer = ({ category, executor, outputs, algo_name: name }: AlgorithmManifest): boolean =>
  category === 'train' &&
  executor === 'local' &&
  outputs[0]?.type === 'Model' &&
  name !== comparisonAlgorithm &&
  name !== 'algo_local_param_search'

/** The outer operator has these parameters itself, and the worker refuses them in a trainer's. */
const columnParams = new Set(['x_cols', 'y_col', 'pre_value', 'rare_positive', 'weight_col'])

export const tunableParams = (trainer: AlgorithmManifest, isSearched: boolean): [string, ParamSpec][] =>
  Object.entries(trainer.params.properties).filter(
    ([name, spec]) => !columnParams.has(name) && spec['x-ui'] !== true && !(isSearched && name === 'task'),
  )

export function trainerParam(trainer: AlgorithmManifest | undefined, written: string): ParamSpec | undefined {
  if (trainer === undefined) return undefined
  const name = canonicalParamName(trainer, written)
  return Object.hasOwn(trainer.params.properties, name) ? trainer.params.properties[name] : undefined
}

/** A list of the parameter's values, or for a number also a range. `titles` name the two forms. */
export function searchedSchema(
  spec: JsonObject,
  titles: Readonly<Record<'values' | 'range', string>>,
  given?: JsonValue,
): JsonObject {
  const types = typesIn(spec).filter((type) => type !== 'array' && type !== 'object')
  const fixed = shapeOf(spec) === 'switch' ? [true, false] : enumOf(spec)
  const items: JsonObject = fixed.length > 0 ? { enum: fixed } : { type: types }
  const values = { type: 'array', title: titles.values, items }
  if (fixed.length > 0 || !(types.includes('number') || types.includes('integer'))) return values
  // As in the worker: some parameters are a share below 1, and a count from there on.
  const mayCount = listIn(spec['anyOf']).some((form) => objectIn(form)['type'] === 'integer')
  const isWhole = !types.includes('number') || (mayCount && (numberIn(objectIn(given)['min']) ?? 0) >= 1)
  const bound = { type: 'number' }
  const range = {
    type: 'object',
    title: titles.range,
    required: ['min', 'max'],
    properties: {
      min: bound,
      max: bound,
      log: { type: 'boolean' },
      integer: { type: 'boolean', default: isWhole },
    },
  }
  return { anyOf: [values, range] }
}

/** The bounds of a number, such as `> 0, ≤ 1`. */
export function showBounds(spec: JsonObject): string {
  const signs = { minimum: '≥', exclusiveMinimum: '>', maximum: '≤', exclusiveMaximum: '<' }
  return Object.entries(signs)
    .flatMap(([key, sign]) => (numberIn(spec[key]) === null ? [] : `${sign} ${numberIn(spec[key])}`))
    .join(', ')
}

export function isOutOfBounds(spec: JsonObject, given: JsonValue | undefined): boolean {
  const value = numberIn(given)
  return (
    value !== null &&
    (value < (numberIn(spec['minimum']) ?? -Infinity) ||
      value <= (numberIn(spec['exclusiveMinimum']) ?? -Infinity) ||
      value > (numberIn(spec['maximum']) ?? Infinity) ||
      value >= (numberIn(spec['exclusiveMaximum']) ?? Infinity))
  )
}

/** The size of the grid. Null if a range or a reference leaves it open. */
export const countCombinations = (space: JsonObject): number | null =>
  Object.values(space).every(isList)
    ? Object.values(space).reduce<number>((count, values) => count * (isList(values) ? values.length : 1), 1)
    : null
