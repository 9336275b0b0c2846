import type { DatasetView } from '@celeriac/contracts/http'
import { encodeExact } from '@celeriac/core'
import { columnsAfter, trailBack, trailTo, type ColumnGraph, type PortColumn } from '@celeriac/dag'
import type { Algorithms } from '../api/algorithms.ts'
import { manifestOf, type DagDocument } from '../document/document.ts'
import type { Previewed } from '../preview/preview-state.ts'
import { currentPreview } from '../preview/same-work.ts'
import { pickDataset } from '../datasets/pick-dataset.ts'

export interface ColumnChoice extends PortColumn {
  /** `nulls` was counted at this very input. Otherwise rows may have been dropped or repeated since. */
  readonly isCounted?: boolean
}

export interface InputColumns {
  readonly columns: readonly ColumnChoice[]
  /** An operator on the way may change them, and it has not run as it is now. */
  readonly isGuess: boolean
}

/** The columns that draft runs wrote, by `PORT OPERATOR`. */
export type TrialColumns = ReadonlyMap<string, InputColumns>

export interface ColumnSources {
  readonly document: DagDocument
  readonly algorithms: Algorithms
  readonly datasets: readonly DatasetView[]
  readonly previewed?: Previewed
  readonly tried?: TrialColumns
}

export const columnsAt = (
  known: ColumnSources,
  operator: string,
  port: number,
): readonly ColumnChoice[] | null => findInputColumns(known, operator, port)?.columns ?? null

/**
 * The columns that arrive at an input. They come from the nearest output that a draft run or a preview has seen, or else
 * from the data set, and the server's rules carry them through the operators in between.
 */
export function findInputColumns(known: ColumnSources, operator: string, port: number): InputColumns | null {
  const { document, algorithms, datasets } = known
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
  const whole = trailTo(graph, source)
  const dataset = pickDataset(datasets, whole?.datasetId)
  const traced = whole && dataset && columnsAfter(whole, dataset.columns)
  const trail = trailBack(graph, source, (output) => observe(known, output))
  const isRead = source !== undefined && graph.manifestOf(source.operator)?.inputs.length === 0
  const isSeen = source !== undefined && observe(known, source)?.isGuess === false
  const ofDataset = traced?.columns.map((column) => ({ ...column, isCounted: isRead })) ?? []
  if (trail === null) return traced ? { columns: ofDataset, isGuess: !traced.isExact } : null
  const { columns, isExact } = columnsAfter(trail, trail.start.columns)
  const isGuess = trail.start.isGuess || !isExact
  if (isGuess && traced?.isExact === true) return { columns: ofDataset, isGuess: false }
  const tracedNulls = new Map(traced?.columns.map(({ name, nulls }) => [name, nulls]))
  return {
    columns: columns.map((column) => ({
      ...column,
      nulls: column.nulls ?? tracedNulls.get(column.name) ?? null,
      isCounted: column.nulls === null ? isRead : isSeen,
    })),
    isGuess,
  }
}

/** A current draft run takes precedence over a preview, and a preview over an outdated draft run. */
function observe(
  { document, previewed, tried }: ColumnSources,
  { operator, port }: { readonly operator: string; readonly port: number },
): InputColumns | null {
  const ran = tried?.get(`${port} ${operator}`) ?? null
  if (ran?.isGuess === false) return ran
  const output = currentPreview(previewed, document, operator)?.outputs.find((each) => each.port === port)
  if (output?.columns == null) return ran
  const columns = output.columns.map(({ name, type, nulls }) => ({
    name,
    type: datasetTypeOf(type),
    // The missing values of a sample would be taken for those of the whole table.
    nulls: output.is_sample ? null : nulls,
  }))
  return { columns, isGuess: false }
}

export function datasetTypeOf(type: string): string {
  if (/^u?int/.test(type)) return 'integer'
  return /^(float|decimal)/.test(type) ? 'number' : type
}
