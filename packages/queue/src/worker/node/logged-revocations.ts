import { isAppError } from '@celeriac/core'
import { backoffMs } from '@celeriac/runtime'
import type { Consumers } from '../consumers.ts'
import { retryBackoff } from '../delivery/patience.ts'
import type { WorkerNode } from './worker-node.ts'

/** AMQP's reply code for a user who lacks a permission. */
const accessRefused = 403

const isRefusal = (error: unknown): boolean =>
  !isAppError(error) ||
  !error.retryable ||
  error.details['reply_code'] === accessRefused ||
  error.details['refusal'] === 'NOPERM'

/**
 * Reads the broker's log of revocations when the worker starts, and whenever it may have missed a broadcast. No task or
 * operator gets a slot until that is done. A revocation is logged before it is broadcast, and the worker listens before it
 * reads, so it learns of each one way or the other.
 */
export class LoggedRevocations {
  readonly #node: WorkerNode
  readonly #consumers: Consumers
  /** Grows whenever a reading that is under way becomes useless. */
  #epoch = 0
  #isStarted = false
  #cancelRetry?: () => void

  constructor(node: WorkerNode, consumers: Consumers) {
    this.#node = node
    this.#consumers = consumers
  }

  /** Call it after remote control listens. It resolves after the first try, and never rejects. */
  async start(): Promise<void> {
    this.#isStarted = this.#node.revocationLog.isAvailable
    if (this.#isStarted) await this.#read(this.#interrupt(), 0)
  }

  stop(): void {
    if (this.#isStarted) this.#interrupt()
    this.#isStarted = false
  }

  onListening(isListening: boolean): void {
    if (!this.#isStarted) return
    const epoch = this.#interrupt()
    if (isListening) void this.#read(epoch, 0)
  }

  #interrupt(): number {
    this.#cancelRetry?.()
    for (const consumer of this.#consumers.withSlots) consumer.holdBack(true)
    return ++this.#epoch
  }

  async #read(epoch: number, tries: number): Promise<void> {
    const { revocationLog, revoked, clock, logger } = this.#node
    try {
      const { revocations, filters } = await revocationLog.read()
      const missed = revocations.filter(({ id }) => !revoked.has(id))
      for (const revocation of revocations) revoked.learn(revocation)
      this.#consumers.revoke(new Set(missed.map(({ id }) => id)), false)
      this.#consumers.plain?.revokeByFilters(filters, false)
    } catch (err) {
      if (epoch !== this.#epoch) return
      if (!isRefusal(err)) {
        if (tries === 1)
          logger.warn({ err }, 'the revocations in the broker cannot be read; work waits for them')
        this.#cancelRetry = clock.after(
          backoffMs(retryBackoff, tries),
          () => void this.#read(epoch, tries + 1),
        )
        return
      }
      logger.error({ err }, 'revoked work may run; let this worker read the queue celeriac.revocations')
    }
    if (epoch === this.#epoch) for (const consumer of this.#consumers.withSlots) consumer.holdBack(false)
  }
}
