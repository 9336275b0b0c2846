import type { CheckedRow } from '@celeriac/contracts'
import type { AppError } from '@celeriac/core'
import type { LoadedDeployment } from '../scoring/scorer.ts'
import { BatchQueue, type BatchQueueOptions } from './batch-queue.ts'

/** A model that Python processes answer: its queue, and what is asked of the pool on its behalf at the moment. */
export class PythonModel {
  readonly uri: string
  /** Also becomes true when a shared process finds a user's code in the model, or when it loads slowly. */
  isIsolated: boolean
  /** Rows to warm a process up with; few, since a load holds the process up. */
  readonly warmUp: readonly CheckedRow[]
  readonly queue: BatchQueue
  /** Takes back that a process which has the model is asked for; null when none is. */
  withdrawAsk: (() => void) | null = null
  /** The next batch waits for a tick. */
  isTicking = false
  /** A process is asked for, or busy, to load the model. */
  isLoading = false
  /** When a process began the load that is under way, in the time of `performance.now()`. */
  loadStartedAtMs: number | null = null
  /** Processes in a row that ended while they loaded it. */
  deathsInLoad = 0
  /** What it took of the last process that loaded it; 0 before. */
  bytes = 0
  /** The libraries and files that differed from the recorded ones in the last batch. */
  changed: readonly string[] | undefined
  readonly #loadWaiters: ((error: AppError | null) => void)[] = []

  constructor({ uri, sample, isIsolated = false }: LoadedDeployment, limits: BatchQueueOptions) {
    this.uri = uri
    this.isIsolated = isIsolated
    this.warmUp = sample.slice(0, 3)
    this.queue = new BatchQueue(limits)
  }

  /** `onEnd` is called once, at the end of the next load. */
  onLoaded(onEnd: (error: AppError | null) => void): void {
    this.#loadWaiters.push(onEnd)
  }

  loadEnded(error: AppError | null): void {
    for (const onEnd of this.#loadWaiters.splice(0)) onEnd(error)
  }

  get isAwaited(): boolean {
    return !this.queue.isEmpty || this.#loadWaiters.length > 0
  }

  /** Nobody waits for it. */
  get isIdle(): boolean {
    return !this.isAwaited && !this.isLoading
  }
}
