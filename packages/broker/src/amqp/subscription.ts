import {
  AppError,
  messageOf,
  retryDelayMs,
  type ConsumeOptions,
  type Consumer,
  type RetryPolicy,
} from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { guardedConsumer } from '../guarded-consumer.ts'
import { stoppedError } from '../state-cell.ts'
import { ConsumerChannel } from './consumer-channel.ts'
import { readConsumerTimeoutMs, replyCodeOf, replyCodes } from './faults.ts'
import { pause } from './pause.ts'
import type { Session } from './session.ts'
import { answerOrStranded, stranded } from './stranded-queues.ts'

export interface SubscriptionDeps {
  readonly logger: Logger
  readonly backoff: RetryPolicy
  /** Declares again what the consumer's queue needs. */
  readonly repair: (session: Session, queue: string) => Promise<void>
  /** Returns the name that the queue has on the broker. */
  readonly resolve: (queue: string) => string
  /** The queue does not answer. The request to subscribe stays pending. */
  readonly onStranded: (session: Session, queue: string) => void
  /** This is called when it will never deliver again and holds nothing. */
  readonly onGone: (subscription: Subscription) => void
}

/** With a queue that is still missing after it was declared again, the first subscription is given up. */
const attemptsOnMissingQueue = 2
const shortestTimeoutMs = 1_000

/**
 * This consumer outlives its channels. It subscribes again after each reconnect, server-side cancel or channel error,
 * until it is cancelled. At most one channel is current; work handed out on an earlier one finishes, unacknowledged.
 */
export class Subscription implements Consumer {
  readonly #options: ConsumeOptions
  readonly #deps: SubscriptionDeps
  #current: ConsumerChannel | null = null
  #isCancelled = false
  #isActivated = false
  #isLosing = false
  /** Ends with the session's subscription loop, so that `cancel` can wait for it. */
  #subscribing: Promise<void> = Promise.resolve()
  /** Ends when the last channel of a cancelled consumer is closed. */
  #closing: Promise<void> = Promise.resolve()
  readonly #wake = new AbortController()
  /** Resolves at the first subscription, or when the queue is stranded; rejects when that is impossible or the broker stops before. */
  readonly activated: Promise<void>
  #onActivated: () => void = () => {}
  #onRefused: (error: unknown) => void = () => {}

  constructor(options: ConsumeOptions, deps: SubscriptionDeps) {
    this.#options = guardedConsumer(options, deps.logger)
    this.#deps = deps
    this.activated = new Promise((resolve, reject) => {
      this.#onActivated = resolve
      this.#onRefused = reject
    })
    // Its rejection is the business of those who wait for it.
    this.activated.catch(() => {})
  }

  /** The broker is connected: subscribe on this session. */
  attach(session: Session, heldMs = 0): void {
    this.#subscribing = this.#subscribe(session, heldMs)
  }

