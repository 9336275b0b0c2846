import { refusalOf, refuseForGood } from '@celeriac/broker'
import { isAppError, partitionCount, type OutgoingMessage, type PublishOutcome } from '@celeriac/core'
import { jitteredBackoffMs, sleep } from '@celeriac/runtime'
import { retryBackoff, type Patience } from './patience.ts'
import type { ConsumerOptions } from './task-consumer.ts'

/**
 * What became of a message that had to arrive. It is `unroutable` when nobody waits for it any more or can ever get it, and
 * `abandoned` when the worker gave up, so that the broker delivers the task again.
 */
export type DeliveryReport = 'confirmed' | 'unroutable' | 'abandoned'

interface Entry {
  readonly message: OutgoingMessage
  readonly settle: (outcome: PublishOutcome) => void
}

/** What a stopping worker says last is tried so many times. */
const offers = 3
/** No try begins after this time, because a broker that does not answer must not hold up the stop. */
const offersEndMs = 2_000

/**
 * Publishes what a worker has to say. Messages of one turn of the event loop go out as one batch, in the order in which
 * they were given, so that STARTED precedes the outcome of its attempt and a burst of results costs one round trip.
 */
export class ResultPublisher {
  readonly #options: ConsumerOptions
  readonly #patience: Patience
  readonly #batch: Entry[] = []

  constructor(options: ConsumerOptions, patience: Patience) {
    this.#options = options
    this.#patience = patience
  }

  /** Tries once. This is for what may be lost: STARTED, PROGRESS and events. */
  send(message: OutgoingMessage): Promise<PublishOutcome> {
    return new Promise((settle) => {
      if (this.#batch.length === 0) setImmediate(() => void this.#publish(this.#batch.splice(0)))
      this.#batch.push({ message, settle })
    })
  }

  /**
   * Tries until the broker has it or the worker gives up, however long that takes. An event queue of the engine that is
   * missing is declared again, so its messages wait for it; any other address that is gone
   * has nobody behind it. `about` is how the log names what the message is about.
   */
  async deliver(message: OutgoingMessage, about: object = {}): Promise<DeliveryReport> {
    for (let tries = 0; !this.#patience.isAbandoned; tries++) {
      const outcome = await this.send(message)
      if (outcome === 'confirmed') return outcome
      if (outcome === 'unroutable' && !this.#restoresQueue(message.routingKey)) return outcome
      const refusal = outcome === 'rejected' ? refusalOf(message) : null
      if (refusal !== null) {
        this.#options.logger.error({ ...about, reason: refusal }, 'the broker will never take a result')
        return 'unroutable'
      }
      if (tries === 0)
        this.#options.logger.warn({ ...about, outcome }, 'a result was not confirmed; it is published again')
      await this.#patience.pause(jitteredMs(tries))
    }
    return 'abandoned'
  }

  /** Tries a few times while the broker can be reached, also after the worker gave up. This is for what helps if it arrives. */
  async offer(message: OutgoingMessage): Promise<boolean> {
    const { broker, clock } = this.#options
    const endsAt = clock.now() + offersEndMs
    for (let tries = 0; tries < offers && broker.state === 'open' && clock.now() < endsAt; tries++) {
      if (tries > 0) await sleep(jitteredMs(tries), clock)
      if ((await this.send(message)) === 'confirmed') return true
    }
    return false
  }

  /** Returns false for any but an event queue. The broker adapter declares those of the fixed topology by itself. */
  #restoresQueue(queue: string): boolean {
    const { broker, topology, logger } = this.#options
    const partition = topology.partitionOfQueue(queue)
    if (partition !== null && partition >= partitionCount)
      broker
        .declare(topology.partitionDeclaration(partition))
        .catch((err: unknown) => logger.warn({ err, queue }, 'queue not declared again'))
    return partition !== null
  }

  async #publish(batch: readonly Entry[]): Promise<void> {
    const { broker, logger } = this.#options
    let outcomes: readonly PublishOutcome[] = []
    try {
      outcomes = await broker.publish(batch.map(({ message }) => message))
    } catch (error) {
      // One message that is too large has the whole batch refused before anything is sent.
      if (batch.length > 1) return void (await Promise.all(batch.map((entry) => this.#publish([entry]))))
      logger.error({ err: error }, 'a message was not published')
      const [entry] = batch
      if (entry !== undefined && isAppError(error) && error.code === 'BROKER_MESSAGE_TOO_LARGE') {
        refuseForGood(entry.message, error.message)
        outcomes = ['rejected']
      }
    }
    for (const [index, { settle }] of batch.entries()) settle(outcomes[index] ?? 'unknown')
  }
}

const jitteredMs = (tries: number): number => jitteredBackoffMs(retryBackoff, tries)
