import type { DatasetView } from '@celeriac/contracts/http'
import { encodeExact } from '@celeriac/core'
import { columnsAfter, trailTo, type ColumnGraph, type PortColumn } from '@celeriac/dag'
import type { Algorithms } from '../api/algorithms.ts'
import { manifestOf, type DagDocument } from '../document/document.ts'
import type { Previewed } from '../preview/preview-state.ts'
import { currentPreview } from '../preview/same-work.ts'

export type ColumnChoice = PortColumn

export interface ColumnSources {
  readonly document: DagDocument
  readonly algorithms: Algorithms
  readonly datasets: readonly DatasetView[]
  readonly previewed?: Previewed
}

/** The columns that arrive at an input, as a preview found them, or else by the server's rules. Null if neither knows. */
export function columnsAt(
  { document, algorithms, datasets, previewed }: ColumnSources,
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
    paramsOf: (id) => encodeExact(document.operators.get(id)?.params ?? {}).value,
    sourceOf: (input) => sources.get(`${input.port} ${input.operator}`),
  }
  const source = graph.sourceOf({ operator, port })
  const trail = trailTo(graph, source)
  const dataset = datasets.find(({ id }) => id === Number(trail?.datasetId))
  const traced = trail === null || dataset === undefined ? null : columnsAfter(trail, dataset.columns).columns
  const outputs = source && currentPreview(previewed, document, source.operator)?.outputs
  const output = outputs?.find((each) => each.port === source?.port)
  if (output?.columns == null) return traced
  // The missing values of a sample would be taken for those of the whole table.
  const tracedNulls = new Map(traced?.map(({ name, nulls }) => [name, nulls]))
  return output.columns.map(({ name, type, nulls }) => ({
    name,
    type: datasetTypeOf(type),
    nulls: output.is_sample ? (tracedNulls.get(name) ?? null) : nulls,
  }))
}

function datasetTypeOf(type: string): string {
  if (/^u?int/.test(type)) return 'integer'
  return /^(float|decimal)/.test(type) ? 'number' : type
}
