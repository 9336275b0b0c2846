import { portFit } from '@celeriac/dag'
import { lacksTaskPort, manifestOf, type DagDocument, type Edge, type Manifests } from './document.ts'

/** An end of an edge. `port` null: the edge is to say only what comes first. */
export interface PortEnd {
  readonly id: string
  readonly side: 'input' | 'output'
  readonly port: number | null
}

/** Why two ends do not fit, as a code with values for its sentence. */
export type Misfit =
  | { readonly code: 'same_side' | 'same_operator' | 'circle' | 'no_such_port' }
  /** "takes a Model; this is a Table" */
  | { readonly code: 'other_type'; readonly values: { readonly takes: string; readonly is: string } }

export type Fit =
  | {
      readonly fits: true
      readonly edge: Edge
      /** A model stands for the table that it was fitted on. */
      readonly isFittedTable: boolean
      /** The input takes any number of edges: nothing there gives way. */
      readonly isMultiple: boolean
      /** An edge ends there already, and would give way. */
      readonly replaces: Edge | null
    }
  | { readonly fits: false; readonly misfit: Misfit }

const no = (misfit: Misfit): Fit => ({ fits: false, misfit })

/**
 * Judges ends for an edge that is being drawn from `from`. What the graph has to do with it is looked up once, so that
 * thousands of ports can be asked.
 */
export function fitsWith(document: DagDocument, manifests: Manifests, from: PortEnd): (to: PortEnd) => Fit {
  const before = reachedFrom(document, from.id, from.side === 'output' ? 'upstream' : 'downstream')
  const wired = new Map<string, Edge>()
  for (const edge of document.edges)
    if (edge.targetPort !== null) wired.set(JSON.stringify([edge.target, edge.targetPort]), edge)
  return (to) => {
    if (from.side === to.side) return no({ code: 'same_side' })
    if (from.id === to.id) return no({ code: 'same_operator' })
    if (before.has(to.id)) return no({ code: 'circle' })
    const [output, input] = from.side === 'output' ? [from, to] : [to, from]
    const order = { source: output.id, sourcePort: null, target: input.id, targetPort: null }
    const fine = { fits: true, isFittedTable: false, isMultiple: false, replaces: null } as const
    if (output.port === null || input.port === null || lacksTaskPort(document, output.id, input.id))
      return { ...fine, edge: order }
    const edge: Edge = { ...order, sourcePort: output.port, targetPort: input.port }
    const [source, target] = [output, input].map(({ id }) =>
      manifestOf(manifests, document.operators.get(id)),
    )
    const [given, taken] = [source?.outputs[output.port], target?.inputs[input.port]]
    const isMissing =
      (source !== undefined && given === undefined) || (target !== undefined && taken === undefined)
    if (isMissing) return no({ code: 'no_such_port' })
    const fit =
      source === undefined || given === undefined || taken === undefined
        ? 'same'
        : portFit(source, given, taken)
    if (fit === null && given !== undefined && taken !== undefined)
      return no({ code: 'other_type', values: { takes: taken.type.join(' / '), is: given.type } })
    const isMultiple = taken?.multiple === true
    const there = wired.get(JSON.stringify([input.id, input.port])) ?? null
    return {
      ...fine,
      edge,
      isFittedTable: fit === 'fitted_table',
      isMultiple,
      replaces: isMultiple ? null : there,
    }
  }
}

/** All operators before or after one, along edges of every kind. */
export function reachedFrom(
  { edges }: DagDocument,
  id: string,
  direction: 'upstream' | 'downstream',
): ReadonlySet<string> {
  const next = new Map<string, string[]>()
  for (const { source, target } of edges) {
    const [from, to] = direction === 'downstream' ? [source, target] : [target, source]
    const known = next.get(from)
    if (known === undefined) next.set(from, [to])
    else known.push(to)
  }
  const reached = new Set<string>()
  const waiting = [id]
  for (let current = waiting.pop(); current !== undefined; current = waiting.pop()) {
    for (const other of next.get(current) ?? []) {
      if (reached.has(other)) continue
      reached.add(other)
      waiting.push(other)
    }
  }
  return reached
}

/**
 * The first way to feed one operator from another: free inputs before occupied ones, the same type before a model that
 * stands for its table. Null when nothing fits.
 */
export function firstFit(
  document: DagDocument,
  manifests: Manifests,
  { source, target }: { readonly source: string; readonly target: string },
): (Fit & { readonly fits: true }) | null {
  const portsOf = (id: string, side: 'inputs' | 'outputs'): readonly (number | null)[] => {
    const ports = manifestOf(manifests, document.operators.get(id))?.[side] ?? []
    return ports.length === 0 ? [null] : ports.map(({ index }) => index)
  }
  let best: (Fit & { readonly fits: true }) | null = null
  const weight = (fit: Fit & { readonly fits: true }): number =>
    Number(fit.isFittedTable) + 2 * Number(fit.replaces !== null)
  for (const output of portsOf(source, 'outputs')) {
    const fitOf = fitsWith(document, manifests, { id: source, side: 'output', port: output })
    for (const port of portsOf(target, 'inputs')) {
      const fit = fitOf({ id: target, side: 'input', port })
      if (fit.fits && (best === null || weight(fit) < weight(best))) best = fit
    }
  }
  return best
}
