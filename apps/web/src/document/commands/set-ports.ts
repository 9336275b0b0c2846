import type { JsonValue } from '@celeriac/core'
import { type DagDocument, type Edge, isSameEdge } from '../document.ts'
import { connect, disconnect } from './connect.ts'
import { setParam } from './set-params.ts'

export interface PortsChange {
  readonly id: string
  readonly side: 'inputs' | 'outputs'
  readonly ports: readonly JsonValue[]
  /** The index of a port that `ports` no longer has. */
  readonly removed?: number | undefined
}

/** Sets the ports of a Python step. Edges name ports by index, so they are rewritten where they would change ports. */
export function setPorts(
  document: DagDocument,
  { id, side, ports, removed = Infinity }: PortsChange,
): DagDocument {
  const [end, key] =
    side === 'inputs' ? (['target', 'targetPort'] as const) : (['source', 'sourcePort'] as const)
  const own = document.edges.filter((edge) => edge[end] === id && edge[key] !== null)
  const wanted = own.flatMap((edge): Edge[] => {
    const port = edge[key] ?? 0
    return port === removed ? [] : [{ ...edge, [key]: port > removed ? port - 1 : port }]
  })
  const change = { id, name: side, value: ports }
  const changed = setParam(document, change)
  const isKept = (edge: Edge): boolean => changed.edges.some((other) => isSameEdge(edge, other))
  if (wanted.length === own.length && wanted.every(isKept)) return changed
  return wanted.reduce(
    (now, edge) => connect(now, { edge, isMultiple: true }),
    setParam(disconnect(document, own), change),
  )
}
