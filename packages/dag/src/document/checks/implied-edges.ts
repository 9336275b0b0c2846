/** The order that a document implies without writing an edge: by reading a value, or with `trigger_rule: finally`. */
import type { TriggerRule } from '@celeriac/core'
import { show } from '../../values/show-value.ts'
import type { ValueRead } from '../context/late-scope.ts'
import type { DagLimits } from '../limits.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { CheckedEdge, CheckedOperator } from './operator.ts'

/** These rules fire while upstream operators may still run, so which values exist by then would be a matter of luck. */
export const earlyRules: readonly TriggerRule[] = ['one_success', 'one_failed', 'always']

export const orderEdge = (from: CheckedOperator, to: CheckedOperator, path: DocumentPath): CheckedEdge => ({
  from,
  fromPort: 0,
  to,
  toPort: 0,
  isBare: true,
  isOrder: true,
  path,
})

/** Null if the names are known only once the operator has run. */
function valueNames({ wait, forEach }: CheckedOperator): readonly string[] | null {
  const own = forEach === null ? [] : ['items']
  if (wait?.kind === 'approval') return ['by', 'comment']
  if (wait?.kind === 'time') return own
  return wait?.kind === 'run' && wait.output === undefined ? ['run_id', ...own] : null
}

/** Says why the operator can never have this value, or returns null if it may. */
export function missingValueFault(source: CheckedOperator, key: string): string | null {
  if (source.forEach !== null && /^\d+\./.test(key))
    return `the values of one item cannot be read; ${source.id}.${key.replace(/^\d+\./, '')} is the list of all of them`
  const names = valueNames(source)
  if (names === null || names.includes(key)) return null
  const hint =
    source.kind === 'run' ? '; to read values of the child run, name one of its operators as output' : ''
  return `${show(source.id)} has no value ${show(key)}; it has ${names.join(', ') || 'none'}${hint}`
}

/** An operator runs after those whose values it reads. */
export function referenceEdges(
  reads: readonly ValueRead[],
  operators: ReadonlyMap<string, CheckedOperator>,
  problems: ProblemList,
): CheckedEdge[] {
  return reads.flatMap(({ key, path, ...ids }) => {
    const [from, to] = [operators.get(ids.from), operators.get(ids.to)]
    if (from === undefined || to === undefined) return []
    const message = earlyRules.includes(to.triggerRule)
      ? `with trigger_rule ${to.triggerRule} the values of ${show(from.id)} may not exist yet; use all_success or none_failed`
      : missingValueFault(from, key)
    if (message !== null)
      problems.add({
        code: 'invalid_value',
        message,
        path,
        suggestion: problems.nearest(key, valueNames(from) ?? []),
      })
    return [orderEdge(from, to, path)]
  })
}

/**
 * A `finally` operator without a written edge to it follows all operators that are not `finally` or behind one. Reading a
 * value does not count as such an edge: a clean-up that reads the id of a cluster must still wait for those that use it.
 */
export function finallyEdges(
  operators: ReadonlyMap<string, CheckedOperator>,
  { written, all }: { readonly written: readonly CheckedEdge[]; readonly all: readonly CheckedEdge[] },
  limits: DagLimits,
  problems: ProblemList,
): CheckedEdge[] {
  const behind = new Set([...operators.values()].filter(({ triggerRule }) => triggerRule === 'finally'))
  if (behind.size === 0) return []
  const placed = new Set(written.map(({ to }) => to))
  const open = [...behind].filter((operator) => !placed.has(operator))
  const next = new Map(
    [...operators.values()].map((operator): [CheckedOperator, CheckedOperator[]] => [operator, []]),
  )
  for (const { from, to } of all) next.get(from)?.push(to)
  for (const operator of behind) for (const to of next.get(operator) ?? []) behind.add(to)
  const others = [...operators.values()].filter((operator) => !behind.has(operator))
  const [first] = open
  if (first === undefined || written.length + open.length * others.length <= limits.edges)
    return open.flatMap((to) => others.map((from) => orderEdge(from, to, [...to.path, 'trigger_rule'])))
  const message = `${open.length} finally operators that each follow ${others.length} others exceed the limit of ${limits.edges} edges; give them depends_on`
  problems.add({ code: 'too_many_edges', message, path: [...first.path, 'trigger_rule'] })
  return []
}
