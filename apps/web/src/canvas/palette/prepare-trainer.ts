/** Puts the preparation of a training request in front of a trainer on the canvas. */
import type { DatasetColumn, JsonObject } from '@celeriac/core'
import {
  canonicalParamName,
  canonicalParams,
  needsOf,
  plainParams,
  planPreparation,
  selectFeatures,
  withKinds,
  createAlgorithmCatalog,
  type ColumnSample,
} from '@celeriac/dag'
import { findIndexColumns } from '@celeriac/contracts/http'
import { addedOperators, addOperator, connect, setParam } from '../../document/commands/index.ts'
import type { DagDocument } from '../../document/document.ts'
import { textIn } from '../../document/json.ts'
import { reachedFrom } from '../../document/ports.ts'
import { algorithmIn, findSource, manifestIn, type Graph } from './add-sources.ts'
import { placeWired } from '../layout/make-room.ts'

const namesIn = (...values: unknown[]): string[] => values.flat().filter((name) => typeof name === 'string')

function readParams(graph: Graph, id: string): JsonObject {
  const manifest = manifestIn(graph, id)
  return manifest === undefined
    ? {}
    : canonicalParams(manifest, graph.document.operators.get(id)?.params ?? {})
}

/** Returns null unless the operator is a built-in local trainer that would refuse some of these columns. */
export function findUnprepared(graph: Graph, id: string, columns: readonly DatasetColumn[]) {
  const [trainer, params] = [manifestIn(graph, id), readParams(graph, id)]
  if (trainer?.executor !== 'local') return null
  const { takes, isPrepared } = needsOf({ trainer, params }, graph.manifests)
  const target = textIn(params['y_col'])
  const lacksTarget =
    target === null ? 'y_col' in trainer.params.properties : !columns.some(({ name }) => name === target)
  if (
    isPrepared === 'if_asked' ||
    takes === 'anything' ||
    lacksTarget ||
    typeof params['x_cols'] === 'string'
  )
    return null
  const upstream = [...reachedFrom(graph.document, id, 'upstream')]
  const labels = namesIn(target, params['weight_col'], params['group_col'])
  const apart = namesIn(
    labels,
    params['time_col'],
    findIndexColumns(columns),
    ...upstream.map((each) => readParams(graph, each)['group_col']),
  )
  const named = new Set(namesIn(params['x_cols']))
  const candidates = columns.filter(({ name, type }) =>
    named.size > 0
      ? named.has(name) && !labels.includes(name)
      : !apart.includes(name) && (target !== null || type !== 'string'),
  )
  // The counts of missing values may be those of the data set, from before these operators.
  const isFilled = upstream.some((each) => ['fill_missing', 'binning'].includes(algorithmIn(graph, each)))
  const refused = candidates.filter(
    ({ name, type, nulls }) =>
      type === 'string' || (type.startsWith('date') ? named.has(name) : !isFilled && (nulls ?? 0) > 0),
  )
  return refused.length === 0 ? null : { takes, target, params, labels, named, columns, candidates, refused }
}
export type Unprepared = NonNullable<ReturnType<typeof findUnprepared>>

export interface PlannedSteps {
  readonly steps: readonly { readonly algorithm: string; readonly params: JsonObject }[]
  readonly leftOut: readonly string[]
}

/** `samples` are those of the data sets upstream. The largest that has a column decides, since any key is unique in a lookup table. */
export function planSteps(found: Unprepared, samples: readonly ColumnSample[]): PlannedSteps {
  const { takes, named, labels, columns, candidates } = found
  const largestFirst = samples.toSorted((a, b) => b.sampled_rows - a.sampled_rows)
  const all = candidates.flatMap((column) => {
    const sample = largestFirst.find((each) => each.columns.some(({ name }) => name === column.name))
    // Filling with the mean turns whole numbers into floats, and an id must still be recognized after that.
    const asRead = column.type === 'number' ? { ...column, type: 'integer' as const } : column
    const kinds = withKinds([asRead], null, sample ?? { sampled_rows: 0, columns: [] })
    return kinds.map(({ kind }) => ({ ...column, kind }))
  })
  const { features } = selectFeatures(all, takes, named)
  const used = new Set([...labels, ...features.map(({ name }) => name)])
  const exclude = columns.map(({ name }) => name).filter((name) => !used.has(name))
  return {
    steps: [
      ...planPreparation(found, features, [...labels, ...exclude]),
      ...(exclude.length === 0 ? [] : [{ algorithm: 'algo_local_select_columns', params: { exclude } }]),
    ],
    leftOut: candidates.map(({ name }) => name).filter((name) => !used.has(name)),
  }
}

/** Encoding renames the features, so the trainer loses its list of them and takes all that the steps leave. */
export function insertSteps(graph: Graph, id: string, { steps }: PlannedSteps): DagDocument {
  const [operator, trainer, start] = [
    graph.document.operators.get(id),
    manifestIn(graph, id),
    findSource(graph, id, 'Table'),
  ]
  if (operator === undefined || trainer === undefined || start === undefined) return graph.document
  const catalog = createAlgorithmCatalog([...graph.manifests.values()])
  let { document } = graph
  let from = { source: start.operator, sourcePort: start.index }
  for (const { algorithm, params } of steps) {
    const manifest = catalog.get(algorithm)
    const after = addOperator(document, {
      what: { algorithm: catalog.plainName(algorithm) },
      params: manifest === undefined ? params : plainParams(manifest, params, catalog),
      at: operator.at ?? { x: 0, y: 0 },
    })
    const [added = ''] = addedOperators(document, after)
    document = connect(after, { edge: { ...from, target: added, targetPort: 0 } })
    from = { source: added, sourcePort: 0 }
    document = placeWired(
      connect(document, { edge: { ...from, target: id, targetPort: 0 } }),
      graph.manifests,
      added,
    )
  }
  for (const name of Object.keys(operator.params))
    if (canonicalParamName(trainer, name) === 'x_cols')
      document = setParam(document, { id, name, value: undefined })
  return document
}
