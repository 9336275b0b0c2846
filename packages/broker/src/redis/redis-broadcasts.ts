import { AppError, isAppError } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { Deque } from '../deque.ts'
import { topicMatches } from '../memory/routing.ts'
import type { Broadcast, RedisConsumer, Settlement } from './redis-consumer.ts'
import { isEventExchange, type QueueBinding } from './redis-declarations.ts'
import { RedisLink, type LinkOptions } from './redis-link.ts'

interface Inbox {
  bindings: readonly QueueBinding[]
  readonly waiting: Deque<Broadcast>
  isOverflowing: boolean
}

export interface RedisBroadcastsOptions extends LinkOptions {
  readonly channelPrefix: string
  readonly consumers: readonly RedisConsumer[]
  readonly logger: Logger
}

/** A queue whose consumers fall further behind loses its oldest broadcasts. */
const mostWaiting = 10_000

/** Receives from fanout exchanges, which are pub/sub channels. Each process gets its own copy, and only while connected. */
export class RedisBroadcasts {
  readonly #options: RedisBroadcastsOptions
  readonly #inboxes = new Map<string, Inbox>()
  #subscriber: { readonly of: RedisLink; readonly link: Promise<RedisLink>; patterns: string[] } | null = null
  #isScheduled = false

  constructor(options: RedisBroadcastsOptions) {
    this.#options = options
  }

  /** Sets the fanout bindings of a queue. `subscribe` tells Redis. */
  bind(queue: string, bindings: readonly QueueBinding[]): void {
    const inbox = this.#inboxes.get(queue)
    if (bindings.length === 0) this.#inboxes.delete(queue)
    else if (inbox === undefined)
      this.#inboxes.set(queue, { bindings, waiting: new Deque(), isOverflowing: false })
    else inbox.bindings = bindings
  }

  /** Makes the subscriptions match the bindings. They have their own connection, which ends with `main` and vice versa. */
  async subscribe(main: RedisLink): Promise<void> {
    if (this.#subscriber?.of !== main) {
      if (this.#inboxes.size === 0) return
      this.#subscriber = { of: main, link: this.#connect(main), patterns: [] }
    }
    const subscriber = this.#subscriber
    try {
      const link = await subscriber.link
      const wanted = this.#patterns()
      const unwanted = subscriber.patterns.filter((pattern) => !wanted.includes(pattern))
      subscriber.patterns = wanted
      await Promise.all([
        unwanted.length > 0 && link.send('punsubscribe', unwanted),
        wanted.length > 0 &&
          link.send('psubscribe', wanted).catch((error: unknown) => {
            throw namePatterns(error, wanted)
          }),
      ])
    } catch (error) {
      main.fail(error)
      throw error
    }
  }

  settle(broadcast: Broadcast, how: Settlement): void {
    if (how === 'requeue') broadcast.returns += 1
    if (how !== 'ack') this.#inboxes.get(broadcast.queue)?.waiting.pushFront(broadcast)
    this.deliverSoon()
  }

  deliverSoon(): void {
    if (this.#isScheduled || this.#inboxes.size === 0) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#isScheduled = false
      for (const [queue, inbox] of this.#inboxes) this.#deliver(queue, inbox)
    })
  }

  async #connect(main: RedisLink): Promise<RedisLink> {
    const link = await RedisLink.open(this.#options)
    link.client.on('pmessageBuffer', (pattern: string | Buffer, channel: Buffer, envelope: Buffer) =>
      this.#onMessage(String(pattern), String(channel), envelope),
    )
    // A subscriber owes no replies, so only a ping shows that the connection is dead.
    const ping = (): void => void link.send('ping', []).catch((error: unknown) => link.fail(error))
    const timer = setInterval(ping, this.#options.replyTimeoutMs / 2)
    void main.ended.then((reason) => link.close(reason))
    void link.ended.then((reason) => {
      clearInterval(timer)
      main.close(reason)
    })
    return link
  }

  #patterns(): string[] {
    const bindings = [...this.#inboxes.values()].flatMap((inbox) => inbox.bindings)
    const patterns = new Set(
      bindings.map(({ exchange }) => escapeGlob(this.#options.channelPrefix + exchange)),
    )
    return [...patterns].flatMap((pattern) => [pattern, `${pattern}/*`])
  }

  #onMessage(pattern: string, channel: string, envelope: Buffer): void {
    const name = pattern.replace(/\/\*$/, '').replaceAll(/\\(.)/gs, '$1')
    const exchange = name.slice(this.#options.channelPrefix.length)
    const routingKey = channel.slice(name.length + 1)
    const matches = (binding: QueueBinding): boolean =>
      binding.exchange === exchange &&
      (!isEventExchange(exchange) || topicMatches(binding.routingKey, routingKey))
    for (const [queue, inbox] of this.#inboxes) {
      if (!inbox.bindings.some(matches)) continue
      inbox.waiting.pushBack({ queue, envelope, receivedAt: performance.now(), returns: 0 })
      this.#deliver(queue, inbox)
      if (inbox.waiting.size <= mostWaiting) continue
      inbox.waiting.popFront()
      if (!inbox.isOverflowing)
        this.#options.logger.warn({ queue }, 'the consumer falls behind; its oldest broadcasts are dropped')
      inbox.isOverflowing = true
    }
  }

  #deliver(queue: string, inbox: Inbox): void {
    // The count is fixed first, because a consumer may requeue at once.
    for (let left = inbox.waiting.size; left > 0; left--) {
      const consumer = this.#options.consumers.find((each) => each.queue === queue && each.takesBroadcast)
      if (consumer === undefined) return
      const broadcast = inbox.waiting.popFront() as Broadcast
      const isExpired = performance.now() - broadcast.receivedAt > (consumer.spec.messageTtlMs ?? Infinity)
      if (!isExpired) consumer.receive(broadcast, broadcast.envelope, 0)
    }
    inbox.isOverflowing = false
  }
}

/** An ACL must list each pattern literally, which a rule such as `&shop:*` does not do. */
function namePatterns(error: unknown, patterns: readonly string[]): unknown {
  if (!isAppError(error) || error.details['refusal'] !== 'NOPERM') return error
  const rules = patterns.map((pattern) => `&${pattern}`).join(' ')
  const message = `redis refuses a subscription; add +psubscribe ${rules} to the user's ACL`
  return new AppError(error.code, message, { details: error.details, cause: error.cause })
}

const escapeGlob = (text: string): string => text.replaceAll(/[*?[\]\\]/g, (character) => `\\${character}`)
