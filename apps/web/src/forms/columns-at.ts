import type { DatasetView } from '@celeriac/contracts/http'
import { columnsAfter, trailTo, type ColumnGraph, type PortColumn } from '@celeriac/dag'
import type { Algorithms } from '../api/algorithms.ts'
import { manifestOf, type DagDocument } from '../document/document.ts'

export type ColumnChoice = PortColumn

export interface ColumnSources {
  readonly document: DagDocument
  readonly algorithms: Algorithms
  readonly datasets: readonly DatasetView[]
}

/** The columns that arrive at an input, by the server's own rules. Null: nobody can know them before a run. */
export function columnsAt(
  { document, algorithms, datasets }: ColumnSources,
  operator: string,
  port: number,
): readonly ColumnChoice[] | null {
  const sources = new Map(
    document.edges.map(({ source, sourcePort, target, targetPort }) => [
      `${targetPort} ${target}`,
      { operator: source, port: sourcePort ?? 0 },
    ]),
  )
  const graph: ColumnGraph = {
    manifestOf: (id) => manifestOf(algorithms, document.operators.get(id)),
    paramsOf: (id) => document.operators.get(id)?.params ?? {},
    sourceOf: (input) => sources.get(`${input.port} ${input.operator}`),
  }
  const trail = trailTo(graph, graph.sourceOf({ operator, port }))
  const dataset = datasets.find(({ id }) => id === Number(trail?.datasetId))
  return trail === null || dataset === undefined ? null : columnsAfter(trail, dataset.columns).columns
}
