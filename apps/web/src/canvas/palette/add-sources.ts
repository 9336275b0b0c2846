/** Reads from the graph which rows train a model, which are held out, and what usually comes next. */
import type { AlgorithmManifest, PortType } from '@celeriac/dag'
import { shortName } from '../../api/algorithm-names.ts'
import { manifestOf, type DagDocument, type Manifests } from '../../document/document.ts'
import { reachedFrom } from '../../document/ports.ts'

export interface Graph {
  readonly document: DagDocument
  readonly manifests: Manifests
}

export interface Output {
  readonly operator: string
  readonly index: number
}

export const manifestIn = ({ document, manifests }: Graph, id: string): AlgorithmManifest | undefined =>
  manifestOf(manifests, document.operators.get(id))

export const algorithmIn = (graph: Graph, id: string): string =>
  shortName(manifestIn(graph, id)?.algo_name ?? '')

/** Whether the algorithm applies a model to rows, as Predict does. */
export const appliesModel = (manifest: AlgorithmManifest | undefined): boolean =>
  (['Table', 'Model'] as const).every((wanted) =>
    manifest?.inputs.some(({ type, required }) => required && type[0] === wanted),
  )

export const listOutputs = (graph: Graph, ids: Iterable<string>, wanted: PortType): readonly Output[] =>
  [...ids].flatMap((operator) =>
    (manifestIn(graph, operator)?.outputs ?? [])
      .filter(({ type }) => type === wanted)
      .map(({ index }) => ({ operator, index })),
  )

/** The output that feeds the operator's first input of this type. */
export function findSource(graph: Graph, id: string, wanted: PortType): Output | undefined {
  const port = manifestIn(graph, id)?.inputs.find(({ type }) => type.includes(wanted))?.index
  const edge = graph.document.edges.find(({ target, targetPort }) => target === id && targetPort === port)
  return edge && { operator: edge.source, index: edge.sourcePort ?? 0 }
}

const mixesTables = (graph: Graph, id: string): boolean =>
  graph.document.edges.filter(
    ({ target, targetPort }) =>
      target === id && manifestIn(graph, id)?.inputs[targetPort ?? -1]?.type.includes('Table'),
  ).length > 1

/** Follows a table back to the nearest split. `between` has the operators on the way. */
function traceToSplit(graph: Graph, start: Output | undefined) {
  const between: string[] = []
  for (
    let at = start;
    at !== undefined && !between.includes(at.operator);
    at = findSource(graph, at.operator, 'Table')
  ) {
    if (algorithmIn(graph, at.operator) === 'split_data')
      return { split: at.operator, isTraining: at.index === 0, between }
    if (mixesTables(graph, at.operator)) return undefined
    between.push(at.operator)
  }
  return undefined
}

export const isTrainingPart = (graph: Graph, table: Output): boolean =>
  traceToSplit(graph, table)?.isTraining === true

/** Whether a table may have rows that the trainer learns from, because both come from one source with no split between. */
export function sharesRows(graph: Graph, table: Output, trainer: string): boolean {
  const [ours, theirs] = [table, findSource(graph, trainer, 'Table')].map((each) => traceToSplit(graph, each))
  if (ours !== undefined && ours.split === theirs?.split) return ours.isTraining === theirs.isTraining
  const learned = reachedFrom(graph.document, trainer, 'upstream')
  return [table.operator, ...reachedFrom(graph.document, table.operator, 'upstream')].some(
    (id) => id === trainer || learned.has(id),
  )
}

const selectsRows = (manifest: AlgorithmManifest | undefined): boolean =>
  (['only_selects', 'keeps_columns'] as const).every((trait) => manifest?.traits?.includes(trait))

/** The rows that were kept from a trainer, unless they may need a preparation that its model does not repeat. */
export function findHeldOut(graph: Graph, trainer: string): Output | undefined {
  const trace = traceToSplit(graph, findSource(graph, trainer, 'Table'))
  if (trace?.isTraining !== true) return undefined
  const isRepeated = trace.between.every(
    (id) =>
      selectsRows(manifestIn(graph, id)) ||
      manifestIn(graph, id)?.outputs.some(({ type }) => type === 'Transform' || type === 'Model'),
  )
  const hasOwnPreparation = graph.document.edges.some(
    ({ source, sourcePort, target }) =>
      source === trace.split &&
      sourcePort === 1 &&
      ['preprocess', 'feature'].includes(manifestIn(graph, target)?.category ?? ''),
  )
  return isRepeated && !hasOwnPreparation ? { operator: trace.split, index: 1 } : undefined
}

/** The short names of the algorithms that usually follow an output, the likeliest first. */
export function listLikelyNext(graph: Graph, output: Output): readonly string[] {
  const manifest = manifestIn(graph, output.operator)
  const type = manifest?.outputs[output.index]?.type
  if (type === 'Model') return ['model_predict', 'model_deploy', 'permutation_importance']
  if (type !== 'Table') return []
  if (manifest?.category === 'predict') return ['model_eval', 'write_file', 'write_dataset', 'write_sql']
  if (manifest?.category === 'train') return ['cluster_eval', 'group_by', 'write_file']
  const trace = traceToSplit(graph, output)
  if (trace === undefined)
    return ['filter', 'select_columns', 'derive', 'split_data', 'sql', 'python', 'join', 'group_by']
  return trace.isTraining
    ? [
        'model_hist_gbdt',
        'compare_models',
        'model_forest',
        'model_2c_l',
        'model_linear',
        'fill_missing',
        'one_hot',
        'param_search',
      ]
    : ['model_predict', 'permutation_importance']
}
