/** Messages of kombu's pidbox, from the asking side. */
import { controlQueue, type Topology } from '@celeriac/broker'
import {
  createSerializers,
  isTaskObject,
  serializerNames,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import { AppError, type Delivery, type JsonObject, type OutgoingMessage } from '@celeriac/core'

const { encode, decode } = createSerializers({ accept: serializerNames, nonFinite: 'write' })

/** Which nodes a command is meant for. @default all */
export interface ControlTarget {
  /** Node names, as `celery@host`. */
  readonly destination?: readonly string[]
  /** Without a destination, the command is for the nodes whose names fit this. */
  readonly pattern?: string
  /** What the pattern is. @default `glob` */
  readonly matcher?: 'glob' | 'pcre'
}

export interface ControlRequest {
  readonly method: string
  readonly arguments: TaskObject
  readonly target?: ControlTarget
  /** Answers go here. Without it none are wanted. */
  readonly replyTo?: { readonly exchange: string; readonly routingKey: string; readonly ticket: string }
  /** Nobody needs to answer after this Unix time in seconds. @default no limit */
  readonly expires?: number
  readonly clock: number
}

/** @throws AppError BROKER_MESSAGE_UNENCODABLE @internal */
export function encodeControlRequest(
  exchange: string,
  request: ControlRequest,
  serializer = 'json',
): OutgoingMessage {
  const { method, target = {}, replyTo = null, expires = 0, clock } = request
  const { destination, pattern, matcher = 'glob' } = target
  const body: TaskObject = {
    method,
    arguments: request.arguments,
    destination: destination ?? null,
    pattern: pattern ?? null,
    matcher: pattern === undefined ? null : matcher,
    ...(replyTo === null
      ? {}
      : {
          ticket: replyTo.ticket,
          reply_to: { exchange: replyTo.exchange, routing_key: replyTo.routingKey },
        }),
  }
  return {
    exchange,
    routingKey: '',
    mandatory: false,
    persistent: false,
    headers: { clock, expires },
    ...encode(body, serializer),
  }
}

/**
 * Encodes a command for the control queue of one worker, so that no other worker receives it. It is unroutable while that
 * worker does not listen. Workers on Redis read only broadcasts. @internal
 */
export const encodeWorkerCommand = (
  topology: Pick<Topology, 'prefix'>,
  worker: string,
  method: string,
  given: TaskObject = {},
): OutgoingMessage => ({
  ...encodeControlRequest('', { method, arguments: given, clock: 0 }),
  routingKey: controlQueue(topology, worker),
  mandatory: true,
})

export interface ControlReply {
  readonly ticket: string
  readonly clock: number | null
  /** The format allows several nodes, but Celery and Celeriac send one. */
  readonly answers: readonly (readonly [node: string, answer: TaskValue])[]
}

/** @throws AppError BROKER_MESSAGE_MALFORMED, BROKER_CONTENT_REFUSED @internal */
export function decodeControlReply({ body, contentType, headers = {} }: Delivery): ControlReply {
  const { ticket, clock }: JsonObject = headers
  const answers = decode(body, contentType)
  if (typeof ticket !== 'string' || !isTaskObject(answers))
    throw new AppError('BROKER_MESSAGE_MALFORMED', 'a reply to remote control has no ticket or no nodes')
  return { ticket, clock: typeof clock === 'number' ? clock : null, answers: Object.entries(answers) }
}
