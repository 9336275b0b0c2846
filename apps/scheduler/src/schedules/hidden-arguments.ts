/** As in the task history, viewers see no arguments. Only admins see those that are sensitive or hold a redacted value. */
import type { ScheduleTargetView, ScheduleView } from '@celeriac/contracts'
import { AppError, maskedValue, mayUse, type ScheduleRecord } from '@celeriac/core'
import { isDeepStrictEqual } from 'node:util'
import type { Caller } from '../http/caller.ts'
import type { DeclaredTasks } from './declared-tasks.ts'

const mask = (
  args: readonly unknown[],
  kwargs: object,
): { args: string[]; kwargs: Record<string, string> } => ({
  args: args.map(() => maskedValue),
  kwargs: Object.fromEntries(Object.keys(kwargs).map((name) => [name, maskedValue])),
})

export async function hideArguments(
  view: ScheduleView,
  caller: Caller | null,
  declaredTasks: DeclaredTasks,
): Promise<ScheduleView> {
  const { args, kwargs = {}, form: _form, ...target } = view.target
  if (!Array.isArray(args) || args.length + Object.keys(kwargs as object).length === 0) return view
  const task = target['task'] as string
  const isPrivate = async (): Promise<boolean> =>
    (await declaredTasks.isSensitive(task)) || declaredTasks.isRedacted(task, args, kwargs)
  const mayRead =
    caller !== null && (mayUse(caller, 'admin') || (mayUse(caller, 'editor') && !(await isPrivate())))
  return mayRead
    ? view
    : { ...view, target: { ...target, ...mask(args, kwargs as object) }, arguments_hidden: true }
}

/**
 * A target that is sent back as it was shown keeps its arguments. They must not reach another task or queue, which could reveal
 * them. @throws AppError VALIDATION_SCHEDULE_INVALID
 */
export function restoreArguments(
  given: ScheduleTargetView,
  { target: stored }: ScheduleRecord,
): ScheduleTargetView {
  if ('dag' in given || stored.kind === 'dag') return given
  const hasMask = ({ args, kwargs }: typeof given | typeof stored): boolean =>
    [...args, ...Object.values(kwargs)].includes(maskedValue)
  if (!hasMask(given) || hasMask(stored)) return given
  const { task, queue, args, kwargs, form: _form, ...options } = given
  if (
    !isDeepStrictEqual(
      { task, queue, args, kwargs },
      { task: stored.task, queue: stored.queue, ...mask(stored.args, stored.kwargs) },
    )
  )
    throw new AppError(
      'VALIDATION_SCHEDULE_INVALID',
      `${maskedValue} stands for a hidden argument; to change the task, its queue or an argument, give all arguments again`,
    )
  return {
    ...options,
    task,
    queue,
    args: [...stored.args],
    kwargs: stored.kwargs,
    ...(stored.form && { form: stored.form }),
  }
}
