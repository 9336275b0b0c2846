import {
  bodyOf,
  decodeTaskJson,
  jsonContent,
  newCall,
  readTask,
  writeTask,
  type TaskCall,
} from '@celeriac/celery/protocol'
import {
  AppError,
  partOf,
  stringifyExact,
  type Delivery,
  type JsonObject,
  type JsonValue,
  type OutgoingMessage,
  type RunTimes,
  type ValueForm,
} from '@celeriac/core'
import { z } from 'zod'
import { compileOnce, jsonObject, parseWith } from './json-body.ts'
import { leaseHeader } from './names.ts'
import { versionHeader } from './versions.ts'

type SharedField = 'id' | 'task' | 'rootId' | 'parentId' | 'retries' | 'timelimit' | 'eta' | 'expires'

/** The engine and its workers use this part of a Celery call. Its arguments are plain JSON. */
export interface TaskMessage extends Pick<TaskCall, SharedField> {
  readonly args: readonly JsonValue[]
  readonly kwargs: JsonObject
  /** The form of `{ args, kwargs }`, which goes into their JSON text. @default none */
  readonly form?: ValueForm | undefined
  readonly replyTo: string
  readonly origin: string
  readonly expirationMs?: number
  /** The sender knows leases: a worker may ack the task while it runs. @default false */
  readonly isLeasable?: boolean
  /** This is the version of our own format inside the task. Celery's own tasks have none. @default none */
  readonly version?: number | undefined
  /** A plain task gets the times of its run as headers, which Celery shows on its request. @default none */
  readonly times?: RunTimes | undefined
  /** These are called with what the task returned. @default none */
  readonly callbacks?: readonly TaskSignature[]
  /** These are called with the id of the task when it has failed for good. @default none */
  readonly errbacks?: readonly TaskSignature[]
}

/** Celery writes a call that is yet to be made in this form. The `options` are those of `apply_async`. */
export interface TaskSignature {
  readonly task: string
  readonly args: readonly JsonValue[]
  readonly kwargs: JsonObject
  readonly options: JsonObject
  readonly subtask_type: string | null
  readonly immutable: boolean
}

const ownHeadersSchema = z.object({
  [leaseHeader]: z.boolean().nullish(),
  [versionHeader]: z.number().nullish(),
})

const reprLimit = 1_024

/** Addresses a task to `queue` through the default exchange. */
export function encodeTaskMessage(task: TaskMessage, queue: string): OutgoingMessage {
  const call: TaskCall = {
    ...newCall(task.id, task.task, task.args, task.kwargs),
    rootId: task.rootId,
    parentId: task.parentId,
    replyTo: task.replyTo,
    retries: task.retries,
    timelimit: task.timelimit,
    eta: task.eta,
    expires: task.expires,
    origin: task.origin,
    argsrepr: task.args.length === 0 ? '[]' : JSON.stringify(task.args).slice(0, reprLimit),
    kwargsrepr: kwargsRepr(task.kwargs),
    callbacks: (task.callbacks ?? null) as TaskCall['callbacks'],
    errbacks: (task.errbacks ?? null) as TaskCall['errbacks'],
  }
  const form = task.form && { '.0': partOf(task.form, 'args'), '.1': partOf(task.form, 'kwargs') }
  const content = jsonContent(stringifyExact({ value: bodyOf(call) as JsonValue, form }))
  const message = writeTask(call, { exchange: '', routingKey: queue }, content)
  if (task.expirationMs !== undefined) message.expirationMs = task.expirationMs
  if (task.isLeasable === true) message.headers[leaseHeader] = true
  if (task.version !== undefined) message.headers[versionHeader] = task.version
  if (task.times !== undefined)
    for (const name of ['due_at', 'interval_start', 'interval_end'] as const)
      message.headers[`celeriac_${name}`] = task.times[name]
  return message
}

/** Most tasks have the same names as the one before, and thousands of them may wait for their confirms. */
let lastKwargs = { names: [] as readonly string[], repr: '{}' }

/** Shows the names only, because values may be large or private and monitors show the repr to everyone. */
function kwargsRepr(kwargs: JsonObject): string {
  const names = Object.keys(kwargs)
  const known = lastKwargs.names
  if (names.length !== known.length || names.some((name, index) => name !== known[index]))
    lastKwargs = { names, repr: `{${names.map((name) => `'${name}': …`).join(', ')}}`.slice(0, reprLimit) }
  return lastKwargs.repr
}

/** Reads a delivery as a task. Throws BROKER_MESSAGE_MALFORMED with every problem. */
export function decodeTaskMessage(delivery: Delivery): TaskMessage {
  const headers = parseWith(compileOnce(ownHeadersSchema), delivery.headers ?? {}, 'headers')
  if (delivery.contentType !== 'application/json')
    throw new AppError('BROKER_MESSAGE_MALFORMED', 'the content type of the task is not accepted', {
      details: { content_type: delivery.contentType ?? null, accepted: ['application/json'] },
    })
  const call = readTask(delivery, decodeTaskJson(delivery.body))
  const version = headers[versionHeader]
  return {
    id: call.id,
    task: call.task,
    args: call.args as readonly JsonValue[],
    kwargs: parseWith(jsonObject, call.kwargs, 'kwargs'),
    rootId: call.rootId,
    parentId: call.parentId,
    replyTo: call.replyTo ?? '',
    retries: call.retries,
    timelimit: call.timelimit,
    eta: call.eta,
    expires: call.expires,
    origin: call.origin ?? '',
    isLeasable: headers[leaseHeader] === true,
    ...(version == null ? {} : { version }),
  }
}
