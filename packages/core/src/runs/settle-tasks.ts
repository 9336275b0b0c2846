import type { Choice } from '../plans/choose-operators.ts'
import { isEmptyTrail } from './dataset-trail.ts'
import type { DagPlan, PlanOperator } from '../plans/plan.ts'
import type { FieldChange } from './reuse.ts'
import type { DatasetTrail, OperatorTask, SettledTask } from './run.ts'
import { concealResult } from '../values/sensitivity.ts'
import { silenceVerdicts } from '../verdicts/result-verdicts.ts'

const nothing = { outputs: {}, metrics: {}, compat: [] } as const

/** The task as a partial run takes it from the run `runId`, or null if it has no outcome to give. */
export function takenTask(
  ordinal: number,
  { state, result, sensitivity }: OperatorTask,
  runId: string,
  changes: readonly FieldChange[],
  trail?: DatasetTrail,
): SettledTask | null {
  const earlier = result?.reuse
  if ((state !== 'succeeded' && state !== 'skipped') || earlier?.kind === 'left_out') return null
  const isTaken = earlier?.kind === 'taken'
  const reuse = {
    kind: 'taken',
    run: (isTaken || earlier?.kind === 'hit' ? earlier.run : undefined) ?? runId,
    // Outputs that were out of date when they were taken stay so.
    changes: [...((isTaken ? earlier.changes : undefined) ?? []), ...changes],
  } as const
  if (result === null) return { ordinal, state, attempt: 0, result: { reuse, ...nothing } }
  // A model version or a data set belongs to the run that registered it.
  const {
    deployment: _deployed,
    written_dataset: _written,
    model_days: _days,
    datasets: _trail,
    ...kept
  } = result
  return {
    ordinal,
    state,
    attempt: 1,
    ...(sensitivity && { sensitivity }),
    result: { ...kept, reuse, ...(trail && !isEmptyTrail(trail) && { datasets: trail }) },
  }
}

/** The tasks that a partial run does not run. What lies upstream is taken if `take` has it, and the rest is left out. */
export const settleTasks = (
  plan: DagPlan,
  { running, before }: Choice,
  take: (operator: PlanOperator) => SettledTask | null,
): SettledTask[] =>
  plan.operators
    .filter(({ ordinal }) => !running.has(ordinal))
    .map((operator) => {
      const taken = before.has(operator.ordinal) ? take(operator) : null
      if (taken === null) return leftOut(operator.ordinal)
      // The operator may have been declared sensitive only after the run that it is taken from.
      const sensitivity = operator.sensitivity === 'all' ? 'all' : (taken.sensitivity ?? operator.sensitivity)
      const result = silenceVerdicts(taken.result, operator)
      return sensitivity === undefined
        ? { ...taken, result }
        : { ...taken, sensitivity, result: concealResult(result, sensitivity) }
    })

const leftOut = (ordinal: number): SettledTask => ({
  ordinal,
  state: 'skipped',
  attempt: 0,
  result: { skipped: 'left out of this run', reuse: { kind: 'left_out' }, ...nothing },
})
