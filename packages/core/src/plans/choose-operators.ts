import { AppError } from '../errors/app-error.ts'
import type { DagPlan, PlanOperator } from './plan.ts'
import type { RunSelection } from '../runs/reuse.ts'
import { isFinally, reachOperators } from './upstream.ts'

/** The operators of a partial run, by ordinal. */
export interface Choice {
  readonly running: ReadonlySet<number>
  /** All others that lie upstream of a running one. */
  readonly before: ReadonlySet<number>
  /** Those of `before` that a running operator waits for or reads. */
  readonly needed: ReadonlySet<number>
}

const sourcesOf = ({ upstream, inputs }: PlanOperator): number[] => [
  ...upstream,
  ...inputs.map(({ from }) => from),
]

/**
 * `from` chooses operators with all that follows them, `to` with all that leads to them, and both together what lies
 * between. `to` includes the cleanup. Throws NOT_FOUND_OPERATOR, and VALIDATION_BODY_INVALID for a selection that contradicts itself.
 */
export function chooseOperators(plan: DagPlan, { from, to, only }: RunSelection): Choice {
  if (only !== undefined && (from ?? to) !== undefined)
    throw invalid('only cannot be combined with from or to')
  const byId = new Map(plan.operators.map(({ id, ordinal }) => [id, ordinal]))
  const ordinalOf = (id: string): number => {
    const ordinal = byId.get(id)
    if (ordinal !== undefined) return ordinal
    throw new AppError('NOT_FOUND_OPERATOR', `the DAG has no operator ${id}`, {
      details: { operator_id: id },
    })
  }
  const limits = [
    only && new Set(only.map(ordinalOf)),
    from && reachOperators(plan, from.map(ordinalOf), ({ downstream }) => downstream),
    to && reachOperators(plan, to.map(ordinalOf), sourcesOf),
  ]
  const running = new Set(
    plan.operators
      .filter(({ ordinal }) => limits.every((limit) => limit?.has(ordinal) ?? true))
      .flatMap(({ ordinal, guard }) => (guard === undefined ? [ordinal] : [ordinal, guard])),
  )
  const stray = [...(from ?? []), ...(to ?? [])].find((id) => !running.has(ordinalOf(id)))
  if (stray !== undefined)
    throw invalid(`${stray} is not on any path from ${from?.join(', ')} to ${to?.join(', ')}`)
  const needed = new Set(
    plan.operators
      .flatMap((operator) => (running.has(operator.ordinal) ? sourcesOf(operator) : []))
      .filter((ordinal) => !running.has(ordinal)),
  )
  const before = reachOperators(plan, needed, (operator) => {
    const sources = sourcesOf(operator)
    // Its old outputs would be mixed with new ones of what they were made from.
    if (sources.some((ordinal) => running.has(ordinal)))
      throw invalid(`${operator.id} is between selected operators; select it too`)
    return sources
  })
  if (to !== undefined) addCleanups(plan, running, before)
  return { running, before, needed }
}

/** Adds the `finally` operators that follow a running one. They treat what is left out as skipped. */
function addCleanups(plan: DagPlan, running: Set<number>, before: ReadonlySet<number>): void {
  const following = reachOperators(plan, running, ({ downstream }) => downstream)
  for (const operator of plan.operators) {
    const { ordinal, guard = ordinal, inputs, cleansUp = [] } = operator
    if (!following.has(ordinal) || !isFinally(operator, plan) || operator.condition !== undefined) continue
    const hasInputs = inputs.every(({ from }) => running.has(from) || before.has(from))
    const hasSetup =
      cleansUp.length === 0 || cleansUp.some((setup) => running.has(setup) || before.has(setup))
    if (hasInputs && hasSetup) running.add(ordinal).add(guard)
  }
}

const invalid = (message: string): AppError => new AppError('VALIDATION_BODY_INVALID', message)
