import { messageOf, type ExchangeType, type OutgoingMessage, type PublishOutcome } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { assertPublishable } from '../message-limits.ts'
import { refuseForGood, refuseForNow } from '../refused-messages.ts'
import { timeToLiveOf } from '../time-to-live.ts'
import { encodeEnvelope } from './kombu-envelope.ts'
import { publishScript } from './message-scripts.ts'
import { isReplyError } from './redis-errors.ts'
import type { RedisLink } from './redis-link.ts'

/** Tells the publish script where a message goes. Flags are absent instead of false, to keep it short. */
interface Route {
  readonly exchange: string
  readonly routingKey: string
  readonly type: ExchangeType | undefined
  readonly priority: number | undefined
  readonly ttlMs: number | undefined
  readonly delayMs: number | undefined
  /** It is a task that a worker would hold until it is due. */
  readonly hasEta: true | undefined
  readonly isOptional: true | undefined
  /** Its queue may be that of a Python caller, which declares nothing in Redis and may never read it. */
  readonly isReply: true | undefined
}

/** The messages of one call of `publish`. */
interface Publication {
  readonly messages: readonly OutgoingMessage[]
  /** A route and an envelope for each message. */
  readonly args: readonly string[]
  readonly outcomes: PublishOutcome[]
  readonly resolve: (outcomes: readonly PublishOutcome[]) => void
  unanswered: number
  timer?: NodeJS.Timeout
}

export interface RedisPublisherOptions {
  readonly logger: Logger
  readonly timeoutMs: number
  readonly exchangeType: (name: string) => ExchangeType | undefined
  readonly onDelayed: (delayMs: number) => void
}

/** Redis serves nobody else during a script, so one takes at most this much. */
const batchLimit = { messages: 256, characters: 4_194_304 }
const outcomeByCode = ['confirmed', 'unroutable', 'rejected'] as const
/** Celery names the queue of `rpc://` results by a bare UUID. */
const uuid = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/
const warningIntervalMs = 10_000

/** Sends the messages of one turn of the event loop together, and in order. */
export class RedisPublisher {
  readonly #options: RedisPublisherOptions
  #link: RedisLink | null = null
  #waiting: Publication[] = []
  readonly #sending = new Set<Promise<void>>()
  #warnedAt = -Infinity

  constructor(options: RedisPublisherOptions) {
    this.#options = options
  }

  attach(link: RedisLink): void {
    this.#link = link
    this.#flush()
  }

  publish(messages: readonly OutgoingMessage[]): Promise<readonly PublishOutcome[]> {
    return new Promise((resolve) => {
      assertPublishable(messages)
      if (messages.length === 0) return resolve([])
      const args: string[] = []
      for (const message of messages) args.push(JSON.stringify(this.#route(message)), encodeEnvelope(message))
      const outcomes = messages.map((): PublishOutcome => 'unknown')
      const publication: Publication = { messages, args, outcomes, resolve, unanswered: messages.length }
      this.#waiting.push(publication)
      if (this.#link?.isOpen !== true) this.#limitWait(publication)
      else if (this.#waiting.length === 1) process.nextTick(() => this.#flush())
    })
  }

  /** Resolves when everything that was published on this connection has its outcome. */
  async drain(): Promise<void> {
    this.#flush()
    await Promise.all(this.#sending)
  }

  stop(): void {
    for (const { timer, resolve, outcomes } of this.#waiting.splice(0)) {
      clearTimeout(timer)
      resolve(outcomes)
    }
  }

  #route(message: OutgoingMessage): Route {
    const { exchange, routingKey, headers, priority = 0, delayMs = 0 } = message
    const isReply =
      exchange === ''
        ? headers?.['task'] === undefined && uuid.test(routingKey)
        : exchange.endsWith('reply.celery.pidbox')
    if (delayMs > 0) this.#options.onDelayed(delayMs)
    return {
      exchange,
      routingKey,
      type: exchange === '' ? undefined : this.#options.exchangeType(exchange),
      priority: priority > 0 ? Math.min(priority, 9) : undefined,
      // An expired task still reaches a worker, which reports it as revoked. Celery on Redis does the same.
      ttlMs: typeof headers?.['expires'] === 'string' ? undefined : timeToLiveOf(message),
      delayMs: delayMs > 0 ? Math.min(Math.ceil(delayMs), 1e15) : undefined,
      hasEta: (delayMs > 0 && typeof headers?.['eta'] === 'string') || undefined,
      isOptional: message.mandatory === false || undefined,
      isReply: isReply || undefined,
    }
  }

  #limitWait(publication: Publication): void {
    publication.timer ??= setTimeout(() => {
      this.#waiting.splice(this.#waiting.indexOf(publication), 1)
      publication.resolve(publication.outcomes)
    }, this.#options.timeoutMs)
  }

  #flush(): void {
    const link = this.#link
    if (link?.isOpen !== true) return this.#waiting.forEach((publication) => this.#limitWait(publication))
    let args: string[] = []
    let places: [Publication, number][] = []
    let characters = 0
    const send = (): void => {
      const sending = this.#send(link, args, places).then(() => void this.#sending.delete(sending))
      this.#sending.add(sending)
      ;[args, places, characters] = [[], [], 0]
    }
    for (const publication of this.#waiting.splice(0)) {
      clearTimeout(publication.timer)
      for (let index = 0; index < publication.messages.length; index++) {
        const envelope = publication.args[2 * index + 1] as string
        args.push(publication.args[2 * index] as string, envelope)
        places.push([publication, index])
        characters += envelope.length
        if (places.length >= batchLimit.messages || characters >= batchLimit.characters) send()
      }
    }
    if (places.length > 0) send()
  }

  async #send(link: RedisLink, args: string[], places: readonly [Publication, number][]): Promise<void> {
    const replies = await link
      .run<readonly (number | Buffer)[]>(publishScript, args)
      .catch((error: Error) => {
        if (isReplyError(error.cause)) this.#warn(messageOf(error.cause))
        return null
      })
    for (const [at, [publication, index]] of places.entries()) {
      const reply = replies?.[at]
      if (typeof reply === 'number') publication.outcomes[index] = outcomeByCode[reply] ?? 'unknown'
      else if (reply !== undefined) {
        publication.outcomes[index] = 'rejected'
        this.#onRefused(link, publication.messages[index] as OutgoingMessage, reply.toString())
      }
      if (--publication.unanswered === 0) publication.resolve(publication.outcomes)
    }
  }

  #onRefused(link: RedisLink, message: OutgoingMessage, refusal: string): void {
    if (/\bREADONLY\b/.test(refusal)) link.close('redis is not the primary')
    else if (/\bWRONGTYPE\b/.test(refusal))
      refuseForGood(
        message,
        "another Redis key has the queue's name; rename the queue or set global_keyprefix",
      )
    else this.#warn(refusal)
    if (/\bOOM\b/.test(refusal))
      refuseForNow(message, 'Redis is full; let workers empty the queues, or raise its maxmemory')
  }

  #warn(reason: string): void {
    if (performance.now() - this.#warnedAt < warningIntervalMs) return
    this.#warnedAt = performance.now()
    this.#options.logger.warn({ reason }, 'redis refuses messages')
  }
}
