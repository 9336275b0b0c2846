import { randomUUID } from 'node:crypto'
import { historyQueue, refusalOf } from '@celeriac/broker'
import {
  encodeHistoryBatch,
  type HistoryCount,
  type HistoryOutcome,
  type HistoryRecord,
} from '@celeriac/contracts/task-messages'
import type { Broker, Clock, OutgoingMessage, PublishOutcome } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { OutcomeCounts } from './outcome-counts.ts'

export interface HistorySenderOptions {
  readonly broker: Broker
  readonly prefix: string
  readonly clock: Clock
  readonly logger: Logger
  readonly worker?: string
  /** @default {@link afterUnref} */
  readonly after?: Clock['after']
}

/** History never keeps a program alive, so it does not use the timers of the `Clock`. */
export const afterUnref: Clock['after'] = (delayMs, action) => {
  const timer = setTimeout(action, delayMs).unref()
  return () => clearTimeout(timer)
}

const batchMs = 1_000
const pauseMs = 10_000
const confirmWaitMs = 2_000
/** JSON needs up to six bytes for a character, and the batch must stay within `historyLimits.batch`. */
const batchCharacters = 200_000
const mostUnconfirmedBytes = 33_554_432

/**
 * Publishes records and counts in batches, once a second. It never throws, and never holds up a task for long.
 *   probing ─ confirmed ─▶ sending ─ unroutable or refused ─▶ paused ─ 10 s ─▶ probing
 * While it is probing, a batch leaves at once, so that little is built for a recorder that does not exist. While it is
 * paused, it takes no records but still counts.
 */
export class HistorySender {
  readonly #options: HistorySenderOptions
  readonly #after: Clock['after']
  readonly #queue: string
  readonly #counts = new OutcomeCounts()
  readonly #unconfirmed = new Set<Promise<void>>()
  #unconfirmedBytes = 0
  #records: HistoryRecord[] = []
  #characters = 0
  #state: 'probing' | 'sending' | 'paused' | 'stopped' = 'probing'
  /** Cancels the timer of the next batch, or of the pause. */
  #cancelTimer: (() => void) | null = null
  #flushing: Promise<void> | null = null
  /** A confirm has taken too long. Tasks do not wait again until one arrives. */
  #isSlow = false
  #hasWarned = false

  constructor(options: HistorySenderOptions) {
    this.#options = options
    this.#after = options.after ?? afterUnref
    this.#queue = historyQueue(options).name
  }

  /** Check this before building a record. */
  get takesRecords(): boolean {
    return this.#state === 'sending' || this.#state === 'probing'
  }

  /** Adds the record that `build` makes, and tells whether that worked. A handler's values may throw when they are read. */
  add(build: () => HistoryRecord): boolean {
    let record: HistoryRecord
    try {
      record = build()
    } catch (err) {
      this.#options.logger.warn({ err }, 'a history record could not be built; it is left out')
      return false
    }
    if (this.#characters >= batchCharacters) this.#publish()
    this.#records.push(record)
    this.#characters += charactersOf(record)
    this.#schedule()
    return true
  }

  count(name: string, queue: string, outcome: HistoryOutcome, runtimeMs: number, isRecorded: boolean): void {
    const row = this.#counts.row(name, queue, outcome)
    row.count += 1
    row.runtime_ms += runtimeMs
    if (!isRecorded) row.unrecorded += 1
    this.#schedule()
  }

  /** Resolves when the broker has answered for all records so far, or after two seconds. Calls of one turn share a batch. */
  flush(): Promise<void> | undefined {
    if (this.#isSlow) return undefined
    return (this.#flushing ??= new Promise<void>((resolve) => setImmediate(resolve)).then(() => {
      this.#flushing = null
      this.#publish()
      return this.#waitForConfirms()
    }))
  }

  /** Sends what is left. Idempotent. */
  async stop(): Promise<void> {
    const isReachable = this.#options.broker.state === 'open'
    if (isReachable) this.#publish()
    this.#state = 'stopped'
    this.#cancelTimer?.()
    if (isReachable) await this.#waitForConfirms()
  }

