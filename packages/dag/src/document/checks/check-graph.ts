import { show } from '../../values/show-value.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { type Graph, shortestCycle, strongComponents } from './graph.ts'
import type { CheckedEdge, CheckedEdges, CheckedOperator } from './operator.ts'

const longestPrintedCycle = 20

/** Finds operators that wait for themselves, one cycle per knot, and those that wait for nothing but such knots. */
export function checkGraph(
  operators: ReadonlyMap<string, CheckedOperator>,
  { edges }: CheckedEdges,
  problems: ProblemList,
): void {
  // Most documents list each operator after its upstream ones, and then there can be no cycle.
  if (edges.every(({ from, to }) => from.ordinal < to.ordinal)) return
  const nodes = [...operators.values()]
  const numberOf = new Map(nodes.map((operator, number) => [operator, number]))
  const graph: Graph = nodes.map(() => [])
  /** A pair of nodes as one number: cheaper than a text, of which a large document would make 100,000. */
  const pairOf = (from: number, to: number): number => from * nodes.length + to
  const pairs = new Set<number>()
  for (const edge of edges) {
    const from = numberOf.get(edge.from) ?? 0
    const to = numberOf.get(edge.to) ?? 0
    const known = pairs.size
    if (pairs.add(pairOf(from, to)).size > known) graph[from]?.push(to)
  }
  const knots = strongComponents(graph).filter(
    (component) => component.length > 1 || graph[component[0] ?? 0]?.includes(component[0] ?? 0) === true,
  )
  if (knots.length === 0) return
  const edgeBetween = new Map<number, CheckedEdge>()
  for (const edge of edges.toReversed())
    edgeBetween.set(pairOf(numberOf.get(edge.from) ?? 0, numberOf.get(edge.to) ?? 0), edge)
  for (const knot of knots) {
    const cycle = shortestCycle(graph, knot)
    const closing = edgeBetween.get(pairOf(cycle.at(-1) ?? 0, cycle[0] ?? 0))
    reportCycle(
      cycle.map((number) => nodes[number]?.id ?? ''),
      closing,
      problems,
    )
  }
  reportUnreachable(nodes, graph, new Set(knots.flat()), problems)
}

function reportCycle(ids: readonly string[], closing: CheckedEdge | undefined, problems: ProblemList): void {
  const shown = ids.length > longestPrintedCycle ? [...ids.slice(0, longestPrintedCycle), '…'] : ids
  problems.add({
    code: 'cycle',
    message: `operators form a cycle: ${[...shown, ids[0]].join(' → ')}; remove one of these edges`,
    path: closing === undefined ? ['dag', 'operator_rels'] : targetPathOf(closing),
  })
}

/** An edge of `depends_on` is the id alone. */
const targetPathOf = ({ path }: CheckedEdge): DocumentPath =>
  path[1] === 'operator_rels' ? [...path, 'target'] : path

/** Everything behind a source can start one day, even if it also waits for a knot: mending the knot is enough. */
function reportUnreachable(
  nodes: readonly CheckedOperator[],
  graph: Graph,
  inKnot: ReadonlySet<number>,
  problems: ProblemList,
): void {
  const hasUpstream = new Set(graph.flat())
  const reached = new Set([...nodes.keys()].filter((number) => !hasUpstream.has(number)))
  for (const number of reached) {
    for (const next of graph[number] ?? []) reached.add(next)
  }
  for (const [number, operator] of nodes.entries()) {
    if (reached.has(number) || inKnot.has(number)) continue
    const message = `${show(operator.id)} can never start: all its upstream operators are part of a cycle`
    problems.add({ code: 'unreachable_operator', message, path: operator.path, atKey: true })
  }
}

/** Reports the trigger rules that cannot do what they say with the edges that their operators have. */
export function checkTriggerRules(
  operators: ReadonlyMap<string, CheckedOperator>,
  edges: readonly CheckedEdge[],
  problems: ProblemList,
): void {
  const withoutUpstream = new Set(
    [...operators.values()].filter(({ triggerRule }) => triggerRule === 'one_failed'),
  )
  for (const { from, to, isOrder, path } of edges) {
    withoutUpstream.delete(to)
    if (isOrder || to.triggerRule !== 'always') continue
    const message = `with trigger_rule always, ${show(to.id)} starts before ${show(from.id)} has an output; use all_done to wait for it`
    problems.add({ code: 'invalid_value', message, path })
  }
  for (const { id, path } of withoutUpstream) {
    const message = `${show(id)} has no upstream operator, so it would run in every run; list the operators whose failure should trigger it in depends_on`
    problems.add({ code: 'invalid_value', message, path: [...path, 'trigger_rule'] })
  }
}
