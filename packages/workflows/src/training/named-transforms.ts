/** The steps that a request names itself. */
import type { TrainBody, TrainTransform } from '@celeriac/contracts'
import type { DatasetColumn, JsonObject } from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import { labelsOf, namesIn, type Learnt, type Training, type TrainingTransform } from './training.ts'
import type { Report } from './training-problems.ts'

type NamedTransform = Extract<TrainBody['transforms'], unknown[]>[number]

export const namedTransforms = ({ transforms }: TrainBody): readonly NamedTransform[] =>
  Array.isArray(transforms) ? transforms : []

/** The types of the features that an encoding takes unless it is told its columns. */
const encoded: Partial<Record<TrainTransform, readonly DatasetColumn['type'][]>> = {
  label_encode: ['string'],
  one_hot: ['string'],
  tfidf: ['string'],
  date_parts: ['date', 'datetime'],
}

/** These replace a column by several others. */
const widening: ReadonlySet<TrainTransform> = new Set(['one_hot', 'tfidf', 'date_parts'])

/** A step with defaults that leave alone what is no feature. */
export function transformOf(
  given: NamedTransform,
  about: Learnt & {
    readonly earlier: readonly TrainingTransform[]
    readonly columns: readonly DatasetColumn[] | null
  },
  algorithms: AlgorithmCatalog,
  report: Report,
): TrainingTransform {
  const { type, params } = typeof given === 'string' ? { type: given, params: {} } : given
  const algorithm = `algo_local_${type}`
  const { target, features, columns, earlier } = about
  const known = algorithms.get(algorithm)?.params.properties ?? {}
  const own: JsonObject = {
    ...(Object.hasOwn(known, 'y_col') && { y_col: target }),
    ...(params as JsonObject),
  }
  const step = (all: JsonObject): TrainingTransform => ({ type, algorithm, params: all })
  const kept = labelsOf(about)
  const types = encoded[type]
  if (types === undefined) {
    const isOpen = own['columns'] === undefined && own['exclude'] === undefined
    return step(
      isOpen && kept.length > 0 && Object.hasOwn(known, 'exclude') ? { ...own, exclude: kept } : own,
    )
  }
  if (own['columns'] !== undefined || own['template'] !== undefined || columns === null) return step(own)
  const passedOver = new Set([...kept, ...replacedBy(earlier)])
  const names = columns
    .filter((column) => types.includes(column.type) && !passedOver.has(column.name))
    .map(({ name }) => name)
    .filter((name) => features === null || features.includes(name))
  if (names.length > 0) return step({ ...own, columns: names })
  report(
    'nothing_to_encode',
    `transforms.${earlier.length}`,
    `no feature is ${type === 'date_parts' ? 'a date' : 'text'}; leave the step out, or name its columns in params.columns`,
  )
  return step(own)
}

const replacedBy = (transforms: readonly TrainingTransform[]): string[] =>
  transforms.flatMap(({ type, params }) => (widening.has(type) ? namesIn(params['columns']) : []))

/**
 * The columns that an encoding makes are known only once it is fitted, so the trainer cannot be told its features by name.
 * It takes all columns then, and the others are withheld from it.
 */
export function withEncodedFeatures(training: Training, columns: readonly DatasetColumn[]): Training {
  const { x_cols: features, ...params } = training.params
  const replaced = replacedBy(training.transforms)
  if (replaced.length === 0 || !Array.isArray(features)) return training
  const used = new Set([...namesIn(features), ...labelsOf(training), ...replaced])
  const read = training.columns ?? columns.map(({ name }) => name)
  return { ...training, params, withheld: read.filter((name) => !used.has(name)) }
}
