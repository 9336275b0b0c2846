/** Turns a saved training into a weekly DAG that deploys a model only if it is no worse than the serving version. */
import { decodeExact } from '@celeriac/core'
import { defaultDagLimits, dumpCompactDagDocument, exactOf, ProblemList, readYaml } from '@celeriac/dag'
import type { DagDocument } from '@celeriac/dag'
import { dirname, isAbsolute, join, relative } from 'node:path'
import { z } from 'zod'
import { usageFault } from '../../cli-fault.ts'
import { asFileName } from '../../client/download-file.ts'
import { readInput } from '../read-input.ts'

const operator = <Shape extends z.ZodRawShape>(params: Shape) =>
  z.looseObject({ params: z.looseObject(params) })

const savedSchema = z.looseObject({
  dag: z.looseObject({
    operator_rels: z.record(z.string(), z.array(z.unknown())),
    operator_details: z.looseObject({
      read: operator({ path: z.string() }),
      split: operator({}),
      train: operator({}),
      evaluate: operator({ target: z.string() }),
      deploy: operator({ name: z.string() }),
    }),
  }),
})

/** Parsing would reorder the operators. */
const isSaved = (value: unknown): value is z.output<typeof savedSchema> =>
  savedSchema.safeParse(value).success

const heading = `# Trains every Monday on the file as it is then. The new model serves only if it is no worse than the serving
# version, on rows that neither was trained on. If the serving version is far worse than guessing there, the labels
# have probably been swapped or have another unit, and it stays.
`

const conditions = {
  auc: 'evaluate.auc >= champion_evaluate.auc AND champion_evaluate.auc > 0.3',
  accuracy:
    'evaluate.accuracy >= champion_evaluate.accuracy AND champion_evaluate.accuracy > evaluate.baseline_accuracy / 3',
  rmse: 'evaluate.rmse <= champion_evaluate.rmse AND champion_evaluate.rmse < 5 * evaluate.baseline_rmse',
}

export async function createPromoteDocument(
  from: string,
  folder: string,
): Promise<{ file: string; text: string }> {
  const text = await readInput(from)
  const root = readYaml(text, defaultDagLimits, new ProblemList(text, defaultDagLimits.problems))
  const saved: unknown = root && decodeExact(exactOf(root))
  if (!isSaved(saved))
    throw usageFault(
      `${from} is no saved training with a file, held-out rows and a model; write one with: celeriac train FILE --target COLUMN --deploy NAME --save NEW.yaml`,
    )
  const { dag, ...top } = saved
  const { operator_rels: rels, operator_details: details } = dag
  const { read, split, train, evaluate, deploy } = details
  const { name } = deploy.params
  const { test, time, column, group = column } = split.params
  const isNumber = train.params['task'] === 'regression' || train['algo_name'] === 'linear_regression'
  const metric = isNumber ? 'rmse' : train.params['positive'] === undefined ? 'accuracy' : 'auc'
  const { path } = read.params
  read.params.path = isAbsolute(path) ? path : relative(folder, join(dirname(from), path))
  const document = {
    ...top,
    name: `retrain-${name}`,
    schedule: top['schedule'] ?? '0 6 * * 1',
    max_active_runs: 1,
    dag: {
      ...dag,
      operator_rels: {
        ...rels,
        split: [...(rels['split'] ?? []), { target: 'champion_predict', source_index: 1 }],
        champion: [{ target: 'split', source_index: 0, target_index: 1 }, 'champion_predict'],
        champion_predict: ['champion_evaluate'],
      },
      operator_details: {
        ...details,
        split: {
          algo_name: 'split_unseen',
          params: JSON.parse(JSON.stringify({ test, time, group })) as object,
        },
        deploy: { ...deploy, params: { ...deploy.params, alias: 'champion' }, when: conditions[metric] },
        champion: { algo_name: 'load_model', params: { model: name } },
        champion_predict: { algo_name: 'predict' },
        champion_evaluate: evaluate,
      },
    },
  }
  const file = join(folder, `retrain-${asFileName(name)}.yaml`)
  return { file, text: heading + dumpCompactDagDocument(document as unknown as DagDocument) }
}
