/** A `finally` operator undoes a setup, so a rerun of the work between the two has to repeat that setup. */
import type { DagPlan, PlanOperator } from '../plans/plan.ts'
import type { OperatorTask } from '../runs/run.ts'
import { isFinally, reachOperators } from '../plans/upstream.ts'

interface RunSoFar {
  readonly plan: DagPlan
  readonly tasks: readonly OperatorTask[]
}

export interface UndoneSetup {
  readonly setup: number
  readonly cleanup: number
  /** False if the cleanup names no setups, and this one merely looks like one. */
  readonly isNamed: boolean
}

const upstreamOf = ({ upstream }: PlanOperator): readonly number[] => upstream

/** It neither takes nor gives a table or a model, so it is there for its effect. */
const mayBeSetup = (operator: PlanOperator, plan: DagPlan): boolean =>
  operator.inputs.length === 0 &&
  (operator.wait ?? operator.condition) === undefined &&
  !operator.downstream.some((each) =>
    plan.operators[each]?.inputs.some(({ from }) => from === operator.ordinal),
  )

function listWork({ plan }: RunSoFar, chosen: ReadonlySet<number>): number[] {
  return [...chosen].filter((ordinal) => {
    const operator = plan.operators[ordinal]
    return operator !== undefined && operator.condition === undefined && !isFinally(operator, plan)
  })
}

/** The setups that the `chosen` operators need, and that a cleanup has undone since they succeeded. */
export function listUndoneSetups(run: RunSoFar, chosen: ReadonlySet<number>): UndoneSetup[] {
  const { plan, tasks } = run
  const cleanups = plan.operators.filter(
    (each) =>
      (each.itemOf ?? each.condition) === undefined &&
      isFinally(each, plan) &&
      (tasks[each.ordinal]?.startedAt ?? null) !== null,
  )
  if (cleanups.length === 0) return []
  const needed = reachOperators(plan, listWork(run, chosen), upstreamOf)
  const guess = (cleanup: number): number[] =>
    [...reachOperators(plan, [cleanup], upstreamOf)].filter((each) => {
      const operator = plan.operators[each]
      return operator !== undefined && !isFinally(operator, plan) && mayBeSetup(operator, plan)
    })
  return cleanups.flatMap(({ ordinal: cleanup, cleansUp }) =>
    (cleansUp ?? guess(cleanup))
      .filter((setup) => needed.has(setup) && !chosen.has(setup) && tasks[setup]?.state === 'succeeded')
      .toSorted((a, b) => a - b)
      .map((setup) => ({ setup, cleanup, isNamed: cleansUp !== undefined })),
  )
}

/** The setups, the operators that lead from them to the `chosen` ones, and their cleanups. */
export function listRepeated(
  run: RunSoFar,
  chosen: ReadonlySet<number>,
  undone: readonly UndoneSetup[],
): number[] {
  if (undone.length === 0) return []
  const needed = reachOperators(run.plan, listWork(run, chosen), upstreamOf)
  const setups = undone.map(({ setup }) => setup)
  const following = reachOperators(run.plan, setups, ({ downstream }) => downstream)
  return [...[...following].filter((each) => needed.has(each)), ...undone.map(({ cleanup }) => cleanup)]
}
