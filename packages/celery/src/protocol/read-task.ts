import { AppError, type JsonObject, type JsonValue, type MessageProperties } from '@celeriac/core'
import { isBrokerHeader } from './broker-headers.ts'
import { defined, type Mutable } from './defined.ts'
import { problemsOf } from './json-body.ts'
import { bodyV1Schema, bodyV2Schema, isPlainBodyV2, isTaskObject, type TaskBody } from './task-body.ts'
import type { TaskCall } from './task-call.ts'
import { protocolHeaders, readHeaders, taskHeadersSchema, type TaskHeaders } from './task-headers.ts'
import type { TaskObject, TaskValue } from './task-value.ts'

/**
 * Reads a message whose body is deserialized already. It may follow protocol 2, protocol 1, or the hybrid of both that a
 * Celery 3.1 sender writes in compatibility mode.
 * @throws AppError BROKER_MESSAGE_MALFORMED with every problem
 */
export function readTask(delivery: MessageProperties, wireBody: unknown): TaskCall {
  const isV1 = isTaskObject(wireBody)
  // In a hybrid message the headers have the last word.
  const wireHeaders = isV1 ? { ...headersOfV1(wireBody), ...delivery.headers } : (delivery.headers ?? {})
  const headers = readHeaders(wireHeaders)
  if (headers !== null && isPlainBodyV2(wireBody)) return callOf(delivery, headers, wireBody)
  const body = (isV1 ? bodyV1Schema : bodyV2Schema).safeParse(wireBody)
  if (headers !== null && body.success) return callOf(delivery, headers, body.data)
  const problems = problemsOf({ headers: taskHeadersSchema.safeParse(wireHeaders).error, body: body.error })
  throw new AppError('BROKER_MESSAGE_MALFORMED', 'the message is not a task', { details: { problems } })
}

/** Protocol 1 has its headers in the body, calls the group `taskset`, and knows none of the newer headers. */
function headersOfV1(body: TaskObject): TaskObject {
  const newer = { ignore_result: null, replaced_task_nesting: null, stamped_headers: null, stamps: null }
  const { taskset, group = null } = body
  return { ...body, ...newer, group: typeof taskset === 'string' ? taskset : group }
}

/**
 * Makes a call that has Celery's default in every other field. Senders assign or spread what they know over it. That is
 * fast as long as they add no key: V8 then copies the object in one piece.
 */
export const newCall = (
  id: string,
  task: string,
  args: readonly TaskValue[],
  kwargs: TaskObject,
): Mutable<TaskCall> => ({ ...blankCall, id, rootId: id, task, args, kwargs, stamps: {} })

/** Every call is made here, so this is the one list of its fields and their defaults. */
function callOf(
  delivery: MessageProperties,
  headers: TaskHeaders,
  [args, kwargs, embed]: TaskBody,
): TaskCall {
  return {
    id: headers.id,
    task: headers.task,
    args,
    kwargs: kwargs ?? {},
    rootId: headers.root_id ?? headers.id,
    parentId: headers.parent_id ?? null,
    group: headers.group ?? null,
    groupIndex: headers.group_index ?? null,
    retries: headers.retries ?? 0,
    eta: headers.eta ?? null,
    expires: headers.expires ?? null,
    timelimit: headers.timelimit ?? [null, null],
    shadow: headers.shadow ?? null,
    origin: headers.origin ?? null,
    argsrepr: headers.argsrepr ?? null,
    kwargsrepr: headers.kwargsrepr ?? null,
    ignoreResult: headers.ignore_result ?? false,
    replacedTaskNesting: headers.replaced_task_nesting ?? 0,
    stampedHeaders: headers.stamped_headers ?? null,
    stamps: (headers.stamps ?? {}) as TaskObject,
    headers: userHeaders(delivery.headers ?? {}),
    replyTo: delivery.replyTo === undefined || delivery.replyTo === '' ? null : delivery.replyTo,
    priority: delivery.priority ?? 0,
    properties: propertiesOf(delivery),
    callbacks: embed?.callbacks ?? null,
    errbacks: embed?.errbacks ?? null,
    chain: embed?.chain ?? null,
    chord: embed?.chord ?? null,
  }
}

/** Picks the headers that belong neither to the protocol nor to the broker. A retry sends these again. */
function userHeaders(headers: JsonObject): TaskObject {
  // A plain loop is used because this runs for every message, and most have no such header.
  const own: Record<string, TaskValue> = {}
  for (const name in headers)
    if (!protocolHeaders.has(name) && !isBrokerHeader(name)) own[name] = headers[name] as JsonValue
  return own
}

const noProperties: TaskCall['properties'] = Object.freeze({})

const propertiesOf = ({ appId, messageId, type }: MessageProperties): TaskCall['properties'] =>
  (appId ?? messageId ?? type) === undefined
    ? noProperties
    : defined({ app_id: appId, message_id: messageId, type })

const blankCall = callOf({}, { id: '', task: '' }, [[], null, null])
