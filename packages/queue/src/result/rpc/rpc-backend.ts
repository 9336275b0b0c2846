import { decodeMeta, encodeMeta, writeResult, type ResultTuple, type TaskMeta } from '@celeriac/celery'
import {
  AppError,
  showBytes,
  maxTaskBytes,
  maxTtlMs,
  messageOf,
  type Broker,
  type Consumer,
  type Delivery,
  type OutgoingMessage,
} from '@celeriac/core'
import { newId, type Logger } from '@celeriac/runtime'
import { copyMeta, displaces, isOutdated, needsCopy } from '../own-results.ts'
import { type ChordProgress, type ResultBackend, type StoredResult, unsupported } from '../result-backend.ts'
import { resultExpiresMs, type ResultRetention } from '../retention.ts'
import { Watchers, type OnMeta } from '../watchers.ts'
import { ArrivedMetas } from './arrived-metas.ts'

/**
 * Sends results as messages to the queue of the caller, as Celery's `rpc://` does.
 *
 * The reply queue is durable, not exclusive, and expires when nobody has used it for the time that results are kept: so
 * what comes while this process has no connection waits there. It is deleted on `stop`. Messages are acknowledged when
 * they were read, so none is lost on the way; that a state comes twice is harmless. Only this process reads the queue:
 * nobody else can see its results, there is no place for groups, and no chords.
 */
export interface RpcBackendOptions extends Pick<ResultRetention, 'resultExpiresMs'> {
  /** The broker is started and stopped by its owner. */
  readonly broker: Broker
  /** The name of the reply queue must be unique. @default `celeriac.reply.` and a new id */
  readonly queue?: string
  /** This many states and bytes are kept for those who ask later. @default 10,000, and 64 MiB */
  readonly maxMetas?: number
  readonly maxBytes?: number
  readonly logger?: Logger
}

/** RabbitMQ wants a time even when results never expire, so an unused reply queue then goes after this one. */
const longestUnusedMs = 7 * 86_400_000
const prefetch = 500
const jsonType = 'application/json'

export class RpcBackend implements ResultBackend {
  readonly name = 'rpc'
  readonly hasChords = false
  readonly replyTo: string
  readonly #options: RpcBackendOptions
  readonly #watchers = new Watchers()
  readonly #arrived: ArrivedMetas
  #consumer: Consumer | null = null

  constructor(options: RpcBackendOptions) {
    this.#options = options
    this.replyTo = options.queue ?? `celeriac.reply.${newId()}`
    this.#arrived = new ArrivedMetas({
      maxMetas: options.maxMetas ?? 10_000,
      maxBytes: options.maxBytes ?? 64 * 1_024 * 1_024,
    })
  }

  async start(): Promise<void> {
    if (this.#consumer !== null) return
    const { broker } = this.#options
    const expiresMs = Math.ceil(Math.min(resultExpiresMs(this.#options) ?? longestUnusedMs, maxTtlMs))
    await broker.declare({ queues: [{ name: this.replyTo, type: 'classic', expiresMs }] })
    this.#consumer = await broker.consume({
      queue: this.replyTo,
      prefetch,
      onDelivery: (delivery) => this.#onDelivery(delivery),
    })
  }

  async stop(): Promise<void> {
    const consumer = this.#consumer
    this.#consumer = null
    this.#watchers.clear()
    this.#arrived.clear()
    if (consumer === null) return
    await consumer.cancel()
    // On a broken connection the queue is left to its expiry.
    await this.#options.broker.deleteQueue(this.replyTo).catch(() => undefined)
  }

  async store(results: readonly StoredResult[]): Promise<void> {
    const messages = results.flatMap(({ meta, replyTo }) =>
      replyTo === null ? [] : [messageTo(replyTo, meta)],
    )
    if (messages.length === 0) return
    const outcomes = await this.#options.broker.publish(messages)
    // An unroutable result is no fault: the caller and its queue are gone, and nobody else waits for it.
    if (outcomes.some((outcome) => outcome === 'unknown' || outcome === 'rejected'))
      throw new AppError('BROKER_UNAVAILABLE', 'a result was not confirmed')
  }

  async find(taskIds: readonly string[]): Promise<ReadonlyMap<string, TaskMeta>> {
    return new Map(this.#known(taskIds).map((meta) => [meta.task_id, meta]))
  }

  async watch(taskIds: readonly string[], onMeta: OnMeta): Promise<() => void> {
    // Nothing is awaited here, because a result that arrived between the look-up and the watch would never be told.
    const known = this.#known(taskIds)
    const remove = this.#watchers.add(taskIds, onMeta)
    for (const meta of known) this.#watchers.tell(meta)
    return remove
  }

  async forget(taskIds: readonly string[]): Promise<void> {
    for (const taskId of taskIds) this.#arrived.delete(taskId)
  }

  saveGroup(_groupId: string, _result: ResultTuple): Promise<void> {
    return Promise.reject(unsupported('rpc', 'saved groups'))
  }

  findGroup(_groupId: string): Promise<ResultTuple | null> {
    return Promise.reject(unsupported('rpc', 'saved groups'))
  }

  async forgetGroup(): Promise<void> {
    // There is none.
  }

  setChordSize(): Promise<void> {
    return Promise.reject(unsupported('rpc', 'chords'))
  }

  growChord(): Promise<void> {
    return Promise.reject(unsupported('rpc', 'chords'))
  }

  addChordPart(): Promise<ChordProgress> {
    return Promise.reject(unsupported('rpc', 'chords'))
  }

  endChord(): Promise<void> {
    return Promise.reject(unsupported('rpc', 'chords'))
  }

  removeExpired(): Promise<number> {
    return Promise.resolve(0)
  }

  #known(taskIds: readonly string[]): readonly TaskMeta[] {
    if (this.#consumer === null) throw new AppError('BROKER_UNAVAILABLE', 'the result backend is not started')
    return taskIds.map((taskId) => this.#arrived.get(taskId)).filter((meta) => meta !== null)
  }

  #onDelivery(delivery: Delivery): void {
    try {
      const { contentType, body } = delivery
      if (contentType !== undefined && contentType !== jsonType)
        throw new AppError('BROKER_MESSAGE_MALFORMED', 'a result is not JSON', { details: { contentType } })
      const meta = decodeMeta(new TextDecoder().decode(body))
      // A worker cannot see what has arrived here, so the copies of calls that share an id are made on arrival.
      const known = this.#arrived.get(meta.task_id) ?? undefined
      if (displaces(meta, known)) this.#arrived.delete(meta.task_id)
      const states = isOutdated(meta, known)
        ? [copyMeta(meta)]
        : needsCopy(meta)
          ? [copyMeta(meta), meta]
          : [meta]
      for (const each of states) if (this.#arrived.put(each, body.byteLength)) this.#watchers.tell(each)
    } catch (error) {
      this.#options.logger?.warn({ err: messageOf(error) }, 'a message in the reply queue is not a result')
    }
    delivery.ack()
  }
}

function messageTo(replyTo: string, meta: TaskMeta): OutgoingMessage {
  const body = new TextEncoder().encode(encodeMeta(meta))
  if (body.byteLength > maxTaskBytes)
    throw new AppError(
      'BROKER_MESSAGE_TOO_LARGE',
      `the result exceeds the message size limit of ${showBytes(maxTaskBytes)}; put the data in storage and return a reference`,
      { details: { bytes: body.byteLength, limit: maxTaskBytes, task_id: meta.task_id } },
    )
  const message = writeResult(meta.task_id, replyTo, body)
  message.maxBytes = maxTaskBytes
  return message
}
