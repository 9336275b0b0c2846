import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { AppError, type Broker, type Delivery } from '@celeriac/core'
import { parkedHeader } from './park-malformed.ts'
import { takeParkedTurn } from './parked-readers.ts'
import { headersSentAgain, headersWithDeaths, sentAgain } from './sent-again.ts'
import type { Topology } from './topology.ts'

/** A message in the dead-letter queue, as it may be shown: neither its body nor what else its sender put into it. */
export interface ParkedMessage {
  /** The same as long as it lies there; equal copies have the same. */
  readonly id: string
  readonly reason: string
  readonly problem: string
  /** Where it came from; '' when it does not say. */
  readonly queue: string
  /** AMQP type, name of the task, or state of the attempt; null: not to be made out. */
  readonly type: string | null
  /** Unix time in milliseconds; null for messages that an older version has parked. */
  readonly parkedAt: number | null
  readonly runId: string | null
  readonly attemptId: string | null
  readonly bodyBytes: number
  /** False: it was cut down to be parked, or does not say where it came from. */
  readonly isWhole: boolean
}

export type ReplayOutcome = 'replayed' | 'not_whole' | 'no_queue' | 'failed'

/** A parked message while it is looked at. */
export interface HeldMessage {
  readonly message: ParkedMessage
  /** Sends it back to the queue that it came from, and drops it here once the broker has it there. */
  replay(): Promise<ReplayOutcome>
  /** Deletes it. */
  discard(): void
}

/** Nothing more comes: somebody else holds the rest. */
const silenceMs = 2_000
/**
 * To look at a message is to have it returned, which quorum queues count. RabbitMQ 4 drops it after 20 returns, unless told
 * otherwise: before that it is replaced by a copy, whose count is 0.
 */
const maxReturns = 10
const returnChecks = 100
const returnCheckMs = 20
const textLimit = 500
const nameLimit = 255
/** Anybody can write the header, and a later time than this has no ISO form. */
const latestTime = Date.UTC(10_000, 0)

/**
 * Lets `work` look at up to `limit` parked messages, the oldest first, and returns those that it neither replayed nor
 * discarded. They stay unacked meanwhile: whatever ends this process, none is lost, though one may be sent back twice.
 * `work` also gets the number of all parked messages.
 */
export async function withParked<T>(
  broker: Broker,
  topology: Topology,
  limit: number,
  work: (held: readonly HeldMessage[], total: number) => Promise<T>,
): Promise<T> {
  const turn = await takeParkedTurn(broker, topology)
  try {
    const total = await readDepth(broker, topology)
    const deliveries = await takeWaiting(broker, topology.deadLetter, Math.min(total, limit))
    const removed = new Set<Delivery>()
    try {
      const held = deliveries.map((delivery): HeldMessage => {
        const message = parkedMessage(delivery)
        return {
          message,
          replay: async () => {
            const outcome = await replay(broker, topology, delivery, message)
            if (outcome === 'replayed') removed.add(delivery)
            return outcome
          },
          discard: () => {
            delivery.ack()
            removed.add(delivery)
          },
        }
      })
      return await work(held, total)
    } finally {
      for (const delivery of deliveries) if (!removed.has(delivery)) await putBack(broker, topology, delivery)
      if (deliveries.length > 0) await waitForDepth(broker, topology, total - removed.size)
    }
  } finally {
    await turn.cancel()
  }
}

async function readDepth(broker: Broker, { deadLetter }: Topology): Promise<number> {
  const [depth] = await broker.depths([deadLetter])
  return depth?.messages ?? 0
}

/** Brokers do not confirm that a message is back. The wait is limited, because another program may have taken some. */
async function waitForDepth(broker: Broker, topology: Topology, expected: number): Promise<void> {
  for (let checks = 0; checks < returnChecks; checks++) {
    // A broken connection returns the messages by itself, and must not hide what was replayed.
    if ((await readDepth(broker, topology).catch(() => expected)) >= expected) return
    await sleep(returnCheckMs)
  }
}

export interface ReplayedMessage {
  readonly id: string
  readonly queue: string
  readonly outcome: ReplayOutcome | 'not_found'
}

/** Replays the held messages that have one of the ids, or all of them, oldest first. Equal copies share an id. */
export async function replayHeld(
  held: readonly HeldMessage[],
  ids: readonly string[] | 'all',
): Promise<ReplayedMessage[]> {
  const outcomes: ReplayedMessage[] = []
  for (const one of held) {
    const { id, queue } = one.message
    if (ids === 'all' || ids.includes(id)) outcomes.push({ id, queue, outcome: await one.replay() })
  }
  const found = new Set(outcomes.map(({ id }) => id))
  for (const id of ids === 'all' ? [] : ids)
    if (!found.has(id)) outcomes.push({ id, queue: '', outcome: 'not_found' })
  return outcomes
}

/** The JSON form that the command line and the HTTP API share. */
export const parkedMessageView = (message: ParkedMessage) => ({
  id: message.id,
  reason: message.reason,
  problem: message.problem,
  queue: message.queue,
  type: message.type,
  parked_at: message.parkedAt === null ? null : new Date(message.parkedAt).toISOString(),
  run_id: message.runId,
  attempt_id: message.attemptId,
  body_bytes: message.bodyBytes,
  replayable: message.isWhole,
})

