import {
  AppError,
  isAppError,
  messageOf,
  type CallReport,
  type Clock,
  type Delivery,
  type UnrecordedCalls,
} from '@celeriac/core'
import { isOutage, type Logger } from '@celeriac/runtime'
import type { HistoryMetrics } from './metrics.ts'
import type { Purge } from './purged-calls.ts'

export interface DecodedHistory {
  readonly reports: readonly CallReport[]
  readonly unrecorded: readonly UnrecordedCalls[]
  /** The records come from a worker that exports no metrics. */
  readonly needsMetrics?: boolean
  readonly purges?: readonly Purge[]
  /** Records or events that were left out. */
  readonly invalid: number
}

export interface RecorderBufferOptions {
  /** Messages that may wait here. */
  readonly capacity: number
  readonly decode: (delivery: Delivery) => DecodedHistory
  readonly write: (batch: readonly DecodedHistory[]) => Promise<void>
  /** Settles a message that can never be recorded. */
  readonly giveUp: (delivery: Delivery, error: AppError) => Promise<void>
  readonly clock: Pick<Clock, 'after'>
  readonly logger: Logger
  readonly metrics: HistoryMetrics
}

interface Decoded extends DecodedHistory {
  readonly delivery: Delivery
}

const toAppError = (error: unknown): AppError =>
  isAppError(error) ? error : new AppError('INTERNAL_ERROR', messageOf(error), { cause: error })

export const reportsPerWrite = 500
/** The reports of a short task arrive within this time, so its row is written once. */
const lingerMs = 100
const retryMs = 1_000

/**
 * Writes the messages of one queue in batches, and acknowledges them after the commit. While the database is unreachable
 * they stay unacknowledged, so the prefetch limit leaves all others at the broker.
 */
export class RecorderBuffer {
  readonly #options: RecorderBufferOptions
  #waiting: Delivery[] = []
  #batch: Decoded[] = []
  #cancelTimer: (() => void) | null = null
  #writing: Promise<void> = Promise.resolve()
  #isInOutage = false
  #isStopped = false

  constructor(options: RecorderBufferOptions) {
    this.#options = options
  }

  add(delivery: Delivery): void {
    // Only a subscription without acknowledgements can exceed the capacity.
    if (this.#waiting.length >= this.#options.capacity) {
      this.#options.metrics.dropped.inc({ reason: 'overflow' })
      return delivery.requeue()
    }
    this.#waiting.push(delivery)
    if (this.#cancelTimer === null) this.#schedule(lingerMs)
  }

  /** Call this when the subscription is lost: the broker delivers its messages again. */
  forget(): void {
    this.#waiting = []
  }

  /** Writes what has arrived, unless the database is unreachable. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancelTimer?.()
    await this.#writing
    while (this.#waiting.length > 0 && !this.#isInOutage) await this.#flush()
  }

  #schedule(delayMs: number): void {
    if (this.#isStopped) return
    this.#cancelTimer = this.#options.clock.after(delayMs, () => {
      this.#writing = this.#flush().then(() => {
        this.#cancelTimer = null
        if (this.#isInOutage) this.#schedule(retryMs)
        else if (this.#waiting.length > 0) this.#schedule(0)
      })
    })
  }

  async #flush(): Promise<void> {
    const { logger } = this.#options
    if (this.#batch.length === 0) this.#batch = await this.#takeBatch()
    try {
      await this.#write(this.#batch)
      if (this.#isInOutage) logger.info('the task history is being recorded again')
      this.#batch = []
      this.#isInOutage = false
    } catch (err) {
      if (!this.#isInOutage) logger.warn({ err }, 'the task history waits for the database')
      this.#isInOutage = true
    }
  }

  async #takeBatch(): Promise<Decoded[]> {
    const { decode, giveUp, metrics } = this.#options
    const batch: Decoded[] = []
    for (let reports = 0; reports < reportsPerWrite;) {
      const delivery = this.#waiting.shift()
      if (delivery === undefined) break
      try {
        const decoded = decode(delivery)
        metrics.dropped.inc({ reason: 'invalid' }, decoded.invalid)
        batch.push({ ...decoded, delivery })
        reports += Math.max(decoded.reports.length, 1)
      } catch (error) {
        await giveUp(delivery, toAppError(error))
      }
    }
    return batch
  }

  /** Throws only for an outage. After any other error, each message is tried alone to find the one at fault. */
  async #write(batch: readonly Decoded[]): Promise<void> {
    const { write, giveUp, metrics } = this.#options
    try {
      await write(batch)
      for (const { delivery } of batch) delivery.ack()
    } catch (error) {
      metrics.writeFailures.inc()
      if (isOutage(error)) throw error
      for (const each of batch)
        await (batch.length > 1 ? this.#write([each]) : giveUp(each.delivery, toAppError(error)))
    }
  }
}
