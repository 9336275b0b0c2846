import { isFinally, reachOperators, type DagPlan, type PlanOperator } from '@celeriac/core'
import { show } from '../../values/show-value.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { DagShape } from '../read-shape.ts'
import { present } from '../yaml/yaml-tree.ts'

/** Reads `cleans_up`, with which a `finally` operator names the setups that it undoes. */
export function withSetups(plan: DagPlan, shape: DagShape, problems: ProblemList): DagPlan {
  const read = (operator: PlanOperator): PlanOperator => {
    const details = shape.details.get(operator.id)?.node
    const written = details?.kind === 'mapping' ? present(details, 'cleans_up')?.value : undefined
    if (written === undefined) return operator
    const path = ['dag', 'operator_details', operator.id, 'cleans_up']
    const refuse = (message: string): [] => {
      problems.add({ code: 'invalid_value', message, path })
      return []
    }
    if (!isFinally(operator, plan)) refuse('cleans_up needs trigger_rule: finally')
    const before = [...reachOperators(plan, operator.upstream, ({ upstream }) => upstream)]
    const cleansUp = [written].flat().flatMap((name) => {
      const id = typeof name === 'number' ? String(name) : name
      const setup = before.find((ordinal) => plan.operators[ordinal]?.id === id)
      return (
        setup ??
        refuse(`cleans_up takes operators upstream of ${show(operator.id)}, and ${show(name)} is not one`)
      )
    })
    return { ...operator, cleansUp }
  }
  return { ...plan, operators: plan.operators.map(read) }
}
