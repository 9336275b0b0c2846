/** Chooses the steps in front of a trainer by the kinds of its features. The steps are fitted later, on the training rows. */
import type { ProblemView, TrainBody, TrainTransform } from '@celeriac/contracts'
import type { DatasetColumn, DatasetRecord, JsonObject } from '@celeriac/core'
import type { CheckedTraining } from './check-training.ts'
import {
  type ColumnKind,
  type Feature,
  isNumeric,
  mostCategories,
  type Sample,
  withKinds,
} from './column-kinds.ts'
import { splitColumns } from './hold-out.ts'
import { needsOf } from './trainer-needs.ts'
import { labelsOf, namesIn, type Training, type TrainingTransform } from './training.ts'
import { listOf } from './training-columns.ts'
import { problemOf } from './training-problems.ts'

export interface Preparing {
  readonly body: TrainBody
  readonly training: Training
  readonly dataset: Pick<DatasetRecord, 'columns' | 'rows'>
}

const unfit: Partial<Record<ColumnKind, string>> = {
  id: 'most values differ, as ids do',
  free_text: 'free text',
  empty: 'no values',
}

/** The training with the steps that it needs. The sample is read only when there is something to choose. */
export async function choosePreparation(
  { body, training, dataset }: Preparing,
  readSample: () => Promise<Sample>,
): Promise<CheckedTraining> {
  if (Array.isArray(body.transforms)) return { training, warnings: [] }
  const candidates = candidatesOf(training, dataset.columns)
  const { takes, isPrepared } = needsOf(training)
  if (body.transforms === undefined) {
    if (isPrepared === 'if_asked') return { training, warnings: [] }
    if (
      isPrepared === 'if_needed' &&
      candidates.every((column) => isNumeric(column) && (column.nulls ?? 0) === 0)
    )
      return { training, warnings: takes === 'scaled' ? [notScaled] : [] }
  }
  const named = new Set([
    ...(body.features ?? []),
    ...namesIn(body.params['x_cols']),
    ...namesIn(body.params['categorical_cols']),
  ])
  const reasons = takes === 'bins' ? { ...unfit, many_categories: 'too many values for a bin each' } : unfit
  const isLeftOut = ({ name, kind }: Feature): boolean =>
    kind === 'empty' || (kind in reasons && !named.has(name))
  const all = withKinds(candidates, dataset.rows, await readSample())
  const features = all.filter((feature) => !isLeftOut(feature))
  const leftOut = all.filter(isLeftOut).map(({ name, kind }) => `${name} (${reasons[kind]})`)
  const advice = 'name the columns to learn from in features (--feature)'
  const about = { path: 'features', suggestion: null }
  if (features.length === 0) {
    const message = `no column is left to learn from${leftOut.length === 0 ? '' : `: ${listOf(leftOut)}`}; ${advice}`
    return { problems: [problemOf('error', { ...about, code: 'no_features', message })] }
  }
  const message = `not used as features: ${listOf(leftOut)}; to choose otherwise, ${advice}`
  return {
    training: prepared(withLeanSolver(training, dataset.rows), features, dataset.columns),
    warnings:
      leftOut.length === 0 ? [] : [problemOf('warning', { ...about, code: 'columns_left_out', message })],
  }
}

const notScaled: ProblemView = problemOf('warning', {
  code: 'not_scaled',
  path: 'transforms',
  message:
    'the features are numeric with no missing values, so they are used unchanged; "transforms": "auto" (--transform auto) scales them and leaves ids out',
  suggestion: null,
})

/** The default solver, liblinear, copies the whole matrix. On scaled features lbfgs converges too, in half the memory. */
function withLeanSolver(training: Training, rows: number | null): Training {
  const { trainer, params } = training
  const isOpen = ['solver', 'penalty', 'l1_ratio', 'dual', 'intercept_scaling'].every(
    (name) => params[name] === undefined,
  )
  if (trainer.algo_name !== 'algo_local_model_2c_l' || !isOpen || (rows ?? 0) < 1_000_000) return training
  return { ...training, params: { ...params, solver: 'lbfgs' } }
}

/** The columns that the trainer would take if nothing stood in front of it. */
function candidatesOf(training: Training, columns: readonly DatasetColumn[]): readonly DatasetColumn[] {
  const listed = new Set(namesIn(training.params['x_cols']))
  if (listed.size > 0) return columns.filter(({ name }) => listed.has(name))
  const labels = labelsOf(training)
  return columns.filter(
    (column) => !labels.includes(column.name) && (training.target !== null || isNumeric(column)),
  )
}

function prepared(
  training: Training,
  features: readonly Feature[],
  columns: readonly DatasetColumn[],
): Training {
  const { split, evaluation } = training
  const learnt = new Set([...features.map(({ name }) => name), ...labelsOf(training)])
  const parting = [...splitColumns(split), ...namesIn(training.params['time_col'])]
  const mentioned = new Set([...parting, ...Object.values(evaluation?.params ?? {}).flatMap(namesIn)])
  const read = columns.map(({ name }) => name).filter((name) => learnt.has(name) || mentioned.has(name))
  const withheld = read.filter((name) => !learnt.has(name))
  const { x_cols: _features, ...params } = training.params
  return {
    ...training,
    params,
    columns: read.length === columns.length ? null : read,
    withheld,
    transforms: stepsFor(training, features, [...labelsOf(training), ...withheld]),
  }
}

/** A step that would have nothing to do is left out, because each one writes the table again. */
function stepsFor(
  training: Training,
  features: readonly Feature[],
  untouched: readonly string[],
): TrainingTransform[] {
  const { takes } = needsOf(training)
  const namesOf = (isWanted: (feature: Feature) => boolean): string[] =>
    features.filter(isWanted).map(({ name }) => name)
  const dates = namesOf(({ kind }) => kind === 'date')
  const texts = namesOf(({ kind }) => kind === 'free_text')
  const categories = namesOf(({ type, kind }) => type === 'string' && kind !== 'free_text')
  const numbers = features.filter(({ type }) => type !== 'string')
  const takesNumbers = takes === 'scaled' || takes === 'numbers'
  const steps: TrainingTransform[] = []
  const add = (type: TrainTransform, params: JsonObject): void =>
    void steps.push({ type, algorithm: `algo_local_${type}`, params })

  if (dates.length > 0) {
    const hasTime = features.some(({ type }) => type === 'datetime')
    add('date_parts', {
      columns: dates,
      parts: ['year', 'month', 'day_of_week', ...(hasTime ? ['hour'] : [])],
    })
  }
  // A missing category is not filled: that it is missing often tells something, and it gets the row of zeros.
  if (takesNumbers && numbers.some(({ nulls }) => nulls !== 0))
    add('fill_missing', allBut([...untouched, ...categories, ...texts]))
  // Scaling comes before encoding, so that a rare category does not become a huge number.
  if (takes === 'scaled' && numbers.length > 0) add('standardize', allBut(untouched))
  if (takesNumbers && categories.length > 0)
    add('one_hot', { columns: categories, max_values: mostCategories, keep_frequent: true })
  if (texts.length > 0) add('tfidf', { columns: texts })
  if (takes === 'bins') {
    const { pre_value: positive } = training.params
    const others = untouched.filter((name) => name !== training.target)
    add('binning', {
      y_col: training.target,
      ...(positive !== undefined && { pre_value: positive }),
      ...allBut(others),
    })
  }
  return steps
}

const allBut = (names: readonly string[]): JsonObject => (names.length === 0 ? {} : { exclude: [...names] })
