/** A training request against what is installed and what the data set has. Pure; finds all problems at once. */
import { findIndexColumns, type ProblemView, type TrainBody } from '@celeriac/contracts'
import type { DatasetColumn, JsonObject } from '@celeriac/core'
import {
  comparisonAlgorithm,
  isNumeric,
  suggestAlgorithm,
  type AlgorithmCatalog,
  type AlgorithmManifest,
} from '@celeriac/dag'
import { nearestName } from '@celeriac/dag/names'
import { checkComparison } from './check-comparison.ts'
import { checkHoldOutTypes, readHoldOut, type HoldOut } from './hold-out.ts'
import { namedTransforms, transformOf, withEncodedFeatures } from './named-transforms.ts'
import {
  isSupervisedTrainer,
  namesIn,
  textOf,
  type Learnt,
  type Training,
  type TrainingSplit,
  type TrainingTransform,
} from './training.ts'
import { checkColumns, columnsToRead } from './training-columns.ts'
import { checkParams, problemOf, type Report } from './training-problems.ts'

export type CheckedTraining =
  | { readonly training: Training; readonly warnings: readonly ProblemView[] }
  | { readonly problems: readonly ProblemView[] }

/** @param columns of the data set, null when there is no such data set */
export function checkTraining(
  body: TrainBody,
  columns: readonly DatasetColumn[] | null,
  algorithms: AlgorithmCatalog,
): CheckedTraining {
  const problems: ProblemView[] = []
  const warnings: ProblemView[] = []
  const report: Report = (code, path, message, suggestion) =>
    void problems.push(problemOf('error', { code, path, message, suggestion: suggestion ?? null }))
  const warn: Report = (code, path, message) =>
    void warnings.push(problemOf('warning', { code, path, message, suggestion: null }))

  const trainer = findTrainer(body.algorithm, algorithms, report)
  if (columns === null)
    report(
      'dataset_missing',
      'dataset',
      `data set ${body.dataset} does not exist; upload it with celeriac datasets add FILE --id ${body.dataset}`,
    )
  const holdOut = readHoldOut(body, trainer, { report, warn })
  const { split } = holdOut
  const { target, features, params } = learnt(body, trainer, columns, holdOut, { report, warn })
  const transforms: TrainingTransform[] = []
  for (const given of namedTransforms(body))
    transforms.push(
      transformOf(given, { earlier: transforms, target, features, columns, params }, algorithms, report),
    )
  if (columns !== null) {
    checkColumns({ ...holdOut, body, target, features, params, transforms }, columns, trainer, report)
    checkHoldOutTypes(holdOut, columns, report)
  }
  if (trainer !== null) checkParams(trainer, params, (name) => pathOfParam(name, body), report)
  const isComparison = trainer?.algo_name === comparisonAlgorithm
  if (isComparison) checkComparison(params, algorithms, report)
  for (const [index, { algorithm, params: given }] of transforms.entries()) {
    const manifest = algorithms.get(algorithm)
    if (manifest === undefined)
      report('unknown_algorithm', `transforms.${index}`, `${algorithm} is not installed`)
    else checkParams(manifest, given, (name) => `transforms.${index}.params.${name}`, report)
  }
  const evaluation = evaluationOf(body, { trainer, target, split }, algorithms, report)
  if (evaluation !== null && split === null)
    warnings.push(
      problemOf('warning', {
        code: 'evaluated_on_training_rows',
        path: 'evaluate',
        message: 'no rows are held out: the model is evaluated on the rows it was trained on',
        suggestion: '"split": 0.2',
      }),
    )
  if (problems.length > 0 || trainer === null || columns === null) return { problems }
  const training: Training = {
    trainer,
    dataset: body.dataset,
    params,
    target,
    columns: features === null ? null : columnsToRead(body, { split, target, features, params, trainer }),
    transforms,
    withheld: [],
    split,
    dropsUnlabelled:
      trainer.executor !== 'local' && columns.some(({ name, nulls }) => name === target && nulls !== 0),
    evaluation,
    deploy: body.deploy,
    name: body.name ?? body.deploy?.name ?? trainer.algo_name.replace(/^algo_(local_)?/, ''),
  }
  return { training: withEncodedFeatures(training, columns), warnings }
}

function findTrainer(name: string, algorithms: AlgorithmCatalog, report: Report): AlgorithmManifest | null {
  const manifest = algorithms.get(name)
  if (manifest?.category === 'train') return manifest
  const trainers = algorithms.all().filter(({ category, hidden }) => category === 'train' && !hidden)
  // Local trainers come first, because they need no cluster.
  const fullNames = trainers
    .toSorted((a, b) => Number(b.executor === 'local') - Number(a.executor === 'local'))
    .map(({ algo_name: trainer }) => trainer)
  const names = name.startsWith('algo_') ? fullNames : fullNames.map((full) => algorithms.plainName(full))
  // `forest` means `algo_local_model_forest`.
  const near =
    names[fullNames.indexOf(`algo_local_model_${name}`)] ??
    suggestAlgorithm(name, algorithms, trainers) ??
    nearestName(name, names)
  const hint = near === undefined ? `trainers are ${names.join(', ')}` : `did you mean ${near}?`
  if (manifest === undefined)
    report('unknown_algorithm', 'algorithm', `there is no algorithm ${JSON.stringify(name)}; ${hint}`, near)
  else
    report(
      'not_a_trainer',
      'algorithm',
      `${name} does not train: it is of the category ${manifest.category}; trainers are ${names.join(', ')}`,
    )
  return null
}

