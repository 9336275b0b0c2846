/** Warns of two settings that skip an operator where people expect it to run. */
import { show } from '../../values/show-value.ts'
import type { Conditions } from '../context/guards.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { DagShape } from '../read-shape.ts'
import { present } from '../yaml/yaml-tree.ts'
import type { CheckedEdge, CheckedOperator } from './operator.ts'

interface Parts {
  readonly shape: DagShape
  readonly conditions: Conditions
  readonly edges: readonly CheckedEdge[]
  /** The edges that come from references to values. */
  readonly valueEdges: readonly CheckedEdge[]
}

export function checkSkips(parts: Parts, problems: ProblemList): void {
  const reads = parts.edges.filter(({ isOrder }) => !isOrder).concat(parts.valueEdges)
  warnOfLostItems(reads, problems)
  warnOfNoneFailed(parts, new Set(reads.map(({ to }) => to)), problems)
}

function warnOfLostItems(reads: readonly CheckedEdge[], problems: ProblemList): void {
  const warned = new Set<CheckedOperator>()
  for (const { from, to, isOrder } of reads) {
    const getsGoodItems = isOrder && (to.triggerRule === 'finally' || to.triggerRule === 'all_done')
    if (from.forEach === null || !from.allowsFailure || getsGoodItems || warned.has(from)) continue
    warned.add(from)
    const message = `if one item of ${show(from.id)} fails, ${show(to.id)} gets none of the others; to go on with the good items, write allow_failure: items`
    problems.add({
      code: 'surprising_skip',
      message,
      path: [...from.path, 'allow_failure'],
      suggestion: 'items',
    })
  }
}

/** An operator that reads from upstream has nothing to do if all of that was skipped, so it is left alone. */
function warnOfNoneFailed(
  { shape, conditions, edges }: Parts,
  readers: ReadonlySet<CheckedOperator>,
  problems: ProblemList,
): void {
  const isWritten = ({ id }: CheckedOperator): boolean => {
    const details = shape.details.get(id)?.node
    return details?.kind === 'mapping' && present(details, 'trigger_rule')?.value === 'none_failed'
  }
  const doubtful = new Set(
    edges.flatMap(({ to }) => (to.triggerRule === 'none_failed' && !readers.has(to) ? to : [])),
  )
  if (doubtful.size === 0) return
  const skippable = findSkippable(edges, conditions)
  for (const { from, to } of edges) if (!skippable.has(from)) doubtful.delete(to)
  for (const { id, path } of [...doubtful].filter(isWritten)) {
    const message = `${show(id)} is skipped if all its upstream operators are, unlike with Airflow's none_failed; write unless_failed to run it then too, or none_failed_min_one_success to keep this`
    problems.add({ code: 'surprising_skip', message, path: [...path, 'trigger_rule'] })
  }
}

/** The operators that the document itself may skip. Code that calls `ctx.skip` cannot be seen here. */
function findSkippable(edges: readonly CheckedEdge[], conditions: Conditions): Set<CheckedOperator> {
  const next = new Map<CheckedOperator, CheckedOperator[]>()
  const unskippedEdges = new Map<CheckedOperator, number>()
  for (const { from, to } of edges) {
    next
      .set(from, next.get(from) ?? [])
      .get(from)
      ?.push(to)
    unskippedEdges.set(to, (unskippedEdges.get(to) ?? 0) + 1)
  }
  const skipsItself = (operator: CheckedOperator): boolean =>
    conditions.has(operator) ||
    operator.skipsOnTimeout ||
    operator.triggerRule === 'one_failed' ||
    operator.params['if_missing'] === 'skip' ||
    (operator.forEach !== null && !Array.isArray(operator.forEach.list))
  const skippable = new Set([...next.keys()].filter(skipsItself))
  for (const source of skippable)
    for (const to of next.get(source) ?? []) {
      const left = (unskippedEdges.get(to) ?? 0) - 1
      unskippedEdges.set(to, left)
      const needsOne = to.triggerRule === 'none_failed' || to.triggerRule === 'one_success'
      if (to.triggerRule === 'all_success' || (needsOne && left === 0)) skippable.add(to)
    }
  return skippable
}
