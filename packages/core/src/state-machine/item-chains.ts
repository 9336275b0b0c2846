/** A `for_each` over a value of another one has the same indexes, so a rerun of one item affects only its counterparts. */
import type { PlanOperator } from '../plans/plan.ts'
import { placeholdersOf } from '../values/template.ts'
import type { RunDraft } from './run-draft.ts'

/** Lists the operators whose items depend on the `repeated` operators only through one item of `first` each. */
export function listChained(draft: RunDraft, first: number, repeated: ReadonlySet<number>): Set<number> {
  const chain = new Set([first])
  for (const source of chain)
    for (const ordinal of repeated)
      if (followsByIndex(draft, draft.operator(ordinal), source, chain, repeated)) chain.add(ordinal)
  chain.delete(first)
  return chain
}

function followsByIndex(
  draft: RunDraft,
  { ordinal, forEach, templates = [], inputs, upstream, guard }: PlanOperator,
  source: number,
  chain: ReadonlySet<number>,
  repeated: ReadonlySet<number>,
): boolean {
  const [list] = forEach?.templates ?? []
  if (list?.path.length !== 1 || placeholdersOf(list)[0]?.from !== source) return false
  // After a rerun of the source alone, all items here are outdated already.
  if ((draft.task(ordinal).finishedAt ?? 0) < (draft.task(source).finishedAt ?? 0)) return false
  const readByAll = [...inputs, ...templates.flatMap(placeholdersOf)]
  const before = upstream.flatMap((each) => (each === guard ? draft.operator(each).upstream : each))
  return (
    !readByAll.some(({ from }) => from !== undefined && repeated.has(from)) &&
    before.every((each) => chain.has(each) || !repeated.has(each))
  )
}
