import type { PlanOperator } from '../plans/plan.ts'
import type { Run } from '../runs/run.ts'

/** Inside a pool, `fifo` serves the oldest run first, and `fair` the run that holds the fewest slots. */
export const poolModes = ['fifo', 'fair'] as const
export type PoolMode = (typeof poolModes)[number]

/** A group of runs that shares the slots of each executor with the other groups. */
export interface Pool {
  readonly name: string
  readonly weight: number
  /** The pool gets this many slots of each executor before weights count. */
  readonly minShare: number
  readonly mode: PoolMode
  /** At most this many of its operators are sent or run at a time, on all executors together. Null is no limit. */
  readonly maxRunning: number | null
}

export const defaultPoolName = 'default'
export const backfillPoolName = 'backfill'
export const builtInPoolNames: readonly string[] = [backfillPoolName, defaultPoolName]

/** The settings of a pool that nobody has defined. They are Spark's, except that backfills give way to other work. */
export const poolDefaults = (name: string): Pool => ({
  name,
  weight: name === backfillPoolName ? 0.25 : 1,
  minShare: 0,
  mode: 'fifo',
  maxRunning: null,
})

type PlannedRun = Pick<Run, 'head' | 'plan'>

/** An operator's own pool comes first, because its limit may protect something that the operator uses. */
export const poolNameOf = ({ head, plan }: PlannedRun, operator?: PlanOperator): string =>
  operator?.pool ?? head.pool ?? plan.pool ?? defaultPoolName

/** The head start of an operator is added to that of its run. */
export const priorityOf = ({ head, plan }: PlannedRun, operator?: PlanOperator): number =>
  (head.priority ?? plan.priority ?? 0) + (operator?.priority ?? 0)
