import { isTaskObject, stepFailedName, type TaskValue } from '@celeriac/celery'

type Followers = Readonly<Partial<Record<'errbacks' | 'chain' | 'chord', unknown>>>

const deepest = 100

/** Tells whether a call's failure goes to a durable parent. Only the parent is retried, or the call would run twice. */
export const answersStep = ({ errbacks, chain, chord }: Followers): boolean =>
  leadsToAnswer([errbacks, chain, chord] as TaskValue, 0)

function leadsToAnswer(value: TaskValue | undefined, depth: number): boolean {
  if (depth > deepest) return false
  if (Array.isArray(value)) return value.some((each: TaskValue) => leadsToAnswer(each, depth + 1))
  if (!isTaskObject(value)) return false
  const { task, options, kwargs, subtask_type: kind } = value
  const linked = isTaskObject(options) ? [options['link_error'], options['chain'], options['chord']] : []
  const inner = typeof kind === 'string' && isTaskObject(kwargs) ? [kwargs['tasks'], kwargs['body']] : []
  return task === stepFailedName || [...linked, ...inner].some((each) => leadsToAnswer(each, depth + 1))
}
