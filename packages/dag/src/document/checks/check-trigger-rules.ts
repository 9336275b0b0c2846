import { show } from '../../show-value.ts'
import type { ProblemList } from '../problem-list.ts'
import type { CheckedEdge, CheckedOperator } from './operator.ts'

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
    const message = `${show(id)} has no upstream operator, so it runs in every run; list the operators whose failure should trigger it in depends_on`
    problems.add({ code: 'ignored_key', message, path: [...path, 'trigger_rule'] })
  }
}
