/** All tasks of a canvas share one instance. It is written into their signatures, so it passes through any worker. */
import {
  callHeader,
  callKeyOf,
  deriveInstance,
  encodeJson,
  innerNodes,
  isTaskObject,
  listOption,
  nodeFromDict,
  parseIdentity,
  readIdentity,
  writeIdentity,
  type CallInstance,
  type CanvasStep,
  type Node,
  type PublishStep,
  type SignatureDict,
  type SignatureOptions,
  type TaskCall,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import type { Instant } from '@celeriac/core'
import { dueHeader } from '../failures/failure-headers.ts'
import { earlierIdsHeader, madeAt, madeHeader } from '../revocation/call-time.ts'
import { withHeaders } from './identify-calls.ts'

type Application = [SignatureDict, SignatureOptions]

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

/** The identity has no time, because each step gets its own when it is published. */
function describeInstance(instance: CallInstance, appliedAt = Number.NaN): TaskObject {
  const needsTime = instance.appliedAt === null && Number.isFinite(appliedAt)
  return {
    [callHeader]: writeIdentity({ instance }),
    ...(needsTime && { [madeHeader]: appliedAt.toFixed(4) }),
  }
}

/** A derived instance has no time of its own, so `appliedAt` tells which revocations came before the canvas. */
export function identifyCanvas(
  [dict, options]: Application,
  instance: CallInstance,
  appliedAt?: Instant,
): Application {
  if (instance.text === '') return [dict, options]
  const added = describeInstance(instance, appliedAt)
  return [addToSignatures(dict, added) as SignatureDict, addToOptions(options as TaskObject, added, false)]
}

/** The replacement of a call, and a member that it adds to its chord, belong to that call. */
export const joinCall = (dict: SignatureDict, call: TaskCall): SignatureDict =>
  identifyCanvas([dict, {}], readIdentity(call).instance, madeAt(call))[0]

/** Takes a signature or a list of them. Anything else is left for the worker that reads it to refuse. */
function addToSignatures(value: TaskValue, added: TaskObject): TaskValue {
  if (Array.isArray(value)) return value.map((each: TaskValue) => addToSignatures(each, added))
  if (!isTaskObject(value) || typeof value['task'] !== 'string') return value
  const isTask = !['chain', 'group', 'chord'].some((kind) => kind === value['subtask_type'])
  const options = addToOptions(isTaskObject(value['options']) ? value['options'] : {}, added, isTask)
  if (isTask || !isTaskObject(value['kwargs'])) return { ...value, options }
  const kwargs = { ...value['kwargs'] }
  for (const name of ['tasks', 'header', 'body'])
    if (kwargs[name]) kwargs[name] = addToSignatures(kwargs[name], added)
  return { ...value, options, kwargs }
}

function addToOptions(given: TaskObject, added: TaskObject, isTask: boolean): TaskObject {
  const options = { ...given }
  const { headers } = options
  // Headers of a canvas replace those of its tasks, so they need the identity too.
  if (isTaskObject(headers)) options['headers'] = { ...headers, ...added }
  else if (isTask) options['headers'] = added
  for (const name of ['link', 'link_error', 'chord', 'chain'])
    if (options[name]) options[name] = addToSignatures(options[name], added)
  return options
}

const hasInstance = (node: Node): boolean =>
  parseIdentity(node.options.headers?.[callHeader], null).instance.text !== '' ||
  innerNodes(node).some(hasInstance)

/**
 * Identifies what a handler passes to `ctx.apply` or `ctx.call`. Another run of the handler makes the same call, unless
 * `occasion` differs, as it does for each attempt of a step.
 */
export function identifyChild(
  parent: TaskCall,
  given: Application,
  now: Instant,
  occasion = '',
): Application {
  const [dict, options] = given
  const node = nodeFromDict(dict)
  if (!hasChosenId(node, options) || hasInstance(node)) return given
  const content = encodeJson(dict, { nonFinite: 'write' })
  return identifyCanvas(given, deriveInstance(callKeyOf(parent) + occasion, content), now)
}

/** Python may have chosen any id of its canvas, so the tasks that follow such a call take its derived instance. */
export function inheritInstance(step: PublishStep, parent: TaskCall): PublishStep {
  const { instance } = readIdentity(parent)
  if (instance.text === '' || instance.appliedAt !== null) return step
  const own = readIdentity(step.call)
  if (own.instance.text !== '' || own.id !== null) return step
  return withHeaders(step, { [callHeader]: writeIdentity({ time: own.time, instance }) })
}

/** A retry keeps its identity, also if the handler gives it other headers. */
export function keepIdentity(steps: readonly CanvasStep[], { headers }: TaskCall): readonly CanvasStep[] {
  const kept = Object.fromEntries(Object.entries(headers).filter(([name]) => identityHeaders.has(name)))
  return steps.map((step) => (step.kind === 'publish' ? withHeaders(step, kept) : step))
}

const identityHeaders = new Set([callHeader, madeHeader, earlierIdsHeader, dueHeader])
