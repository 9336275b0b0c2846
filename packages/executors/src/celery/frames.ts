/**
 * The frames between the worker and the Python processes of a Celery application, in the runner protocol's format.
 * - The parent begins with an `answer` that holds the manifest, or with `refused`. It then answers `start`, `fork`, `ready`, `report`, `signal`, `control` and `fire` in their order,
 *   and says `exited` when a child has gone.
 * - A child connects when it is ready. It answers each `run` whose ticket it gets from its `ChildInbox` with an `end`, or with `done` for a plain success.
 *   It exits when the inbox is closed.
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
import { returnsOf, settledOutcomes, type JobEnd, type SettledEnd } from '@celeriac/queue/worker'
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

const callEndSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('end'), end: endSchema, job: z.int(), rss: z.number() }),
  z.object({ type: z.literal('done'), runtime: z.number(), job: z.int(), rss: z.number() }),
])

const lostSchema = z.object({ job: z.int(), detail: z.string(), isStuck: z.boolean().default(false) })

export interface EndFrame<End extends JobEnd = JobEnd> {
  readonly end: End
  readonly job: number
  readonly rss: number
  /** Some of the call's code may still be running. */
  readonly isStuck?: boolean
}

/** Most calls succeed and return nothing. Their frame is `done`, which has only numbers. */
export function readEnd(given: unknown): EndFrame<SettledEnd> {
  const frame = callEndSchema.parse(given)
  if (frame.type === 'end') return frame
  const [{ runtime, job, rss }, result] = [frame, 'None']
  const end: SettledEnd = {
    kind: 'settled',
    outcome: 'succeeded',
    acknowledgement: 'ack',
    reason: null,
    events: [['task-succeeded', { result, runtime }]],
    shown: { result },
  }
  return { end, job, rss }
}

/** Reads the answer of a process that runs many calls at once. */
export function readJobEnd(given: unknown): EndFrame {
  if ((given as JsonObject | null)?.['type'] !== 'lost') return readEnd(given)
  const { job, detail, isStuck } = lostSchema.parse(given)
  return { end: { kind: 'lost', detail }, job, rss: 0, isStuck }
}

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

/**
 * The frames of one tick share a write, and so one wake-up of the process.
 * @throws AppError if the headers do not fit into a frame; nothing is written then
 */
export function writeFrame(socket: Socket, frame: object, delivery?: Delivery): void {
  if (socket.writableCorked === 0) {
    socket.cork()
    process.nextTick(() => socket.uncork())
  }
  for (const part of delivery === undefined ? [encodeFrame(frame)] : encodeCall(frame, delivery))
    socket.write(part)
}

/** Copying a body up to this size is cheaper than writing it apart. */
const copiedBytes = 4_096
const typeTag = Buffer.from('"__type__"')

/** @throws AppError if the headers do not fit into a frame */
export function encodeCall(frame: object, delivery: Delivery): readonly Uint8Array[] {
  const fields = Object.assign({ message: describeMessage(delivery), raw_bytes: delivery.body.length }, frame)
  const head = encodeFrame(fields)
  // Without this flag, Python skips its search for kombu's tagged values.
  const marked = head.includes(typeTag) ? encodeFrame({ ...fields, hasTypes: true }) : head
  return delivery.body.length > copiedBytes
    ? [marked, delivery.body]
    : [Buffer.concat([marked, delivery.body])]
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
