/**
 * The frames between the worker and the Python processes of a Celery application, in the runner protocol's format.
 * - The parent begins with an `answer` that holds the manifest, or with `refused`. It then answers `start`, `fork`, `ready`, `report`, `signal`, `control` and `fire` in their order,
 *   and says `exited` when a child has gone.
 * - A child connects when it is ready, and answers each `run` with an `end`. It exits when the connection is closed.
 * - With another pool than prefork, the parent connects a second time after `worker_ready`. There it takes many `run`s at once, and `kill` and `grow` with gevent.
 *   It answers each call with an `end` or with `lost`, which name its `job`.
 * - The body of a message follows its frame as raw bytes.
 */
import type { Socket } from 'node:net'
import { headersSentAgain, undelayedRoutingKey } from '@celeriac/broker'
import { crashesHeader, rescuesHeader, returnsHeader } from '@celeriac/celery'
import { callLogSchema } from '@celeriac/contracts/task-messages'
import type { Delivery, JsonObject } from '@celeriac/core'
import { encodeFrame, FrameDecoder } from '@celeriac/python-pool'
import { returnsOf, settledOutcomes } from '@celeriac/queue/worker'
import { z } from 'zod'
import { keyedEndSchema } from './keyed-end.ts'

const shownFields = ['args', 'kwargs', 'result', 'exception_type', 'exception_message', 'traceback'] as const

export const endSchema = z.object({
  kind: z.literal('settled'),
  outcome: z.enum(settledOutcomes),
  acknowledgement: z.enum(['ack', 'reject', 'requeue']),
  reason: z.string().nullable(),
  events: z.array(z.tuple([z.string(), z.record(z.string(), z.json())])),
  shown: z.partialRecord(z.enum(shownFields), z.string().nullable()),
  log: callLogSchema.optional(),
  keyed: keyedEndSchema.optional(),
})

export const childFrameSchema = z.object({ type: z.literal('end'), end: endSchema, rss: z.number() })

export const unforkedFrameSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('end'), job: z.int(), end: endSchema }),
  z.object({ type: z.literal('lost'), job: z.int(), detail: z.string() }),
])

export const parentFrameSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('refused'), problems: z.array(z.string()) }),
  z.object({ type: z.literal('answer'), value: z.unknown().optional(), error: z.string().optional() }),
  z.object({ type: z.literal('exited'), child_id: z.string(), detail: z.string() }),
])

/** Reads frames until one breaks the protocol or `onFrame` throws. The connection is then closed. */
export function readFrames(
  socket: Socket,
  limitBytes: number,
  onFrame: (frame: unknown) => void,
  onFault: (error: unknown) => void,
): void {
  const decoder = new FrameDecoder(limitBytes)
  socket.on('data', (chunk: Buffer) => {
    try {
      decoder.push(chunk)
      for (let frame = decoder.next(); frame !== undefined; frame = decoder.next()) onFrame(frame)
    } catch (error) {
      socket.destroy()
      onFault(error)
    }
  })
  socket.resume()
}

/** @throws AppError if the headers do not fit into a frame; nothing is written then */
export function writeFrame(socket: Socket, frame: object, delivery?: Delivery): void {
  if (delivery === undefined) return void socket.write(encodeFrame(frame))
  const head = encodeFrame({ ...frame, message: describeMessage(delivery), raw_bytes: delivery.body.length })
  socket.write(Buffer.concat([head, delivery.body]))
}

/** `self.retry` would copy these counts to the next attempt. */
const countingHeaders = [returnsHeader, crashesHeader, rescuesHeader]

/** Gives the arguments of kombu's `Message`. */
function describeMessage(delivery: Delivery): object {
  const { queue, exchange, routingKey } = delivery
  const headers: Record<string, JsonObject[string]> = headersSentAgain(delivery.headers)
  for (const name of countingHeaders) if (name in headers) delete headers[name]
  // `self.retry` publishes along the route of the delivery, which must not lead through the delay again.
  const wasDelayed = undelayedRoutingKey(routingKey) !== routingKey
  return {
    content_type: delivery.contentType,
    content_encoding: delivery.contentEncoding,
    headers,
    properties: {
      ...delivery.otherProperties,
      correlation_id: delivery.correlationId,
      reply_to: delivery.replyTo,
      priority: delivery.priority,
      message_id: delivery.messageId,
      app_id: delivery.appId,
      type: delivery.type,
      delivery_mode: delivery.persistent === true ? 2 : 1,
    },
    delivery_info: {
      exchange: wasDelayed ? '' : exchange,
      routing_key: wasDelayed ? queue : routingKey,
      redelivered: returnsOf(delivery, returnsHeader) > 0,
    },
  }
}
