import {
  listAdminApprovals,
  reachOperators,
  readConnectionNames,
  type DagPlan,
  type PlanOperator,
} from '@celeriac/core'

function listFollowers(plan: DagPlan, approval: PlanOperator): PlanOperator[] {
  const reached = reachOperators(plan, approval.downstream, ({ downstream }) => downstream)
  return plan.operators.filter(({ ordinal }) => reached.has(ordinal))
}

const listConnections = ({ params, connectionParams = [] }: PlanOperator): string[] =>
  connectionParams.flatMap((param) => readConnectionNames(params, param))

const canBeSkipped = ({ onTimeout, allowFailure, guard }: PlanOperator): boolean =>
  (onTimeout ?? allowFailure ?? guard) !== undefined

/**
 * Says how `next` gets around an admin's approval of `present`, or returns null. It finds the usual edits, which is
 * enough for a warning. With several teams, every edit needs an admin.
 */
export function findWeakening(present: DagPlan, next: DagPlan): string | null {
  for (const approval of listAdminApprovals(present)) {
    const { id } = approval
    const kept = listAdminApprovals(next).find((each) => each.id === id)
    if (kept === undefined) return `${id} no longer needs an admin`
    if (canBeSkipped(kept) && !canBeSkipped(approval)) return `${id} can now be skipped`
    const before = listFollowers(present, approval)
    const rules = new Map(listFollowers(next, kept).map((each) => [each.id, each.triggerRule]))
    const freed = before.find(
      (each) => each.condition === undefined && rules.get(each.id) !== each.triggerRule,
    )
    if (freed !== undefined) return `${freed.id} no longer waits for ${id}`
    const guarded = new Set(before.flatMap(listConnections))
    for (const name of present.operators.filter((each) => !rules.has(each.id)).flatMap(listConnections))
      guarded.delete(name)
    const bypass = next.operators.find(
      (each) => !rules.has(each.id) && listConnections(each).some((name) => guarded.has(name)),
    )
    if (bypass !== undefined) return `${bypass.id} uses a connection without waiting for ${id}`
  }
  return null
}
