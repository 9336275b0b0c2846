import type { JsonObject } from '@celeriac/core'
import { type AlgorithmCatalog, dumpCompactDagDocument } from '@celeriac/dag'
import { escapeReferences, type MadeDocument, plainDocument } from './plain-document.ts'
import { hasFinalFit, type Training, type TrainingSplit } from './training.ts'
import { documentOf, type Step } from './training-steps.ts'

/** Where a table comes from. */
interface Source {
  readonly from: string
  readonly fromPort: number
}

const at = (port: number, source: Source): Step['inputs'][number] => ({ port, ...source })

/**
 * The DAG of a training: read → [split] → [steps] → train → [predict → evaluate] → [deploy]. Rows are held out before the
 * steps are fitted, so that nothing of them gets into the model; `predict` applies the fitted steps to them.
 * The model is deployed when it was evaluated. After a split by time, the steps and the trainer run again on all rows,
 * and that model is deployed with the evaluation of the first.
 */
export function trainDocument(training: Training, algorithms: Pick<AlgorithmCatalog, 'get'>): MadeDocument {
  return documentOf(`train-${training.name}`, stepsOf(training), algorithms)
}

/** The same DAG as a text to keep and change. */
export function trainSource(training: Training, algorithms: AlgorithmCatalog): string {
  const plain = plainDocument(trainDocument(training, algorithms), algorithms, { hasCoordinates: false })
  return escapeReferences(dumpCompactDagDocument(plain))
}

function stepsOf({
  trainer,
  dataset,
  params,
  columns,
  transforms,
  withheld,
  split,
  target,
  dropsUnlabelled,
  evaluation,
  deploy,
}: Training): Step[] {
  const steps: Step[] = []
  const add = (id: string, algorithm: string, given: JsonObject, inputs: Step['inputs']): Source => {
    steps.push({ id, algorithm, params: given, inputs })
    return { from: id, fromPort: 0 }
  }
  const reading = { data_id: dataset, ...(columns === null ? {} : { columns: [...columns] }) }
  let table = add('read', 'algo_local_read_file', reading, [])
  if (dropsUnlabelled) {
    const conditions = [{ column: target, op: 'present' }]
    table = add('labelled', 'algo_local_filter', { conditions }, [at(0, table)])
  }
  const allRows = table
  let held: Source | null = null
  if (split !== null) {
    table = add('split', 'algo_local_split_data', splitParams(split), [at(0, table)])
    held = { from: 'split', fromPort: 1 }
  }
  const addFit = (prefix: string, rows: Source): { prepared: Source; model: Source } => {
    let prepared = rows
    for (const [index, { type, algorithm, params: given }] of transforms.entries()) {
      const isFirst = transforms.findIndex((other) => other.type === type) === index
      prepared = add(prefix + (isFirst ? type : `${type}_${index + 1}`), algorithm, given, [at(0, prepared)])
    }
    const features =
      withheld.length === 0
        ? prepared
        : add(`${prefix}features`, 'algo_local_select_columns', { exclude: [...withheld] }, [at(0, prepared)])
    return { prepared, model: add(`${prefix}train`, trainer.algo_name, params, [at(0, features)]) }
  }
  const { prepared, model } = addFit('', table)
  let report: Source | null = null
  // The evaluation measures the labels that the version will give.
  const decision = deploy?.threshold === undefined ? {} : { threshold: deploy.threshold }
  if (evaluation !== null) {
    const scored = add('predict', 'algo_local_model_predict', decision, [
      at(0, held ?? prepared),
      at(1, model),
    ])
    const inputs = [at(0, scored), ...(isClusterEvaluator(evaluation.evaluator) ? [at(1, model)] : [])]
    report = add('evaluate', evaluation.evaluator, evaluation.params, inputs)
  }
  if (deploy !== undefined) {
    const { name, alias, description } = deploy
    const given = {
      name,
      ...(alias === undefined ? {} : { alias }),
      ...(description === undefined ? {} : { description }),
      ...decision,
    }
    add('deploy', 'algo_local_model_deploy', given, [
      at(0, hasFinalFit({ split, deploy }) ? addFit('final_', allRows).model : model),
      ...(report === null ? [] : [at(1, report)]),
    ])
  }
  return steps
}

const isClusterEvaluator = (name: string): boolean => name === 'algo_local_cluster_eval'

/** The parameters of the splitting operator are those of the articles. */
function splitParams(split: TrainingSplit): JsonObject {
  if ('column' in split)
    return { split_type: 3, ext1: split.column, ext2: split.modulus, remainder: split.remainder }
  const { test, seed, stratify, group, time } = split
  return {
    // 1 - 0.2 is 0.8, and not 0.7999999999999999.
    ext1: Number((1 - test).toFixed(12)),
    ...(time === undefined ? { seed } : time === null ? { shuffle: false } : { time_col: time }),
    ...(group === undefined ? {} : { group_col: group }),
    ...(stratify === undefined ? {} : { stratify }),
  }
}
