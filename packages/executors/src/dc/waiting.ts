import { isStoreFailure, type RetryRequest } from '@celeriac/artifacts'
import { AppError, type Clock } from '@celeriac/core'
import type { Job } from '../own/behaviour.ts'

/** How long the executor waits for what, in milliseconds. */
export interface JobTiming {
  /** A wait begins with the shortest pause between two looks, and the pauses grow with it up to the longest. */
  readonly shortestPauseMs: number
  readonly longestPauseMs: number
  /** For the platform to see the end of a job that has left its outcome or was told to stop. */
  readonly endMs: number
  /** For a sign of life from a job about which the platform cannot be asked. */
  readonly silenceMs: number
  /** For a later attempt to take over the job of one that was revoked. */
  readonly successorMs: number
  readonly probeEveryMs: number
}

export const defaultJobTiming: JobTiming = {
  shortestPauseMs: 100,
  longestPauseMs: 2_000,
  endMs: 4_000,
  silenceMs: 60_000,
  successorMs: 1_000,
  probeEveryMs: 15_000,
}

export const isAway = (error: unknown): error is AppError =>
  error instanceof AppError && error.code === 'EXECUTOR_UNAVAILABLE'

/** Settles as `work` does, or rejects as soon as the signal aborts. The work itself goes on. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(new Error(String(signal.reason)))
    signal.addEventListener('abort', abort)
    if (signal.aborted) abort()
    void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort))
  })
}

/** Gives the pauses of one wait. Each is a tenth of the time waited so far, and rejects when the signal aborts. */
export function pauses(clock: Clock, timing: JobTiming, signal: AbortSignal): () => Promise<void> {
  const since = clock.now()
  return async () => {
    const ms = Math.min(Math.max((clock.now() - since) / 10, timing.shortestPauseMs), timing.longestPauseMs)
    let cancel: (() => void) | undefined
    const over = new Promise<void>((resolve) => {
      cancel = clock.after(ms, resolve)
    })
    await unlessAborted(over, signal).finally(cancel)
  }
}

/** Waits out an unreachable object store until the attempt is stopped. Its job goes on meanwhile. */
export const waitForStore =
  (job: Pick<Job, 'stopSignal' | 'note'>, clock: Clock, timing: JobTiming): RetryRequest =>
  async (request) => {
    const pause = pauses(clock, timing, job.stopSignal)
    for (let failures = 0; ; failures++) {
      try {
        return await request()
      } catch (error) {
        if (!isStoreFailure(error) || job.stopSignal.aborted) throw error
        if (failures === 0) job.note(`waiting for the artifact store: ${error.message}`)
      }
      await pause()
    }
  }
