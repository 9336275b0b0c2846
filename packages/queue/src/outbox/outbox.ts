/**
 * Calls that are sent if and only if a database transaction commits.
 *
 *   caller's transaction: insert ─▶ commit        relay: lock ─▶ publish ─▶ confirm ─▶ delete ─▶ commit
 *
 * The relay cannot see a row before its transaction commits, and deletes it only after the broker's confirm. A crash in
 * between publishes the call again under the same id. Every process of the application relays, and locks keep them apart.
 * The relay polls, because LISTEN does not pass through a pooler and NOTIFY serializes the application's commits.
 */
import { refusalOf } from '@celeriac/broker'
import {
  AppError,
  messageOf,
  type Broker,
  type CallOutbox,
  type MarkedTransaction,
  type OutgoingMessage,
  type PublishOutcome,
} from '@celeriac/core'
import { within, type Logger } from '@celeriac/runtime'
import { parsePostgresUrl } from '@celeriac/runtime/config'
import { z } from 'zod'
import { OnFirstUse } from '../app/on-first-use.ts'
import { ownConnection } from '../app/own-connection.ts'
import { Destinations, listTargets, type CallMessage, type DestinationsOptions } from '../destinations.ts'
import { BrokerMarks } from './broker-marks.ts'
import { idText, readStoredCall, targetText, toOutboxEntry } from './stored-call.ts'

export interface OutboxOptions {
  /** The application's own database. */
  readonly url: string
  /** @default `celeriac_outbox` */
  readonly table?: string
}

const url = z.string().refine((text) => parsePostgresUrl(text) !== null, 'a postgres:// URL is expected')
const table = z
  .string()
  .regex(/^(\w{1,63}\.)?\w{1,63}$/, 'a table name is expected, with or without a schema')

export const outboxSchema = z.union([url, z.strictObject({ url, table: table.optional() })])

export interface OutboxDeps extends Omit<DestinationsOptions, 'broker'> {
  /** With a URL the relay has its own connection, which it opens when there is something to send. */
  readonly broker: string | Broker
  readonly name: string
  readonly logger: Logger
}

/** The pause doubles while the outbox is empty. It starts again from the shortest after a write or a batch. */
const pauseMs = { shortest: 5, longest: 500, afterFault: 2_000 }

const lastPassMs = 3_000

export class Outbox {
  readonly #deps: OutboxDeps
  readonly #table: OnFirstUse<CallOutbox>
  readonly #broker: Broker
  readonly #destinations: Destinations
  readonly #marks: BrokerMarks
  #relaying: Promise<void> | null = null
  #isStopping = false
  /** The stop has waited long enough, so the broker must not be connected again. */
  #isCutOff = false
  #isFailing = false
  #hasAdded = false
  #pauseMs = pauseMs.shortest
  #wake = (): void => {}

