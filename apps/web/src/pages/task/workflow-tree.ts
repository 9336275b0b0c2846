/** Arranges the calls of a workflow by parent and group. Celery's messages say no more about the canvas than that. */
import { unfinishedStates, type Call } from '../../calls/call-state.tsx'

/** Records arrive late, and the next step of a chain appears only after this one has ended. */
const settlingMs = 15_000

export const mayChange = ({ state, changed_at: changedAt }: Call): boolean =>
  unfinishedStates.includes(state) || Date.now() - Date.parse(changedAt) < settlingMs

export const beginOf = (call: Call): number => Date.parse(call.sent_at ?? call.started_at ?? call.changed_at)

export type TreeRow = { readonly key: string; readonly depth: number } & (
  | {
      readonly call: Call
      /** The only call that the row above sent, as in a chain. */ readonly isNext: boolean
    }
  | { readonly members: readonly Call[] }
)

function groupBy(calls: readonly Call[], keyOf: (call: Call) => string): Map<string, Call[]> {
  const groups = new Map<string, Call[]>()
  for (const call of calls) {
    const group = groups.get(keyOf(call))
    if (group === undefined) groups.set(keyOf(call), [call])
    else group.push(call)
  }
  return groups
}

export function buildTree(given: readonly Call[]): TreeRow[] {
  const calls = given.toSorted((a, b) => beginOf(a) - beginOf(b))
  const ids = new Set(calls.map(({ id }) => id))
  const children = groupBy(calls, ({ parent_id: parent }) =>
    parent !== null && ids.has(parent) ? parent : '',
  )
  const rows: TreeRow[] = []
  const placed = new Set<string>()

  /** A chain stays at one depth, unless its first step has siblings that it could be confused with. */
  function addCall(call: Call, depth: number, hasSiblings: boolean, isNext = false): void {
    if (placed.has(call.id)) return
    placed.add(call.id)
    rows.push({ key: call.id, depth, call, isNext })
    const sent = children.get(call.id) ?? []
    if (sent[0] !== undefined && sent.length === 1)
      addCall(sent[0], hasSiblings ? depth + 1 : depth, false, true)
    else addSiblings(sent, depth + 1)
  }

  function addSiblings(siblings: readonly Call[], depth: number): void {
    for (const [key, members] of groupBy(siblings, ({ id, group_id: group }) => group ?? id)) {
      const isGroup = members.length > 1
      if (isGroup) rows.push({ key: `${key} ${rows.length}`, depth, members })
      // The member that sent a chord's body comes last, so that the body follows the whole group.
      for (const call of members.toSorted((a, b) => Number(children.has(a.id)) - Number(children.has(b.id))))
        addCall(call, isGroup ? depth + 1 : depth, siblings.length > 1)
    }
  }

  addSiblings(children.get('') ?? [], 0)
  // Callers choose their own ids, so parents can form a cycle.
  for (const call of calls) addCall(call, 0, true)
  return rows
}