  async cancel(): Promise<void> {
    this.#end()
    await this.#subscribing
    if (this.#current === null) this.#deps.onGone(this)
    else await this.#current.cancel()
  }

  /** Ends deliveries because the broker is about to stop. */
  async halt(): Promise<void> {
    this.#isLosing = !this.#isCancelled && this.#current !== null
    this.#end()
    await this.#subscribing
    // The channel stays even when no delivery is open, because acks may be on their way.
    await this.#current?.halt()
  }

  /** The broker stops: outstanding acks are sent, the rest goes back to its queue. */
  async close(): Promise<void> {
    this.#end()
    await this.#subscribing
    await this.#current?.close()
    await this.#closing
    if (this.#isLosing) this.#options.onState?.('lost')
    this.#isLosing = false
  }

  #end(): void {
    this.#isCancelled = true
    this.#wake.abort()
    this.#onRefused(stoppedError())
  }

  async #subscribe(session: Session, heldMs: number): Promise<void> {
    for (let failures = 0; session.isOpen && !this.#isCancelled;) {
      try {
        const channel = await this.#open(session)
        if (channel === null) return
        if (!channel.isAlive) throw new Error('the channel ended at once')
        this.#current = channel
        this.#activate()
        this.#options.onState?.('active')
        // From RabbitMQ 4.3, a timeout is a cancel without a reason. After any other cancel, the queue is missing.
        if (failures === 0 && heldMs >= shortestTimeoutMs) this.#reportTimeout(heldMs)
        return
      } catch (error) {
        if (!session.isOpen || this.#isCancelled) return
        await this.#onFailed(session, error, ++failures)
      }
    }
  }

  /** Resolves with null if the consumer is cancelled while it waits for a stranded queue. */
  async #open(session: Session): Promise<ConsumerChannel | null> {
    const { queue, onDelivery } = this.#options
    let isAbandoned = false
    const opening = ConsumerChannel.open(session, {
      ...this.#options,
      queue: this.#deps.resolve(queue),
      onDelivery: (delivery) => (isAbandoned ? undefined : onDelivery(delivery)),
      onEnd: (ended) => this.#onEnd(ended, session),
    })
    const answer = await answerOrStranded(session, opening)
    if (answer !== stranded) return answer
    this.#deps.onStranded(session, queue)
    // The process starts without this queue. RabbitMQ answers as soon as the queue is back or deleted.
    this.#activate()
    const channel = await unlessAborted(opening, this.#wake.signal)
    isAbandoned = channel === null
    if (isAbandoned) opening.then((late) => late.close()).catch(() => {})
    return channel
  }

  #activate(): void {
    this.#isActivated = true
    this.#onActivated()
  }

  async #onFailed(session: Session, error: unknown, failures: number): Promise<void> {
    const { queue, onMissing } = this.#options
    const { logger, repair, backoff, onGone } = this.#deps
    logger.warn({ queue, err: messageOf(error) }, 'consumer not subscribed; it is tried again')
    if (!this.#isActivated && failures >= attemptsOnMissingQueue && replyCodeOf(error) !== undefined) {
      this.#isCancelled = true
      this.#onRefused(
        new AppError('BROKER_UNAVAILABLE', 'the queue cannot be consumed', {
          details: { queue, reason: messageOf(error) },
          cause: error,
        }),
      )
      onGone(this)
      return
    }
    try {
      if (onMissing !== undefined && replyCodeOf(error) === replyCodes.notFound)
        await unlessAborted(onMissing(), this.#wake.signal)
      await repair(session, queue)
    } catch (fault) {
      logger.warn({ queue, err: messageOf(fault) }, 'queue not declared again')
    }
    // The first failure is a missing queue more often than not, and that has just been put right.
    if (failures > 1) await pause(retryDelayMs(backoff, failures, Math.random()), this.#wake.signal)
  }

  #reportEnd(reason: string): void {
    const timeoutMs = readConsumerTimeoutMs(reason)
    if (timeoutMs !== undefined) return this.#reportTimeout(timeoutMs, reason)
    this.#deps.logger.warn(
      { queue: this.#options.queue, reason },
      'the broker ended a subscription; its unacknowledged work may run twice',
    )
  }

  #reportTimeout(timeoutMs: number, reason?: string): void {
    const { queue, onTimeout } = this.#options
    this.#deps.logger.warn(
      { queue, reason, timeout_ms: Math.round(timeoutMs) },
      "a delivery exceeded RabbitMQ's consumer_timeout, so running work may run twice",
    )
    onTimeout?.(timeoutMs)
  }

  #onEnd(ended: ConsumerChannel, session: Session): void {
    if (ended.endReason !== null) this.#reportEnd(ended.endReason)
    if (ended !== this.#current) return
    this.#current = null
    if (this.#isCancelled) {
      this.#closing = ended.close().then(() => this.#deps.onGone(this))
      return
    }
    this.#options.onState?.('lost')
    if (session.isOpen) this.attach(session, ended.heldMs)
  }
}

function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T | null> {
  return new Promise((resolve, reject) => {
    const abort = (): void => resolve(null)
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort)
    void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort))
  })
}
