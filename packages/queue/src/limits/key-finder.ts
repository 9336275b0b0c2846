import type { TaskCall, TaskFailure } from '@celeriac/celery'
import type { Instant } from '@celeriac/core'
import type { ReceivedTask } from '../worker/delivery/received-task.ts'
import type { FoundKeys } from './call-note.ts'

export type SearchedTask = ReceivedTask & { readonly call: TaskCall }

export interface KnownKeys {
  readonly found: FoundKeys | undefined
  /** The unique or debounced key of an earlier attempt. */
  readonly heldKey: string | undefined
  /** The call comes from the store, so it already has its place. */
  readonly isStored: boolean
}

/** With `seenAt`, later calls may have passed this one, which has arrived at that time. */
export type KeySearchEnd = ({ readonly found: FoundKeys } | { readonly failure: TaskFailure }) & {
  readonly seenAt?: Instant
}

/** Finds the keys that this process cannot compute. A call waits for them before the limiter places it. */
export interface KeyFinder {
  start(onSlowChange: () => void): void
  /** Returns false if the call need not wait. `resume` is not called for one that was revoked or given back meanwhile. */
  tryHold(task: SearchedTask, known: KnownKeys, resume: (end: KeySearchEnd) => void): boolean
  /** Resolves when the ordered calls that have arrived from this queue are resumed. */
  whenOrdered(queue: string): Promise<void> | undefined
  /** Counts the calls that have waited for long. */
  countSlow(queue: string): number
  stop(): Promise<void>
}
