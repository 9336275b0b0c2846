/** All tasks of a canvas share one salt. It is written into their signatures, so it passes through any worker. */
import {
  callHeader,
  deriveSalt,
  encodeJson,
  identifyCall,
  innerNodes,
  isTaskObject,
  listOption,
  nodeFromDict,
  parseStamp,
  readSaltTime,
  readStamp,
  writeIdentity,
  type CanvasStep,
  type Node,
  type PublishStep,
  type SignatureDict,
  type SignatureOptions,
  type TaskCall,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import { withStamp } from './stamp-calls.ts'

const linksChosenId = (links: SignatureOptions['link']): boolean =>
  links != null && listOption(links).some((link) => link.options?.task_id != null)

const namesTask = ({ kind }: Node, options: SignatureOptions): boolean =>
  (kind !== 'group' && options.task_id != null) ||
  linksChosenId(options.link) ||
  linksChosenId(options.link_error)

/** Tells whether the program has chosen the id of any task, and so may have used it before. */
export const hasChosenId = (node: Node, options?: SignatureOptions): boolean =>
  (options !== undefined && namesTask(node, options)) ||
  namesTask(node, node.options) ||
  innerNodes(node).some((inner) => hasChosenId(inner))

/** The stamps have no time, because each step gets its own when it is published. */
export function saltCanvas(
  dict: SignatureDict,
  options: SignatureOptions,
  salt: string,
): [SignatureDict, SignatureOptions] {
  if (salt === '') return [dict, options]
  const stamp = writeIdentity(null, salt)
  return [saltSignatures(dict, stamp) as SignatureDict, saltOptions(options as TaskObject, stamp, false)]
}

/** Takes a signature or a list of them. Anything else is left for the worker that reads it to refuse. */
function saltSignatures(value: TaskValue, stamp: string): TaskValue {
  if (Array.isArray(value)) return value.map((each: TaskValue) => saltSignatures(each, stamp))
  if (!isTaskObject(value) || typeof value['task'] !== 'string') return value
  const isTask = !['chain', 'group', 'chord'].some((kind) => kind === value['subtask_type'])
  const options = saltOptions(isTaskObject(value['options']) ? value['options'] : {}, stamp, isTask)
  if (isTask || !isTaskObject(value['kwargs'])) return { ...value, options }
  const kwargs = { ...value['kwargs'] }
  for (const name of ['tasks', 'header', 'body'])
    if (kwargs[name]) kwargs[name] = saltSignatures(kwargs[name], stamp)
  return { ...value, options, kwargs }
}

function saltOptions(given: TaskObject, stamp: string, isTask: boolean): TaskObject {
  const options = { ...given }
  const { headers } = options
  // Headers of a canvas replace those of its tasks, so they need the stamp too.
  if (isTaskObject(headers)) options['headers'] = { ...headers, [callHeader]: stamp }
  else if (isTask) options['headers'] = { [callHeader]: stamp }
  for (const name of ['link', 'link_error', 'chord', 'chain'])
    if (options[name]) options[name] = saltSignatures(options[name], stamp)
  return options
}

const isSalted = (node: Node): boolean =>
  parseStamp(node.options.headers?.[callHeader], null).salt !== '' || innerNodes(node).some(isSalted)

/** Salts what a handler passes straight to `ctx.apply`. Another run of the handler gives the same call the same token. */
export function saltChild(
  parent: TaskCall,
  dict: SignatureDict,
  options: SignatureOptions,
): [SignatureDict, SignatureOptions] {
  const node = nodeFromDict(dict)
  if (!hasChosenId(node, options) || isSalted(node)) return [dict, options]
  const content = encodeJson(dict, { nonFinite: 'write' })
  return saltCanvas(dict, options, deriveSalt(identifyCall(parent).token, content))
}

/** Python may have chosen any id of its canvas, so the tasks that follow such a call take its derived salt. */
export function inheritSalt(step: PublishStep, parent: TaskCall): PublishStep {
  const { salt } = readStamp(parent)
  if (salt === '' || readSaltTime(salt) !== null) return step
  const own = readStamp(step.call)
  return own.salt !== '' || own.isBound ? step : withStamp(step, writeIdentity(own.time, salt))
}

/** A retry keeps its stamp, also if the handler gives it other headers. */
export const keepStamp = (steps: readonly CanvasStep[], { headers }: TaskCall): readonly CanvasStep[] =>
  steps.map((step) => (step.kind === 'publish' ? withStamp(step, headers[callHeader] ?? null) : step))