/** Takes what waits now, unacked. The consumer ends with that: what is parked meanwhile is for the next one. */
export async function takeWaiting(
  broker: Broker,
  queue: string,
  wanted: number,
): Promise<readonly Delivery[]> {
  const deliveries: Delivery[] = []
  if (wanted === 0) return deliveries
  let timer: NodeJS.Timeout | undefined
  let arrived: (delivery: Delivery) => void = () => {}
  let lost: () => void = () => {}
  const complete = new Promise<void>((resolve, reject) => {
    timer = setTimeout(resolve, silenceMs)
    arrived = (delivery) => {
      // The consumer is about to end: what it gets beyond is for others.
      if (deliveries.length >= wanted) return delivery.requeue()
      deliveries.push(delivery)
      if (deliveries.length < wanted) timer?.refresh()
      else resolve()
    }
    lost = () => reject(new AppError('BROKER_UNAVAILABLE', 'the connection broke; try again'))
  })
  // The connection may break before anybody waits for the end.
  complete.catch(() => undefined)
  const onDelivery = (delivery: Delivery): void => arrived(delivery)
  const onState = (state: 'active' | 'lost'): void => (state === 'lost' ? lost() : undefined)
  try {
    const consumer = await broker.consume({ queue, prefetch: wanted, onDelivery, onState })
    try {
      await complete
    } finally {
      await consumer.cancel()
    }
  } finally {
    clearTimeout(timer)
  }
  return deliveries
}

async function replay(
  broker: Broker,
  topology: Topology,
  delivery: Delivery,
  { queue, isWhole }: ParkedMessage,
): Promise<ReplayOutcome> {
  if (!isWhole) return 'not_whole'
  const own = Object.entries(delivery.headers ?? {}).filter(([name]) => !name.startsWith(ownHeaders))
  const headers = Object.fromEntries(own)
  // Whoever consumes the undelivered ones finds in the deaths where they belong; everywhere else they are history.
  const kept = queue === topology.undelivered ? headersWithDeaths(headers) : headersSentAgain(headers)
  const message = sentAgain(delivery, queue, kept)
  const [outcome] = await broker.publish([message])
  if (outcome === 'unroutable') return 'no_queue'
  if (outcome !== 'confirmed') return 'failed'
  delivery.ack()
  return 'replayed'
}

async function putBack(broker: Broker, topology: Topology, delivery: Delivery): Promise<void> {
  if (delivery.deliveryCount < maxReturns) return delivery.requeue()
  const [outcome] = await broker.publish([
    sentAgain(delivery, topology.deadLetter, headersWithDeaths(delivery.headers)),
  ])
  if (outcome === 'confirmed') delivery.ack()
  else delivery.requeue()
}

/** Of the parking, and of what was done with the message before it: a replayed one begins anew. */
const ownHeaders = 'x-celeriac-'

function parkedMessage(delivery: Delivery): ParkedMessage {
  const { headers = {}, body } = delivery
  const queue = name(headers[parkedHeader.queue]) ?? ''
  const isCut = parkedHeader.bodyBytes in headers || parkedHeader.headersDropped in headers
  const bytes = headers[parkedHeader.bodyBytes]
  const parkedAt = headers[parkedHeader.parkedAt]
  const content = contentOf(body)
  return {
    id: idOf(delivery),
    reason: name(headers[parkedHeader.reason]) ?? '',
    problem: problemOf(headers[parkedHeader.problems]),
    queue,
    type: name(content['event']) ?? name(delivery.type) ?? name(headers['task']) ?? name(content['status']),
    parkedAt: typeof parkedAt === 'number' && parkedAt >= 0 && parkedAt < latestTime ? parkedAt : null,
    runId: isPlainTask(headers) ? null : (name(content['run_id']) ?? name(headers['root_id'])),
    attemptId: name(delivery.correlationId) ?? name(content['task_id']),
    bodyBytes: typeof bytes === 'number' ? bytes : body.byteLength,
    isWhole: !isCut && queue !== '',
  }
}

/** The root of such a task is not a run. The engine's tasks have its prefix, or the times of their run. */
const isPlainTask = ({ task, celeriac_due_at: dueAt }: Readonly<Record<string, unknown>>): boolean =>
  typeof task === 'string' && !task.startsWith('celeriac.') && dueAt === undefined

/** Keys of a JSON body that say what the message is about; those of a task are in its kwargs. */
function contentOf(body: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    const content = JSON.parse(new TextDecoder().decode(body)) as unknown
    const named = Array.isArray(content) ? (content as readonly unknown[])[1] : content
    return typeof named === 'object' && named !== null ? (named as Record<string, unknown>) : {}
  } catch {
    return {}
  }
}

/** Texts that may name something; whatever else stands there is nobody's business. They come from anyone, to a terminal. */
const name = (value: unknown): string | null =>
  typeof value === 'string' && value !== '' ? printable(value.slice(0, nameLimit)) : null

const printable = (text: string): string => text.replaceAll(/\p{Cc}/gu, '?')

/** The sentence alone: what comes with it quotes the message. */
function problemOf(problems: unknown): string {
  const sentence =
    typeof problems === 'string' ? /^\{"message":("(?:[^"\\]|\\.)*")/.exec(problems)?.[1] : undefined
  return sentence === undefined ? '' : printable((JSON.parse(sentence) as string).slice(0, textLimit))
}

function idOf({ headers, correlationId, messageId, type, body }: Delivery): string {
  // RabbitMQ changes their order when it returns the message.
  const sorted = Object.entries(headersSentAgain(headers)).toSorted(([a], [b]) => (a < b ? -1 : 1))
  const hash = createHash('sha256').update(JSON.stringify([sorted, correlationId, messageId, type]))
  return hash.update(body).digest('hex').slice(0, 16)
}
