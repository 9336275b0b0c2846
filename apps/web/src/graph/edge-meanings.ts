import { leadingId, renameInCondition } from '@celeriac/dag'
import { orderEdge, type Edge } from '../document/document.ts'
import type { GraphData } from './graph-data.ts'

/** What an edge stands for, besides data or order. */
export interface EdgeMeaning {
  /** The condition of its target reads its source. */
  readonly isCondition?: true
  /** Only drawn: the document has no such edge. */
  readonly isAdded?: true
  /** The names of the values that its target takes from its source. */
  readonly values?: readonly string[]
}

export interface ExplainedEdges {
  /** The edges of the graph, and one for each operator that only a condition reads. */
  readonly edges: readonly Edge[]
  readonly meanings: ReadonlyMap<Edge, EdgeMeaning>
}

/** Finds the edges along which conditions and references read values. */
export function explainEdges(
  { operators, edges }: GraphData,
  ids: Pick<ReadonlySet<string>, 'has'>,
): ExplainedEdges {
  const meanings = new Map<Edge, EdgeMeaning>()
  const readers = operators.filter(
    ({ condition, references = [] }) => condition !== undefined || references.length > 0,
  )
  if (readers.length === 0) return { edges, meanings }
  const between = new Map(edges.map((edge) => [`${edge.source}\n${edge.target}`, edge]))
  const added: Edge[] = []
  for (const { id: target, condition, references = [] } of readers) {
    for (const name of new Set(references)) {
      const source = leadingId(name, ids)
      const edge = between.get(`${source}\n${target}`)
      if (source === null || edge === undefined) continue
      meanings.set(edge, { values: [...(meanings.get(edge)?.values ?? []), name.slice(source.length + 1)] })
    }
    const sources = new Set<string>()
    // Renaming visits every operator that the condition names, in each of its spellings.
    renameInCondition(condition ?? '', ids, (id) => {
      if (id !== target) sources.add(id)
      return id
    })
    for (const source of sources) {
      const known = between.get(`${source}\n${target}`)
      const edge = known ?? orderEdge(source, target)
      if (known === undefined) added.push(edge)
      if (edge.sourcePort === null)
        meanings.set(edge, {
          ...meanings.get(edge),
          isCondition: true,
          ...(known === undefined && { isAdded: true }),
        })
    }
  }
  return { edges: added.length === 0 ? edges : [...edges, ...added], meanings }
}
