/** The columns at a port before anything has run. The server and the editor both find them here. */
import type { JsonObject } from '@celeriac/core'
import type { AlgorithmManifest } from '../../manifest/manifest.ts'
import { canonicalParams } from '../../manifest/param-names.ts'
import { lateBraces } from '../context/references.ts'
import { columnRuleOf, type PortColumn, type PortColumns } from './column-rules.ts'

export interface PortOf {
  readonly operator: string
  readonly port: number
}

/** A document, which may be unfinished. */
export interface ColumnGraph {
  readonly manifestOf: (operator: string) => AlgorithmManifest | undefined
  readonly paramsOf: (operator: string) => JsonObject
  /** The output that feeds an input. */
  readonly sourceOf: (input: PortOf) => PortOf | undefined
}

/** The way of a table from its data set to a port. It is plain data, which a thread can hand over. */
export interface Trail {
  readonly datasetId: number | string
  /** The operators that may change columns, in the order in which they run. */
  readonly steps: readonly { readonly algoName: string; readonly params: JsonObject }[]
  /** A fitted transform is wired in on the way: it decides what happens there, not the parameters. */
  readonly hasTransform: boolean
}

/** Each step is a pass over all columns, and the server's other requests wait meanwhile. */
const mostSteps = 200

/** Follows an output back to the data set that is read. Null: it leads to none. */
export function trailTo(graph: ColumnGraph, output: PortOf | undefined): Trail | null {
  for (const { datasetId, step, later } of walkBack(graph, output))
    if (datasetId !== null) return { datasetId, ...later, steps: [...step, ...later.steps] }
  return null
}

/** Follows an output back to the nearest one that `lookUp` knows, which may be the output itself. */
export function trailBack<Start>(
  graph: ColumnGraph,
  output: PortOf | undefined,
  lookUp: (output: PortOf) => Start | null,
): (Way & { readonly start: Start }) | null {
  for (const { at, later } of walkBack(graph, output)) {
    const start = lookUp(at)
    if (start !== null) return { start, ...later }
  }
  return null
}

type Way = Omit<Trail, 'datasetId'>

/** Yields each output on the way up, with the step that writes it and those that follow. */
function* walkBack(graph: ColumnGraph, output: PortOf | undefined) {
  const steps: Trail['steps'][number][] = []
  const seen = new Set<string>()
  let hasTransform = false
  for (let at = output; at !== undefined && steps.length < mostSteps;) {
    const { operator, port } = at
    const manifest = graph.manifestOf(operator)
    const type = manifest?.outputs[port]?.type
    if (manifest === undefined || seen.has(operator) || (type !== 'Table' && type !== 'Model')) return
    seen.add(operator)
    const { algo_name: algoName, inputs, traits = [] } = manifest
    const params = withDefaults(manifest, canonicalParams(manifest, graph.paramsOf(operator)))
    // A model stands for the table that it was fitted on.
    const step = type === 'Table' && !traits.includes('keeps_columns') ? [{ algoName, params }] : []
    yield { at, datasetId: datasetIn(manifest, params), step, later: { steps, hasTransform } }
    steps.unshift(...step)
    const sourceOf = (wanted: 'Table' | 'Transform'): PortOf | undefined =>
      graph.sourceOf({ operator, port: inputs.findIndex((input) => input.type.includes(wanted)) })
    hasTransform ||= sourceOf('Transform') !== undefined
    at = sourceOf('Table')
  }
}

/** What has become of the columns of the trail's data set at its end. Items and values from upstream may change that. */
export const columnsAfter = ({ steps, hasTransform }: Way, columns: readonly PortColumn[]): PortColumns =>
  steps.reduce<PortColumns>(
    (before, { algoName, params }) => {
      const after = columnRuleOf(algoName)(before.columns, params)
      return {
        columns: after.columns,
        isExact: before.isExact && after.isExact && !lateBraces.test(JSON.stringify(params)),
      }
    },
    { columns, isExact: !hasTransform },
  )

const withDefaults = ({ params: { properties } }: AlgorithmManifest, given: JsonObject): JsonObject =>
  Object.fromEntries(
    Object.entries(properties).map(([name, spec]) => [name, given[name] ?? spec['default'] ?? null]),
  )

function datasetIn(
  { params: { properties } }: AlgorithmManifest,
  params: JsonObject,
): number | string | null {
  const name = Object.keys(properties).find((each) => properties[each]?.['format'] === 'dataset-id')
  const id = name === undefined ? null : params[name]
  return typeof id === 'number' || typeof id === 'string' ? id : null
}
