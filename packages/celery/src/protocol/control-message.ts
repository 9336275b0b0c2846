import {
  maxTaskBytes,
  type Delivery,
  type JsonObject,
  type JsonValue,
  type OutgoingMessage,
} from '@celeriac/core'
import { z } from 'zod'
import { decodeJsonBody, encodeJsonBody, jsonObject, parseWith } from './json-body.ts'

/** This is Celery's remote control (kombu's pidbox), as far as the platform itself uses it. */
const controlSchema = z.looseObject({
  method: z.string().min(1),
  arguments: jsonObject.nullish(),
  destination: z.array(z.string()).nullish(),
  pattern: z.string().nullish(),
  matcher: z.string().nullish(),
  ticket: z.string().nullish(),
  reply_to: z.object({ exchange: z.string(), routing_key: z.string() }).nullish(),
})

export interface ControlMessage {
  readonly method: string
  readonly arguments: JsonObject
  /** The message is meant for these nodes, or for all when this is null. */
  readonly destination: readonly string[] | null
  /** Without a destination, this glob selects the nodes. With the matcher `pcre` it is a regular expression. */
  readonly pattern: string | null
  readonly matcher: string | null
  readonly ticket: string | null
  readonly replyTo: { readonly exchange: string; readonly routingKey: string } | null
}

/** Schedulers answer a `hello` that is sent to the reply exchange with this routing key. They list the stored revocations. */
export const schedulerHelloKey = 'celeriac.revocations'

/** The address and content type of a JSON message for every queue of a fanout exchange, of which there may be none. */
export const jsonBroadcast = (exchange: string): Omit<OutgoingMessage, 'body'> => ({
  exchange,
  routingKey: '',
  mandatory: false,
  contentType: 'application/json',
  contentEncoding: 'utf-8',
})

const encodeBroadcast = (exchange: string, method: string, given: JsonObject): OutgoingMessage => ({
  ...jsonBroadcast(exchange),
  headers: { clock: 0, expires: 0 },
  body: encodeJsonBody({ method, arguments: given, destination: null, pattern: null, matcher: null }),
})

/** Tells every worker to drop these tasks, and to stop them where they run. */
export const encodeRevoke = (
  exchange: string,
  taskIds: readonly string[],
  isStored = false,
): OutgoingMessage =>
  encodeBroadcast(exchange, 'revoke', {
    task_id: [...taskIds],
    terminate: true,
    signal: 'SIGTERM',
    ...(isStored && { celeriac_stored: true }),
  })

/** Asks every worker to send a heartbeat at once. */
export const encodeHeartbeatRequest = (exchange: string): OutgoingMessage =>
  encodeBroadcast(exchange, 'heartbeat', {})

/** Throws BROKER_MESSAGE_MALFORMED. */
export function decodeControlMessage(delivery: Delivery): ControlMessage {
  const message = parseWith(controlSchema, decodeJsonBody(delivery.body), 'control')
  return {
    method: message.method,
    arguments: message.arguments ?? {},
    destination: message.destination ?? null,
    pattern: message.pattern ?? null,
    matcher: message.matcher ?? null,
    ticket: message.ticket ?? null,
    replyTo: message.reply_to
      ? { exchange: message.reply_to.exchange, routingKey: message.reply_to.routing_key }
      : null,
  }
}

/** Encodes the answer of one node to a control message that asked for one. */
export const encodeControlReply = (
  to: NonNullable<ControlMessage['replyTo']>,
  ticket: string | null,
  node: string,
  reply: JsonValue,
  clock = 0,
): OutgoingMessage => ({
  exchange: to.exchange,
  routingKey: to.routingKey,
  mandatory: false,
  contentType: 'application/json',
  contentEncoding: 'utf-8',
  headers: { ticket, clock },
  body: encodeJsonBody({ [node]: reply }),
  // A worker's list of tasks or revocations can be long.
  maxBytes: maxTaskBytes,
})
