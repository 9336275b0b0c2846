/** Finds the columns that an operator has made or changed. */
import { encodeExact, type JsonObject } from '@celeriac/core'
import { columnsAfter, type AlgorithmManifest } from '@celeriac/dag'
import { shortName } from '../api/algorithm-names.ts'
import type { DagDocument } from '../document/document.ts'
import { valueText } from '../run/parameters.ts'
import type { Previewed, PreviewTable } from './preview-state.ts'
import { currentPreview } from './same-work.ts'

export function findInputTable(
  previewed: Previewed,
  document: DagDocument,
  id: string,
): PreviewTable | undefined {
  const edge = document.edges.find(({ target, targetPort }) => target === id && targetPort === 0)
  return (
    edge &&
    currentPreview(previewed, document, edge.source)?.outputs.find(({ port }) => port === edge.sourcePort)
  )
}

interface Step {
  readonly manifest: AlgorithmManifest
  readonly params: JsonObject
  /** The columns of the first input. */
  readonly names: readonly string[]
  readonly before: PreviewTable | undefined
  readonly after: PreviewTable | undefined
}

export function compareColumns(step: Step): (name: string) => 'new' | 'changed' | undefined {
  // A summary is a new table, which cannot be read without its keys in front.
  if (['group_by', 'pivot'].includes(shortName(step.manifest.algo_name))) return () => undefined
  const [old, changed] = [new Set(step.names), new Set([...listWritten(step), ...listDiffering(step)])]
  return (name) => (old.has(name) ? (changed.has(name) ? 'changed' : undefined) : 'new')
}

/** The parameters also reveal a change that does not show in the first rows. */
function listWritten({ manifest, params, names }: Step): string[] {
  const { columns: chosen, suffix } = manifest.params.properties
  if (!manifest.traits?.includes('only_transforms') || (chosen !== undefined && params['columns'] == null))
    return []
  const steps = [
    {
      algoName: manifest.algo_name,
      params: { suffix: suffix?.['default'] ?? null, ...encodeExact(params).value },
    },
  ]
  // A rule forgets the type of each column that it writes.
  const { columns } = columnsAfter(
    { steps, hasTransform: false },
    names.map((name) => ({ name, type: '', nulls: null })),
  )
  return columns.filter(({ type }) => type === null).map(({ name }) => name)
}

const describeColumns = ({ columns, rows }: PreviewTable): ReadonlyMap<string, string> =>
  new Map(
    columns?.map(({ name, type, nulls }, at) => [
      name,
      valueText([type, nulls, ...rows.map((row) => row[at])]),
    ]),
  )

function listDiffering({ manifest: { traits = [] }, before, after }: Step): string[] {
  if (before === undefined || before.row_count !== after?.row_count || traits.includes('keeps_cells'))
    return []
  const old = describeColumns(before)
  const shared = [...describeColumns(after)].filter(([name]) => old.has(name))
  const differing = shared.filter(([name, content]) => old.get(name) !== content).map(([name]) => name)
  // If most columns differ after a query or a join, the rows have probably moved.
  return traits.includes('only_transforms') || 2 * differing.length <= shared.length ? differing : []
}
