import type { JsonObject, JsonValue } from '@celeriac/core'
import { dependencyKeys } from '@celeriac/dag'
import { type DagDocument, type Edge, isSameEdge, lacksTaskPort, readEdge } from '../document.ts'
import { isList, listIn, withKey } from '../json.ts'
import { changeDag } from './change-dag.ts'

export interface Connection {
  /** Ports are null where the edge is to say only what comes first. */
  readonly edge: Edge
  /** The input takes any number of edges: what ends there already stays. */
  readonly isMultiple?: boolean
}

/** Draws an edge. One that ends at the same input port gives way, unless the port takes several. */
export function connect(document: DagDocument, { edge: drawn, isMultiple = false }: Connection): DagDocument {
  const { source, target } = drawn
  const isOrderOnly = lacksTaskPort(document, source, target)
  const edge = isOrderOnly ? { source, target, sourcePort: null, targetPort: null } : drawn
  const isKnown = document.operators.has(source) && document.operators.has(target)
  const isWritten = document.edges.some((other) => other.isImplied !== true && isSameEdge(other, edge))
  if (!isKnown || source === target || isWritten) return document
  const givesWay = (other: Edge): boolean =>
    !isMultiple && edge.targetPort !== null && other.target === target && other.targetPort === edge.targetPort
  // An edge from the same operator is changed where it stands, so that what is said of it stays with it.
  const inPlace = document.edges.find((other) => other.source === source && givesWay(other))
  const freed = removeEdges(document, (other) => other !== inPlace && givesWay(other))
  return changeDag(freed, ({ relations }) => {
    const items = listIn(relations[source])
    const written = writtenEdge(edge, isOrderOnly)
    const isReplaced = (item: JsonValue): boolean => {
      const other = readEdge(source, item, document)
      if (other === null) return false
      // Drawing the edge is the answer to a short one whose ports were not clear.
      return inPlace === undefined ? item === target && other.targetPort === null : isSameEdge(other, inPlace)
    }
    const at = items.findIndex(isReplaced)
    const next = at < 0 ? [...items, written] : items.with(at, written)
    return { relations: withKey(relations, source, next) }
  })
}

/** Takes edges out, wherever the document says them: in `operator_rels`, or as `depends_on` of an operator. */
export const disconnect = (document: DagDocument, edges: readonly Edge[]): DagDocument =>
  removeEdges(document, (edge) => edges.some((other) => isSameEdge(edge, other)))

function writtenEdge({ sourcePort, target, targetPort }: Edge, isOrderOnly: boolean): JsonObject {
  if (sourcePort !== null && targetPort !== null)
    return { target, source_index: sourcePort, target_index: targetPort }
  return isOrderOnly ? { target } : { target, order: true }
}

/** Takes out all edges that the test names. */
export function removeEdges(document: DagDocument, isRemoved: (edge: Edge) => boolean): DagDocument {
  if (!document.edges.some(isRemoved)) return document
  return changeDag(document, ({ relations, details }) => {
    const left = Object.entries(relations).flatMap(([source, items]): [string, JsonValue][] => {
      const kept = listIn(items).filter((item) => {
        const edge = readEdge(source, item, document)
        return edge === null || !isRemoved(edge)
      })
      if (kept.length === listIn(items).length) return [[source, items]]
      return kept.length === 0 ? [] : [[source, kept]]
    })
    const own: Record<string, JsonValue> = { ...details }
    for (const operator of document.operators.values()) {
      const named = withDependencies(operator.details, (source) =>
        isRemoved({ source, sourcePort: null, target: operator.id, targetPort: null }) ? null : source,
      )
      if (named !== operator.details) own[operator.id] = named
    }
    return { relations: Object.fromEntries(left), details: own }
  })
}

/** Rewrites the ids under `depends_on` and its like; null takes one out. */
export function withDependencies(details: JsonObject, change: (id: string) => string | null): JsonObject {
  let changed = details
  for (const key of dependencyKeys) {
    const value = details[key]
    if (typeof value === 'string') {
      const next = change(value)
      if (next !== value) changed = withKey(changed, key, next ?? undefined)
    } else if (isList(value)) {
      const next = value.flatMap((id): readonly JsonValue[] => {
        const own = typeof id === 'string' ? change(id) : id
        return typeof id === 'string' && own === null ? [] : [own]
      })
      const isSame = next.length === value.length && next.every((id, at) => id === value[at])
      if (!isSame) changed = withKey(changed, key, next.length === 0 ? undefined : next)
    }
  }
  return changed
}
