import {
  isTaskObject,
  markTakesFailure,
  nodeFromDict,
  nodeToDict,
  type PublishStep,
  type SignatureDict,
  type TaskValue,
} from '@celeriac/celery'
import type { DeclaredTasks } from './declared-tasks.ts'

type Call = PublishStep['call']

/** Writes the declared queue and `takesFailure` into each later step and callback, because the worker that sends it may not declare its task. */
export function withLaterQueues(call: Call, tasks: DeclaredTasks): Call {
  const { chain, callbacks, errbacks, chord } = call
  if ((chain ?? callbacks ?? errbacks ?? chord) === null) return call
  const place = (dict: SignatureDict): SignatureDict => placed(dict, tasks) as SignatureDict
  return {
    ...call,
    chain: chain && chain.map(place),
    callbacks: callbacks && callbacks.map(place),
    errbacks: errbacks && errbacks.map(place),
    chord: chord && place(chord),
  }
}

/** Takes a signature or a list of them. Anything else is left for the worker that reads it to refuse. */
function placed(value: TaskValue, tasks: DeclaredTasks, isPlacedAbove = false): TaskValue {
  if (Array.isArray(value)) return value.map((each: TaskValue) => placed(each, tasks, isPlacedAbove))
  if (!isTaskObject(value) || typeof value['task'] !== 'string' || !isTaskObject(value['options']))
    return value
  const options = { ...value['options'] }
  // The queue of a group or chain holds for the tasks in it.
  const isPlaced = isPlacedAbove || Boolean(options['queue'] || options['exchange'] || options['routing_key'])
  for (const name of ['link', 'link_error', 'chord', 'chain'])
    if (options[name]) options[name] = placed(options[name], tasks)
  if (!value['subtask_type'] || !isTaskObject(value['kwargs'])) {
    const { declared } = tasks.find(value['task']) ?? {}
    const queue = isPlaced ? undefined : declared?.queue
    const dict = { ...value, options: queue === undefined ? options : { ...options, queue } }
    return declared?.takesFailure === true ? nodeToDict(markTakesFailure(nodeFromDict(dict))) : dict
  }
  const kwargs = { ...value['kwargs'] }
  for (const name of ['tasks', 'header', 'body'])
    if (kwargs[name]) kwargs[name] = placed(kwargs[name], tasks, isPlaced)
  return { ...value, options, kwargs }
}