  #schedule(): void {
    if (this.#cancelTimer !== null || !this.takesRecords) return
    this.#cancelTimer = this.#after(this.#state === 'probing' ? 0 : batchMs, () => this.#publish())
  }

  #publish(): void {
    if (!this.takesRecords) return
    this.#cancelTimer?.()
    this.#cancelTimer = null
    if (this.#records.length === 0 && this.#counts.isEmpty) return
    const { clock, worker } = this.#options
    const [records, counts] = [this.#records, this.#counts.take()]
    this.#records = []
    this.#characters = 0
    if (this.#unconfirmedBytes > mostUnconfirmedBytes) return this.#onRefused(counts, 'confirms are too slow')
    const batch = { id: randomUUID(), at: clock.now(), worker, records, counts }
    const message = encodeHistoryBatch(this.#queue, batch)
    this.#unconfirmedBytes += message.body.byteLength
    const answered = this.#deliver(message).then((outcome) => {
      this.#unconfirmed.delete(answered)
      this.#unconfirmedBytes -= message.body.byteLength
      this.#onAnswer(outcome, counts, refusalOf(message))
    })
    this.#unconfirmed.add(answered)
  }

  /** A batch without an answer is sent again unchanged, so that the recorder can recognize it. */
  async #deliver(message: OutgoingMessage): Promise<PublishOutcome> {
    const { broker, logger } = this.#options
    try {
      while (broker.state !== 'closed') {
        const [outcome = 'unknown'] = await broker.publish([message])
        if (outcome !== 'unknown' || this.#state === 'stopped') return outcome
        await new Promise<void>((resolve) => void this.#after(batchMs, resolve))
      }
    } catch (err) {
      logger.warn({ err }, 'a batch of task history was not published')
    }
    return 'unknown'
  }

  #onAnswer(outcome: PublishOutcome, counts: readonly HistoryCount[], refusal: string | null): void {
    this.#isSlow = false
    if (outcome === 'confirmed') {
      this.#hasWarned = false
      if (this.#state === 'probing') this.#state = 'sending'
    } else if (outcome === 'unroutable') this.#pause()
    else if (refusal !== null) {
      // The broker closes the channel over such a message, and the tasks on that channel must then be sent again.
      this.#options.logger.warn(
        { queue: this.#queue, reason: refusal },
        'the broker forbids publishing task history; none is sent until a restart',
      )
      this.#state = 'stopped'
    } else if (outcome === 'rejected') this.#onRefused(counts, 'the queue is full; is a scheduler running?')
  }

  #onRefused(counts: readonly HistoryCount[], reason: string): void {
    if (!this.#hasWarned)
      this.#options.logger.warn({ queue: this.#queue, reason }, 'task history is being dropped')
    this.#hasWarned = true
    this.#pause()
    this.#counts.restore(counts)
  }

  #pause(): void {
    if (!this.takesRecords) return
    this.#state = 'paused'
    this.#records = []
    this.#characters = 0
    this.#counts.restore(this.#counts.take())
    this.#cancelTimer?.()
    this.#cancelTimer = this.#after(pauseMs, () => {
      if (this.#state === 'paused') this.#state = 'probing'
      this.#publish()
    })
  }

  async #waitForConfirms(): Promise<void> {
    if (this.#unconfirmed.size === 0) return
    await new Promise<void>((resolve) => {
      const cancel = this.#after(confirmWaitMs, () => {
        this.#isSlow = true
        resolve()
      })
      void Promise.all(this.#unconfirmed).then(cancel).then(resolve)
    })
  }
}

/** Estimates the size of a record without serializing it. */
function charactersOf(record: HistoryRecord): number {
  let characters = record.message
    ? record.message.body.length + JSON.stringify(record.message.headers).length
    : 0
  for (const line of record.log?.lines ?? []) characters += line.text.length + 16
  if (record.steps) characters += JSON.stringify(record.steps).length
  for (const value of Object.values(record)) characters += typeof value === 'string' ? value.length + 8 : 8
  return characters
}
