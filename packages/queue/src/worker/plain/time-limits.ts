import type { PlainTask } from './plain-task.ts'
import type { PlainTasksOptions } from './plain-tasks-options.ts'

/** Both limits are in seconds. */
export interface TimeLimits {
  readonly hard: number | null
  readonly soft: number | null
}

/** The call takes precedence over remote control, that over the task, and the task over the worker. */
export const findTimeLimits = (
  { call, task }: PlainTask,
  set: TimeLimits | undefined,
  worker: PlainTasksOptions,
): TimeLimits => ({
  hard: call.timelimit[0] ?? set?.hard ?? task.options.timeLimit ?? worker.timeLimit ?? null,
  soft: call.timelimit[1] ?? set?.soft ?? task.options.softTimeLimit ?? worker.softTimeLimit ?? null,
})
