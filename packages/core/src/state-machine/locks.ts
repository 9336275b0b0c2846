/** An attempt of an operator with a `lock` begins in `waiting`, without a start, and is ready once it holds the lock. */
import type { PlanOperator } from '../plans/plan.ts'
import type { OperatorTask } from '../runs/run.ts'

/** How long each renewal lets a holder run. It outlasts a scheduler's restart, and a command's longest `stop_grace_s`. */
export const lockTermMs = 30_000

/** The items of a `for_each` take its lock, one at a time. */
export const lockOf = (operator?: PlanOperator): string | undefined =>
  operator?.forEach === undefined ? operator?.lock : undefined

export const awaitedLock = (operator: PlanOperator | undefined, task: OperatorTask): string | undefined =>
  task.state === 'waiting' && task.startedAt === null ? lockOf(operator) : undefined
