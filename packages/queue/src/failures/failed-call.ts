import type { AsyncResult } from '../app/async-result.ts'
import type { Sendable, SendableKwargs } from '../app/sendable.ts'

/** Selects the failures that `app.failures()` lists. */
export interface FailureFilter {
  readonly task?: string
  readonly queue?: string
  readonly tag?: string
  readonly since?: Date
  /** Lists them in the order in which the calls were made, which is the order for retrying them. @default false */
  readonly oldestFirst?: boolean
}

export interface FailureRetryOptions {
  /** If you give `args` or `kwargs`, all original arguments are dropped. */
  readonly args?: readonly Sendable[]
  readonly kwargs?: SendableKwargs
  /** @default the queue of the failed call */
  readonly queue?: string
  /** Runs the task alone, without its chain, callbacks and chord. @default false */
  readonly detach?: boolean
}

/** A call that has failed for good. Its texts are masked and shortened, as in the task history. */
export interface FailedCall {
  readonly id: string
  readonly task: string
  readonly queue: string | null
  readonly failedAt: Date
  /** How often the task had retried by itself. */
  readonly retries: number
  /** The arguments as display text, or null if they are not known. */
  readonly args: string | null
  readonly kwargs: string | null
  /** The arguments as data, as in `app.findCall`. They are masked, but not shortened. */
  readonly input: unknown
  readonly tags: readonly string[]
  readonly error: { readonly type: string; readonly message: string; readonly traceback: string | null }
  /**
   * Sends the call again under a new id, and takes it off the list. A repeat sends nothing, and gives the same result.
   * @throws AppError CONFLICT_TASK_RETRY with the `reason`, NOT_FOUND_TASK, BROKER_UNAVAILABLE, STORE_UNAVAILABLE
   */
  retry(options?: FailureRetryOptions): Promise<AsyncResult>
}
