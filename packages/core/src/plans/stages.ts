/** Stages: the connected Spark operators of a plan that can share one application (ADR 0038). */
import type { DagPlan, PlanOperator } from './plan.ts'

/** Where an operator stands in its stage. */
export type StagePlace = {
  /** The id of the stage's first operator. */
  readonly id: string
  /** The operators of the stage that directly follow it. The application waits for them. */
  readonly next: readonly string[]
}

/** Keeps messages small. An application that ends too early only causes another one to start. */
const mostSuccessors = 100

const stagesByPlan = new WeakMap<DagPlan, ReadonlyMap<number, StagePlace>>()

export const usesSpark = (algoName: string): boolean => algoName.startsWith('algo_dc_')

/**
 * Returns undefined for an operator that shares its application with no other. Stages follow from the plan and are not
 * stored in it, so DAG versions of earlier releases have them too.
 */
export function stageOf(plan: DagPlan, operator: PlanOperator): StagePlace | undefined {
  if (!canShare(operator)) return undefined
  let stages = stagesByPlan.get(plan)
  if (stages === undefined) stagesByPlan.set(plan, (stages = findStages(plan)))
  return stages.get(operator.ordinal)
}

/** The items of a `for_each` are meant to spread over the cluster. */
const canShare = ({ executor, algoName, forEach, itemOf }: PlanOperator): boolean =>
  executor === 'dc' && usesSpark(algoName) && forEach === undefined && itemOf === undefined

/** Plans keep the key order of their documents. */
const applicationOf = ({ platform, resources, conf = {} }: PlanOperator): string =>
  JSON.stringify([
    platform,
    [resources?.milliCpu, resources?.memoryMib, resources?.gpu],
    Object.entries(conf).toSorted(([a], [b]) => (a < b ? -1 : 1)),
  ])

function findStages({ operators }: DagPlan): Map<number, StagePlace> {
  const applications = operators.map((operator) => (canShare(operator) ? applicationOf(operator) : null))
  const stages = new Map<number, StagePlace>()
  for (const first of operators) {
    const application = applications[first.ordinal]
    if (application === null || stages.has(first.ordinal)) continue
    const peersAmong = (ordinals: readonly number[]): PlanOperator[] =>
      ordinals.flatMap((ordinal) => (applications[ordinal] === application && operators[ordinal]) || [])
    // A set also visits the members that are added while it is iterated.
    const members = new Set([first])
    for (const { upstream, downstream } of members)
      for (const peer of peersAmong([...upstream, ...downstream])) members.add(peer)
    if (members.size === 1) continue
    for (const { ordinal, downstream } of members) {
      const next = peersAmong(downstream).slice(0, mostSuccessors)
      stages.set(ordinal, { id: first.id, next: next.map(({ id }) => id) })
    }
  }
  return stages
}