  constructor(options: string | OutboxOptions, deps: OutboxDeps) {
    const { url, table = 'celeriac_outbox' } = typeof options === 'string' ? { url: options } : options
    const { broker, name, logger } = deps
    this.#deps = deps
    this.#broker = typeof broker === 'string' ? ownConnection(broker, name, logger) : broker
    this.#destinations = new Destinations({ ...deps, broker: this.#broker })
    this.#marks = new BrokerMarks(deps, () => this.#connect())
    this.#table = new OnFirstUse(async () => {
      const { createPgCallOutbox } = await import('@celeriac/store/queue')
      const opened = createPgCallOutbox({
        url,
        table,
        logger,
        poolSize: 2,
        // A silent database must not hold up the application's stop for long.
        statementTimeoutMs: 5_000,
        applicationName: 'celeriac-outbox',
      })
      await opened.start()
      return opened
    })
  }

  get isUsed(): boolean {
    return this.#relaying !== null || this.#table.isUsed
  }

  /** Needs no broker. @throws AppError STORE_UNAVAILABLE, CONFIG_INVALID; whatever the transaction throws */
  async add(transaction: MarkedTransaction, messages: readonly CallMessage[]): Promise<void> {
    const { clock, prefix } = this.#deps
    const table = await this.#table.get()
    const now = clock.now()
    await table.add(
      transaction,
      messages.map((message) => toOutboxEntry(message, now, prefix, this.#marks.own)),
    )
    this.#hasAdded = true
    this.start()
    if (!this.#isFailing) this.#hurry()
  }

  /** Counts the committed calls for this queue. @throws AppError STORE_UNAVAILABLE */
  async count(queue: string): ReturnType<CallOutbox['count']> {
    return (await this.#table.get()).count(this.#textsOf(queue), this.#marks.accepted)
  }

  /** Gives the messages of the committed calls with this id. @throws AppError STORE_UNAVAILABLE */
  async find(id: string): Promise<readonly OutgoingMessage[]> {
    const texts = await (await this.#table.get()).find([idText(id)], this.#marks.accepted)
    return texts
      .flatMap((text) => readStoredCall(text) ?? [])
      .filter(({ correlationId }) => correlationId === id)
  }

  /** Deletes the committed calls for this queue, and gives their number. @throws AppError STORE_UNAVAILABLE */
  async purge(queue: string, withDelayed: boolean): Promise<number> {
    return (await this.#table.get()).delete(this.#textsOf(queue), this.#marks.accepted, withDelayed)
  }

  /** Starts the relay, which outlives any outage. Idempotent. */
  start(): void {
    this.#relaying ??= this.#relayUntilStopped()
  }

  /** A short program commits and stops at once, so its calls get a last pass. What remains waits for the next relay. */
  async stop(): Promise<void> {
    if (!this.isUsed) return
    const { clock, logger } = this.#deps
    this.#isStopping = true
    this.#wake()
    const lastPass = this.#relayLast()
    const isDone = await within(lastPassMs, lastPass, clock)
    if (isDone !== true && this.#hasAdded) logger.warn('calls may remain in the outbox for the next relay')
    this.#isCutOff = true
    if (typeof this.#deps.broker === 'string') await this.#broker.stop()
    await lastPass
    const table = await this.#table.take()?.catch(() => null)
    await table?.stop()
    this.#relaying = null
    this.#isStopping = this.#isCutOff = this.#isFailing = this.#hasAdded = false
  }

  #textsOf(queue: string): readonly string[] {
    return listTargets(queue, this.#deps.declarations).map(targetText)
  }

  /** Resolves with false if the database or the broker has failed. */
  async #relayLast(): Promise<boolean> {
    await this.#relaying
    try {
      while (this.#hasAdded && !this.#isFailing && (await this.#relay()) > 0);
      return !this.#isFailing
    } catch {
      return false
    }
  }

  #hurry(): void {
    const isResting = this.#pauseMs > pauseMs.shortest * 4
    this.#pauseMs = pauseMs.shortest
    if (isResting) this.#wake()
  }

  async #relayUntilStopped(): Promise<void> {
    const { logger } = this.#deps
    while (!this.#isStopping) {
      try {
        const relayed = await this.#relay()
        if (this.#isFailing) logger.info('the outbox is relayed again')
        this.#isFailing = false
        this.#pauseMs = relayed > 0 ? pauseMs.shortest : Math.min(pauseMs.longest, this.#pauseMs * 2)
        if (relayed > 0) continue
      } catch (error) {
        if (!this.#isFailing)
          logger.warn({ reason: messageOf(error) }, 'the outbox cannot be relayed; its calls wait')
        this.#isFailing = true
        this.#pauseMs = pauseMs.afterFault
      }
      await this.#pause()
    }
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isStopping) return resolve()
      const cancel = this.#deps.clock.after(this.#pauseMs, resolve)
      this.#wake = () => {
        cancel()
        resolve()
      }
    })
  }

  async #relay(): Promise<number> {
    const table = await this.#table.get()
    if (this.#hasAdded) await this.#marks.declare()
    await this.#marks.findAliases(table)
    return table.relay(async (texts) => {
      const messages = texts.map(readStoredCall)
      const readable = messages.filter((message) => message !== null)
      const outcomes = await this.#publish(readable)
      // An outage is no fault of these calls, so they keep their place.
      if (
        this.#broker.state !== 'open' &&
        outcomes.length > 0 &&
        outcomes.every((outcome) => outcome === 'unknown')
      )
        throw new AppError('BROKER_UNAVAILABLE', 'the broker did not confirm the calls')
      const outcomeOf = new Map(readable.map((message, index) => [message, outcomes[index]]))
      return messages.map((message) => this.#explain(message, message && outcomeOf.get(message)))
    }, this.#marks.accepted)
  }

  async #connect(): Promise<Broker> {
    if (this.#isCutOff) throw new AppError('BROKER_UNAVAILABLE', 'the application is stopping')
    if (typeof this.#deps.broker === 'string') await this.#broker.start()
    return this.#broker
  }

  /** A queue that does not exist yet is created, as for any other call. */
  async #publish(messages: readonly OutgoingMessage[]): Promise<readonly (PublishOutcome | undefined)[]> {
    const outcomes = await (await this.#connect()).publish(messages)
    const unroutable = messages.filter((_, index) => outcomes[index] === 'unroutable')
    if (unroutable.length === 0) return outcomes
    // A queue that cannot be created must not hold up the calls for other queues.
    await Promise.allSettled(unroutable.map((message) => this.#destinations.createQueuesFor(message)))
    const again = (await this.#broker.publish(unroutable)).toReversed()
    return outcomes.map((outcome) => (outcome === 'unroutable' ? again.pop() : outcome))
  }

  #explain(message: OutgoingMessage | null, outcome: PublishOutcome | null | undefined): string | null {
    if (outcome === 'confirmed') return null
    const reason =
      message === null ? 'the row is not a call' : (refusalOf(message) ?? reasons[outcome ?? 'unknown'])
    this.#deps.logger.error(
      { task_id: message?.correlationId, exchange: message?.exchange, queue: message?.routingKey, reason },
      'a call in the outbox was not published; it is tried again later',
    )
    return reason
  }
}

const reasons = {
  unroutable: 'no queue takes the call',
  rejected: 'the broker refused the call',
  unknown: 'the broker did not confirm the call',
} as const
