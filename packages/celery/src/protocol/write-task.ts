import type { JsonObject, OutgoingMessage } from '@celeriac/core'
import type { Mutable } from './defined.ts'
import type { TaskCall, TaskRoute } from './task-call.ts'
import type { TaskValue } from './task-value.ts'

/** A body travels with the two properties that say what it is. */
export interface EncodedBody {
  readonly contentType: string
  readonly contentEncoding: string
  readonly body: Uint8Array
}

export const bodyOf = ({
  args,
  kwargs,
  callbacks,
  errbacks,
  chain,
  chord,
}: TaskCall): readonly TaskValue[] => [args, kwargs, { callbacks, errbacks, chain, chord }]

/** Senders assign rare properties to the message, because a spread for each would be half of what a message costs. */
type WrittenTask = Mutable<OutgoingMessage> & { headers: Mutable<JsonObject> }

/**
 * Writes a call in protocol 2, as Celery's `as_task_v2` does. A transient call is one whose sender waits for the answer:
 * the broker does not store it, and it goes without the priority and the headers that it has no use for.
 */
export function writeTask(
  call: TaskCall,
  route: Pick<TaskRoute, 'exchange' | 'routingKey'>,
  content: EncodedBody,
  mode: 'persistent' | 'transient' = 'persistent',
): WrittenTask {
  const persistent = mode === 'persistent'
  const message: WrittenTask = {
    exchange: route.exchange,
    routingKey: route.routingKey,
    contentType: content.contentType,
    contentEncoding: content.contentEncoding,
    body: content.body,
    persistent,
    correlationId: call.id,
    headers: persistent ? headersOf(call) : transientHeadersOf(call),
  }
  if (persistent) message.priority = call.priority
  if (call.replyTo !== null) message.replyTo = call.replyTo
  const { app_id: appId, message_id: messageId, type } = call.properties
  if (appId !== undefined) message.appId = appId
  if (messageId !== undefined) message.messageId = messageId
  if (type !== undefined) message.type = type
  return message
}

/**
 * The two headers of stamps are left to senders that have stamps; Celery before 5.3 does not send them either. V8 turns a
 * table of more than 19 entries into a dictionary when it is read one by one, which costs the reader several times as much.
 */
const headersOf = (call: TaskCall): Mutable<JsonObject> => ({
  lang: 'py',
  task: call.task,
  id: call.id,
  shadow: call.shadow,
  eta: call.eta,
  expires: call.expires,
  group: call.group,
  group_index: call.groupIndex,
  retries: call.retries,
  timelimit: call.timelimit,
  root_id: call.rootId,
  parent_id: call.parentId,
  argsrepr: call.argsrepr ?? null,
  kwargsrepr: call.kwargsrepr ?? null,
  origin: call.origin,
  ignore_result: call.ignoreResult,
  replaced_task_nesting: call.replacedTaskNesting,
})

const transientHeadersOf = (call: TaskCall): Mutable<JsonObject> => ({
  lang: 'py',
  task: call.task,
  id: call.id,
  root_id: call.rootId,
  parent_id: call.parentId,
  group: call.group,
  retries: call.retries,
  timelimit: call.timelimit,
  eta: call.eta,
  expires: call.expires,
  argsrepr: call.argsrepr ?? null,
  kwargsrepr: call.kwargsrepr ?? null,
  origin: call.origin,
})

/** Addresses the state of a task to the queue of its caller, as Celery's `rpc://` backend does. */
export const writeResult = (taskId: string, replyTo: string, body: Uint8Array): Mutable<OutgoingMessage> => ({
  exchange: '',
  routingKey: replyTo,
  contentType: 'application/json',
  contentEncoding: 'utf-8',
  persistent: true,
  priority: 0,
  correlationId: taskId,
  body,
})
