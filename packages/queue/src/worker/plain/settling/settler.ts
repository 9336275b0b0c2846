/** Python tasks are settled by Celery's own code. The worker then only acknowledges, counts and records them. */
import type { TaskCall, TaskValue } from '@celeriac/celery'
import type { HistoryLog } from '@celeriac/contracts/task-messages'
import type { Delivery, Instant, JsonObject, JsonValue } from '@celeriac/core'
import type { CallOutput } from '../../../history/call-log.ts'
import type { KeyFinder } from '../../../limits/key-finder.ts'
import type { Acknowledgement } from '../../delivery/received-task.ts'

const withoutResult = ['revoked', 'ignored', 'rejected', 'returned'] as const
export const settledOutcomes = ['succeeded', 'failed', 'retried', 'replaced', ...withoutResult] as const
export type SettledOutcome = (typeof settledOutcomes)[number]

/** The result is stored, and what follows the call is published. */
export interface SettledEnd {
  readonly kind: 'settled'
  readonly outcome: SettledOutcome
  readonly acknowledgement: Acknowledgement
  /** Why the worker ended the call, in the history's words. */
  readonly reason: string | null
  readonly events: readonly (readonly [type: string, fields: JsonObject])[]
  /** Fields of the history's record, which are masked already. */
  readonly shown: Readonly<Record<string, string | null>>
  /** Absent if the call has logged nothing, or its process could not report its end. */
  readonly log?: HistoryLog | undefined
  /** Only a call from the limit store has this. */
  readonly keyed?: KeyedEnd | undefined
}

/** What the end of a call means for its unique, debounced or ordered key. */
export interface KeyedEnd {
  /** Nobody could see the result before this time. */
  readonly endedAt: Instant
  /** The call has sent a retry that is due then. */
  readonly retryAt: Instant | null
  /** It has replaced itself, and the result backend will show the end of the replacement. */
  readonly holdsKey: boolean
  /** The answer for its duplicates, which only Python can read. */
  readonly outcome: { readonly kind: 'returned' | 'failed'; readonly value: JsonValue } | null
}

/** The end of a call whose own process cannot report it. */
export interface UntoldEnd {
  /** A refusal, `terminated`, `time_limit`, `soft_time_limit`, `worker_lost`, `parked` or `answered`. */
  readonly reason: string
  /** The limit in seconds, or a description. */
  readonly detail?: string | number | null | undefined
  readonly startedAt?: Instant | null
  readonly pid?: number
  readonly isAcknowledged?: boolean
  readonly isUnread?: boolean
  /** With `answered`: the outcome of another call if `isMerged`, or else the limiter's failure. */
  readonly answer?: { readonly kind: 'returned' | 'failed'; readonly value: unknown }
  readonly isMerged?: boolean
  readonly isSensitive?: boolean
}

export interface Settler {
  /** The ids that the application has put into `celery.worker.state.revoked` by the time that it is ready. */
  readonly revokedByApplication: ReadonlySet<string>
  /** False once its process has ended. Nothing can be reported then. */
  readonly isAlive: boolean
  readonly keys: KeyFinder
  /** A message in a format that the application does not accept is reported as `unknown`, and never starts. */
  accepts(delivery: Delivery): boolean
  /** Tells the result backend, the errbacks and the chord. Never rejects. */
  report(delivery: Delivery, end: UntoldEnd): Promise<SettledEnd>
  /** Resolves with null until the result backend has the end of the call that has replaced this one. */
  findReplacementEnd(task: string, id: string): Promise<KeyedEnd | null>
  watchOutput(listener: (output: CallOutput) => void): void
  /** Is called before the worker obeys a revocation. `signal` is the one that the command names for terminating. */
  noteRevocation(unstartedIds: readonly string[], signal: unknown): void
}

const unreadArguments = Object.freeze({})

/** A codec gives this for a body that only the settler can read. */
export const unreadBody: TaskValue = [[], unreadArguments, null]

export const isUnread = ({ kwargs }: Pick<TaskCall, 'kwargs'>): boolean => kwargs === unreadArguments
