import { AppError } from '@celeriac/core'
import { listLimits } from './declared-limits.ts'
import type { TaskLimitOptions } from './limit-options.ts'

/** A handler's request to start no calls of its keys for a while. It crosses between processes. */
export interface KeyHold {
  /** Positions in the task's `listLimits`. */
  readonly limits: readonly number[]
  readonly options: { readonly countdown: number } | { readonly eta: Date }
}

/**
 * Chooses the limits that the `hold` of a retry means. One tenant's refusal must not stop the others, so `true` leaves out
 * the limits without a key, unless the task has only those.
 */
export function planHold(
  task: { readonly name: string; readonly options: object },
  hold: true | string,
  options: KeyHold['options'],
): KeyHold | AppError {
  const all = listLimits(task.name, task.options as TaskLimitOptions)
  const hasKeys = all.some(({ key }) => key !== undefined)
  const limits = all.flatMap(({ name, key }, index) =>
    (hold === true ? key !== undefined || !hasKeys : name === hold) ? [index] : [],
  )
  if (limits.length > 0) return { limits, options }
  const named = hold === true ? '' : ` with the name ${hold}`
  return new AppError(
    'CONFIG_INVALID',
    `${task.name} has no concurrency or rate${named} to hold; declare one, or retry without hold`,
  )
}
