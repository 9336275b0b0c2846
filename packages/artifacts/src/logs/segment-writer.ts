import { isAppError, type Clock, type LogLine } from '@celeriac/core'
import type { StoredObject } from '../references.ts'
import type { LineBuffer } from './line-buffer.ts'
import { SegmentAppender } from './segment-appender.ts'

/** The pause between uploads is the most that a killed worker loses. It grows from the first minute of a log on. */
const shortestPauseMs = 2_000
const longestPauseMs = 5_000
const pausePerAge = 1 / 30
/** A buffer that is this full is uploaded without a pause. */
const urgentFill = 0.25
/**
 * The result of an attempt waits this long for an unreachable store. The upload goes on after that. A result at the time
 * limit must still reach the scheduler within its grace of 30 seconds.
 */
const maxWaitMs = 20_000
/** A closed log is given up after this long, so that a worker does not collect them without end. */
const giveUpAfterMs = 3_600_000

/** Its timers do not keep a stopped worker alive. */
const backgroundClock: Clock = {
  now: () => performance.now(),
  after: (delayMs, action) => {
    const timer = setTimeout(action, delayMs).unref()
    return () => clearTimeout(timer)
  },
}

/** Writes a log to an object store, one segment every few seconds. A failed upload is repeated. */
export class SegmentWriter {
  readonly #appender: SegmentAppender
  readonly #buffer: LineBuffer
  readonly #clock: Clock
  readonly #onError: ((error: unknown) => void) | undefined
  readonly #openedAt: number
  readonly #waiting = new Set<() => void>()
  #unsent: Buffer | null = null
  #cancelPause: (() => void) | null = null
  #isUploading = false
  #isFailing = false
  #isFinished = false
  #closedAt: number | null = null
  #closing: Promise<void> | null = null

  constructor(
    log: StoredObject,
    buffer: LineBuffer,
    { clock, onError }: { readonly clock?: Clock; readonly onError?: ((error: unknown) => void) | undefined },
  ) {
    this.#appender = new SegmentAppender(log)
    this.#buffer = buffer
    this.#clock = clock ?? backgroundClock
    this.#onError = onError
    this.#openedAt = this.#clock.now()
  }

  append(lines: readonly LogLine[]): void {
    if (this.#closedAt !== null) return
    this.#buffer.add(lines)
    this.#schedule()
  }

  flush(): Promise<void> {
    if (this.#closing !== null) return this.#closing
    return new Promise((resolve) => {
      const release = (): void => {
        cancel()
        this.#waiting.delete(release)
        resolve()
      }
      const cancel = this.#clock.after(maxWaitMs, release)
      this.#waiting.add(release)
      if (!this.#isUploading) void this.#upload()
    })
  }

  close(): Promise<void> {
    this.#closedAt ??= this.#clock.now()
    this.#closing ??= this.flush()
    return this.#closing
  }

  #schedule(): void {
    if (this.#isUploading || (this.#buffer.isEmpty && !this.#isFailing)) return
    if (!this.#isFailing && this.#buffer.fill >= urgentFill) return void this.#upload()
    const ageMs = this.#clock.now() - this.#openedAt
    const pauseMs = Math.min(Math.max(ageMs * pausePerAge, shortestPauseMs), longestPauseMs)
    this.#cancelPause ??= this.#clock.after(pauseMs, () => void this.#upload())
  }

  /** Never rejects. */
  async #upload(): Promise<void> {
    this.#cancelPause?.()
    this.#cancelPause = null
    this.#isUploading = true
    let isWorthWaiting = false
    try {
      await this.#sendAll()
      this.#isFailing = false
    } catch (error) {
      this.#isFailing = true
      isWorthWaiting = !isAppError(error) || error.retryable
      this.#onError?.(error)
    }
    this.#isUploading = false
    // A flush or the end may have come during the upload.
    const hasMore =
      this.#closedAt === null ? this.#waiting.size > 0 && !this.#buffer.isEmpty : !this.#isFinished
    if (hasMore && !this.#isFailing) return this.#upload()
    if (!isWorthWaiting) for (const release of this.#waiting) release()
    const closedAt = this.#closedAt
    if (closedAt === null || (isWorthWaiting && this.#clock.now() - closedAt < giveUpAfterMs))
      this.#schedule()
  }

  async #sendAll(): Promise<void> {
    const isLast = this.#closedAt !== null
    // A failed segment is repeated unchanged, and the lines that have come since follow it.
    if (this.#unsent !== null) await this.#appender.append(this.#unsent)
    this.#unsent = this.#buffer.isEmpty ? null : Buffer.from(this.#buffer.take())
    if (this.#unsent !== null) await this.#appender.append(this.#unsent)
    this.#unsent = null
    if (isLast) await this.#appender.finish()
    this.#isFinished = isLast
  }
}