/** Target and features, which the trainer may have been given as parameters as well. */
function learnt(
  body: TrainBody,
  trainer: AlgorithmManifest | null,
  columns: readonly DatasetColumn[] | null,
  { split, group, time, params: given }: HoldOut,
  { report, warn }: { readonly report: Report; readonly warn: Report },
): Learnt {
  const isSupervised = trainer === null || isSupervisedTrainer(trainer)
  const target = body.target ?? textOf(given['y_col'])
  if (body.target !== undefined && given['y_col'] !== undefined && given['y_col'] !== body.target)
    report('contradiction', 'params.y_col', 'the target is given twice, with different values')
  if (body.features !== undefined && given['x_cols'] !== undefined)
    report('contradiction', 'params.x_cols', 'the features are given twice: remove one of them')
  if (isSupervised && target === null && trainer !== null)
    report(
      'missing_key',
      'target',
      `${trainer.algo_name} learns from labels: name the column to be predicted`,
    )
  if (!isSupervised && body.target !== undefined)
    report('unknown_parameter', 'target', `${trainer.algo_name} learns without labels: it takes no target`)
  const listed = given['x_cols']
  const named =
    body.features ?? (Array.isArray(listed) ? listed.filter((one) => typeof one === 'string') : null)
  if (target !== null && named !== null && named.includes(target))
    report('contradiction', 'features', `the target ${JSON.stringify(target)} is among the features`)
  if (target !== null && body.exclude?.includes(target) === true)
    report('contradiction', 'exclude', 'the target cannot be excluded, and is never a feature')
  if (target !== null && target === group)
    report('contradiction', 'group_col', 'the target cannot be the group column')
  if (group !== null && named?.includes(group) === true)
    warn('columns_left_out', 'features', `not used as features: ${group} (the group column)`)
  const indexes = named === null ? findIndexColumns(columns ?? []).filter((name) => name !== target) : []
  if (indexes.length > 0) {
    const leftOut = indexes.map((name) => `${name} (a row index written by pandas)`).join(', ')
    const advice = 'name the columns to learn from in features (--feature)'
    warn('columns_left_out', 'features', `not used as features: ${leftOut}; to choose otherwise, ${advice}`)
  }
  // A column that only tells the parts apart must not be learnt from.
  const { exclude = [] } = body
  const apart = namesIn([
    split !== null && 'column' in split ? split.column : null,
    group,
    time,
    ...indexes,
    ...exclude,
  ])
  const others = new Set([...apart, target, given['weight_col']])
  const features =
    named !== null || apart.length === 0 || columns === null
      ? (named?.filter((name) => name !== group && !exclude.includes(name)) ?? null)
      : columns
          .filter((column) => !others.has(column.name) && (isSupervised || isNumeric(column)))
          .map(({ name }) => name)
  if (features?.length === 0) report('no_features', 'features', 'no column is left to learn from')
  return {
    target: isSupervised ? target : null,
    features,
    params: {
      ...given,
      ...(features === null ? {} : { x_cols: [...features] }),
      ...(isSupervised && target !== null ? { y_col: target } : {}),
    },
  }
}

function pathOfParam(name: string, body: TrainBody): string {
  if (name === 'y_col' && body.target !== undefined) return 'target'
  if (name === 'x_cols' && body.features !== undefined) return 'features'
  return `params.${name}`
}

interface Evaluated {
  readonly trainer: AlgorithmManifest | null
  readonly target: string | null
  readonly split: TrainingSplit | null
}

function evaluationOf(
  { evaluate }: TrainBody,
  { trainer, target, split }: Evaluated,
  algorithms: AlgorithmCatalog,
  report: Report,
): Training['evaluation'] {
  if (evaluate === false || (evaluate === undefined && split === null) || trainer === null) return null
  if (trainer.algo_name === 'algo_local_isolation_forest') {
    if (evaluate !== undefined)
      report(
        'invalid_value',
        'evaluate',
        'anomaly detection has no labels or clusters to evaluate against; omit evaluate',
      )
    return null
  }
  // What measures models with a target sees from the scored rows whether they are classes or numbers.
  const evaluator = isSupervisedTrainer(trainer) ? 'algo_local_model_eval' : 'algo_local_cluster_eval'
  const manifest = algorithms.get(evaluator)
  if (manifest === undefined) {
    report('unknown_algorithm', 'evaluate', `${evaluator}, which measures such models, is not installed`)
    return null
  }
  const given = typeof evaluate === 'object' ? (evaluate.params as JsonObject) : {}
  const params = { ...(target === null ? {} : { y_col: target }), ...given }
  checkParams(manifest, params, (name) => `evaluate.params.${name}`, report)
  return { evaluator, params }
}
