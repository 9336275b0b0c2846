/** The choices that `celeriac train` makes for the user. */
import type { Client } from '@celeriac/client'
import type { DatasetView } from '@celeriac/contracts/http'
import { isMapping } from '@celeriac/core'

export interface TrainingRequest {
  readonly algorithm: string | readonly string[] | undefined
  readonly target: string | undefined
  readonly params: Readonly<Record<string, unknown>>
  readonly [field: string]: unknown
}

interface TrainingChoice {
  readonly algorithm: string
  readonly params: Readonly<Record<string, unknown>>
  /** The labels whose shares the held-out rows should keep. */
  readonly stratify: string | undefined
  readonly isRegression?: boolean
}

/** Trainers take up to this many different whole numbers for classes. */
const mostClasses = 20

const heldOutShare = 0.2
const tinyRows = 200

/** Fills in the algorithm, the preparation and the split, unless the request has them. */
export async function completeTraining(
  client: Client,
  request: TrainingRequest & { readonly dataset: number },
  report: (line: string) => unknown,
): Promise<TrainingRequest> {
  const { target, split, evaluate, transforms, group_col: group, time_col: time } = request
  const dataset = await client.getDataset(request.dataset)
  const { algorithm, params, stratify, isRegression } = await chooseTraining(client, dataset, request)
  const holdsOut = split === undefined && evaluate !== false && target !== undefined
  report(
    `training ${[request.algorithm ?? algorithm].flat().join(', ')} on ${dataset.name} (${dataset.rows ?? '?'} rows)${holdsOut ? '; a fifth of the rows is held out for the metrics' : ''}`,
  )
  if (holdsOut && (dataset.rows ?? Infinity) < tinyRows)
    report('warning: with so few rows, the metrics are only a rough guide')
  const trainer = request.algorithm ?? algorithm
  const known = isRegression ? await listParams(client, trainer) : []
  return {
    ...request,
    algorithm: trainer,
    params: {
      ...(request.algorithm === undefined && params),
      ...(isRegression && known.includes('task') && { task: 'regression' }),
      ...request.params,
    },
    ...(holdsOut && { split: { test: heldOutShare, ...((group ?? time) === undefined && { stratify }) } }),
    transforms: transforms ?? 'auto',
  }
}

/** A custom trainer would refuse a parameter that it does not know. A list chooses for itself. */
async function listParams(client: Client, trainer: string | readonly string[]): Promise<string[]> {
  const { items } = await client.listAlgorithms({})
  const known = items.find((each) => each.plain_name === trainer || each.algo_name === trainer)?.params[
    'properties'
  ]
  return isMapping(known) ? Object.keys(known) : []
}

async function chooseTraining(
  client: Client,
  { id, rows }: DatasetView,
  { target, algorithm: named }: TrainingRequest,
): Promise<TrainingChoice> {
  // Workers read some files that have no preview, and the training request reports an unknown target.
  const preview = await client.previewDataset(id, { rows: 0 }).catch(() => null)
  const label = preview?.columns.find(({ name }) => name === target)
  const { algorithm, params } = chooseAlgorithm(rows ?? Infinity)
  if (preview === null || label === undefined) return { algorithm, params, stratify: undefined }
  const isRepeated = label.distinct <= Math.max(2, (preview.sampled_rows - label.nulls) / 2)
  // A named trainer has always taken a few dozen whole numbers for classes.
  const isContinuous =
    label.distinct > (named === undefined ? mostClasses : 5 * mostClasses) ||
    label.top.some(({ value }) => Math.abs(Number(value) % 1) > 0)
  // Some trainers would take the 15 prices of a tiny table, or the 300 of a large one, for classes.
  if ((label.type === 'integer' || label.type === 'number') && (!isRepeated || isContinuous))
    return { algorithm, params, stratify: undefined, isRegression: true }
  // A class of fewer than three rows has none held out.
  const hasClasses = label.distinct <= mostClasses && label.nulls === 0 && (label.top[0]?.count ?? 0) >= 3
  return { algorithm, params, stratify: hasClasses ? target : undefined }
}

/** Boosting scores rows with missing cells, but ignores categories of under ten rows. Its deep trees overfit small tables. */
function chooseAlgorithm(rows: number): Omit<TrainingChoice, 'stratify'> {
  if (rows < tinyRows) return { algorithm: 'random_forest', params: { random_state: 0 } }
  const small = {
    n_estimators: 50,
    learning_rate: 0.15,
    max_depth: 3,
    min_samples_leaf: 10,
    l2_regularization: 1,
  }
  return { algorithm: 'hist_gbdt', params: rows < 2_000 ? small : {} }
}
