import type { Instant, JsonObject } from '../encoding/json.ts'
import type { Page } from './page.ts'

/**
 * `waiting`: sent, or held by a worker. `retrying`: the attempt failed and another one follows. `rejected`: a worker refused
 * the message without requeueing it. `replaced`: a canvas took over the call's id, and has
 * not reported yet.
 */
export const callStates = [
  'waiting',
  'running',
  'retrying',
  'replaced',
  'ignored',
  'succeeded',
  'failed',
  'rejected',
  'revoked',
] as const
export type CallState = (typeof callStates)[number]

/** `record`: an exact record. `event`: one of Celery's events, whose arguments and result are Python reprs. */
export type CallSource = 'record' | 'event'

export interface CallError {
  /** The class of the exception. */
  readonly type: string
  readonly message: string
  readonly traceback: string | null
}

/** The reasons of ends that a scheduler presumed. Such a call may still run, so it can be revoked. */
export const presumedEndReasons: readonly string[] = ['unreported', 'worker_silent', 'purged', 'lost']

/** The error type of calls whose message was gone after a restore or with a new broker. Their reason is `lost`. */
export const lostCallError = 'CallLost'

/** One step of a durable call. Its texts are masked. */
export interface CallStep {
  readonly name: string
  readonly kind: string
  readonly state: string
  /** When it got this state. */
  readonly at: Instant
  /** The end of a sleep, or the timeout. */
  readonly dueAt: Instant | null
  readonly outcome: string | null
  /** The first of its `childCount` children. */
  readonly childIds: readonly string[]
  readonly childCount: number
}

export interface CallSteps {
  /** When a step last changed. This is the journal's clock, so it orders the reports of different workers. */
  readonly at: Instant
  /** Includes the steps that `items` has no room for. */
  readonly count: number
  readonly items: readonly CallStep[]
}

/** The latest of the `count` records that an attempt has logged. */
export interface CallLog {
  readonly count: number
  readonly lines: readonly { readonly at: Instant; readonly level: string; readonly text: string }[]
}

/** One observation of a call. Absent fields are unknown. */
export interface CallReport {
  readonly taskId: string
  readonly source: CallSource
  /** The number of retries before this attempt. Most of Celery's events lack it. */
  readonly attempt?: number | undefined
  /** How often the task was replaced before this attempt. A replacement keeps the id, and counts its retries from 0. */
  readonly nesting?: number | undefined
  readonly state: CallState
  /** When it was observed, by the sender's clock. */
  readonly at: Instant
  readonly name?: string | undefined
  readonly queue?: string | undefined
  readonly worker?: string | undefined
  readonly sentAt?: Instant | undefined
  readonly startedAt?: Instant | undefined
  readonly runtimeMs?: number | undefined
  readonly eta?: Instant | undefined
  readonly expiresAt?: Instant | undefined
  readonly rootId?: string | undefined
  readonly parentId?: string | undefined
  readonly groupId?: string | undefined
  /** Display text. */
  readonly args?: string | undefined
  readonly kwargs?: string | undefined
  readonly tags?: readonly string[] | undefined
  readonly result?: string | undefined
  readonly error?: CallError | undefined
  /** For events. `found`: the arguments had secrets. `masked`: those were masked in `error`. */
  readonly secrets?: 'found' | 'masked' | undefined
  readonly reason?: string | undefined
  /** The original message as JSON text, or why it is not kept. The store does not read it. */
  readonly message?: string | undefined
  /** The call that an operator retried with this one. Recording the report marks that call as retried. */
  readonly retryOf?: string | undefined
  /** The due time, if workers have fired the call for a schedule. The failure of such a call is notified. */
  readonly scheduledAt?: Instant | undefined
  readonly steps?: CallSteps | undefined
  readonly log?: CallLog | undefined
  /**
   * Marks an end that a scheduler inferred for a call in this state. It is dropped if the call has moved on, and any later
   * report replaces it.
   */
  readonly inferredFrom?: CallState | undefined
}

export interface CallAttempt {
  readonly attempt: number
  readonly state: CallState
  readonly worker: string | null
  readonly sentAt: Instant | null
  readonly eta: Instant | null
  readonly startedAt: Instant | null
  readonly finishedAt: Instant | null
  readonly runtimeMs: number | null
  readonly error: CallError | null
  /** Why the attempt ended so, such as `unknown_task`, `poison`, `time_limit` or `expired`. */
  readonly reason: string | null
  /** Set if workers ran the attempt more than once. A call has the highest number of its attempts. */
  readonly executions?: number | undefined
}

/** A call with the state, worker and times of its latest attempt. `sentAt` is that of the first. */
export interface RecordedCall extends Omit<CallAttempt, 'error'> {
  readonly taskId: string
  /** Null if no report named the task. */
  readonly name: string | null
  readonly queue: string | null
  /** The source of `args` and `kwargs`. */
  readonly source: CallSource
  /** The time of the latest report, never later than its arrival. Lists, statistics and retention use it. */
  readonly changedAt: Instant
  readonly rootId: string | null
  readonly parentId: string | null
  readonly groupId: string | null
  readonly args: string | null
  readonly kwargs: string | null
  readonly result: string | null
  /** The latest error, unless the call succeeded afterwards. */
  readonly error: Omit<CallError, 'traceback'> | null
  readonly retryOf: string | null
  /** The call that was sent to retry this one. */
  readonly retriedAs: string | null
  /** When an operator revoked it. A worker may have run it all the same; `state` shows that. */
  readonly revokedAt: Instant | null
  /** Set while a durable call waits in its journal: the latest time at which it goes on. */
  readonly waitsUntil?: Instant | undefined
  /** The kinds of the steps that it waits for. */
  readonly waitsFor?: readonly string[] | undefined
  readonly tags?: readonly string[] | undefined
}

export interface RecordedCallDetails extends RecordedCall {
  /** Oldest first. Of very many attempts, only the first and the latest are kept. */
  readonly attempts: readonly CallAttempt[]
  readonly message: string | null
  readonly steps?: CallSteps | undefined
  /** The log of each of `attempts`. Absent if none has one. */
  readonly logs?: readonly (CallLog | null)[] | undefined
}

/** A call must match every given field. */
export interface CallFilter {
  /** Leaves out the calls of these queues, and those whose queue is not known. */
  readonly hiddenQueues?: readonly string[] | undefined
  readonly name?: string | undefined
  readonly states?: readonly CallState[] | undefined
  readonly queue?: string | undefined
  readonly worker?: string | undefined
  /** `since <= changedAt < until`. */
  readonly since?: Instant | undefined
  readonly until?: Instant | undefined
  /** Matches the root itself too. */
  readonly rootId?: string | undefined
  readonly parentId?: string | undefined
  /** Matches the members, and the workflows that began with them. */
  readonly groupId?: string | undefined
  readonly tag?: string | undefined
  readonly errorType?: string | undefined
  /** A part of `type: message`, in any case. The first 300 bytes are searched. */
  readonly errorText?: string | undefined
  /** A part of the name or of the error, in any case, or the beginning of the id. */
  readonly searchText?: string | undefined
  /** False: only calls that no operator has retried. */
  readonly isRetried?: boolean | undefined
}

/** The calls of one task whose `changedAt` is in one interval. */
export interface CallStatistics {
  readonly name: string | null
  readonly from: Instant
  /** Includes unrecorded successes, to the minute, unless the filter needs more than their name, queue and worker. */
  readonly counts: Readonly<Partial<Record<CallState, number>>>
  /** Percentiles are within 5 %. Null if no call has a measurement. */
  readonly runtimeMs: { readonly p50: number; readonly p95: number; readonly max: number } | null
  /** The mean time from sending, or from the ETA, to the start. */
  readonly meanWaitMs: number | null
}

/** Successes that one worker left out of one batch because of sampling. */
export interface UnrecordedCalls {
  readonly batchId: string
  readonly at: Instant
  readonly name: string
  readonly queue: string
  readonly worker: string
  readonly count: number
  /** Their mean run time, if the scheduler exports it. The store does not read it. */
  readonly meteredMs?: number | undefined
}

export interface CallRetry {
  readonly taskId: string
  readonly retryId: string
}

/**
 * `claimed`: publish the call under `retryId`, which is that of an earlier claim if its lease ran out. `taken`: the retry
 * was sent, or is being sent.
 */
export interface CallRetryClaim extends CallRetry {
  readonly outcome: 'claimed' | 'taken'
}

/** Calls that changed before these times have expired; null: no limit. */
export interface CallExpiry {
  readonly succeededBefore: Instant | null
  readonly othersBefore: Instant | null
}

/** The history of plain tasks. All methods throw AppError: STORE_UNAVAILABLE when the database is unreachable. */
export interface TaskHistoryStore {
  /**
   * Merges reports into their calls. Reports may repeat and arrive in any order, from several schedulers at once.
   * Returns those that were new, each with the name and queue of its call.
   */
  recordCalls(
    reports: readonly CallReport[],
  ): Promise<readonly ({ readonly report: CallReport } & Pick<RecordedCall, 'name' | 'queue'>)[]>
  /** Adds each batch's counts once, however often they are given. Returns those that were new. */
  addUnrecordedCalls(counts: readonly UnrecordedCalls[]): Promise<readonly UnrecordedCalls[]>
  /**
   * Resolves calls that may never be reported again, and returns how many. A call is deleted if its task had unrecorded
   * successes after it was due. Otherwise it is `revoked` once it has expired. A later report takes precedence over both.
   */
  resolveWaitingCalls(batch: { readonly quietMs: number; readonly limit: number }): Promise<number>
  /** By default, latest `changedAt` first. A call that changes while you page moves before the pages already read. */
  listCalls(
    query: CallFilter & {
      readonly limit: number
      readonly cursor?: string
      readonly isOldestFirst?: boolean
    },
  ): Promise<Page<RecordedCall>>
  countCalls(filter: CallFilter): Promise<number>
  /** Whether sampling left out successes that match the filter. */
  hasUnrecordedCalls(filter: CallFilter): Promise<boolean>
  /** Returns those that exist, in any order. */
  findCalls(taskIds: readonly string[]): Promise<readonly RecordedCallDetails[]>
  /** Intervals start at `since`. Ordered by name and time; empty intervals are left out. */
  measureCalls(
    query: CallFilter & { readonly since: Instant; readonly intervalMs: number },
  ): Promise<readonly CallStatistics[]>

  /** Claims the one retry that each call may have. Unknown calls are left out. The caller checks their states. */
  claimCallRetries(batch: {
    readonly retries: readonly CallRetry[]
    readonly leaseMs: number
  }): Promise<readonly CallRetryClaim[]>
  /** Ends claims. A released call can be claimed again at once, and keeps its `retryId`. */
  settleCallRetries(taskIds: {
    readonly sent: readonly string[]
    readonly released: readonly string[]
  }): Promise<void>
  /**
   * Marks unfinished calls as revoked and returns their ids. Those that wait become `revoked` at once, and running ones when
   * their worker reports it.
   */
  revokeCalls(taskIds: readonly string[]): Promise<readonly string[]>
  /**
   * Returns the ids of revoked calls whose end no worker has reported, latest revocation first. Those that may be operators
   * stay listed after a worker has discarded or terminated them.
   */
  listRevocations(limit: number): Promise<readonly string[]>

  /** Stores the report of a bulk change, and deletes those older than a week. Returns whether the change should stop. */
  saveCallChange(change: Omit<StoredCallChange, 'idleMs'>): Promise<boolean>
  /** The bulk changes of the last week, the one saved last first. */
  listCallChanges(limit: number): Promise<readonly StoredCallChange[]>
  /** Returns false if this owner has no such change. A null owner matches all. */
  stopCallChange(change: { readonly id: string; readonly owner: string | null }): Promise<boolean>

  /**
   * Returns the expiry that also leaves at most `maxCalls` calls (null: any number). The oldest successes expire first, and
   * other calls only when no success is left. Durable calls that wait neither count nor expire.
   */
  findCallExpiry(limits: CallExpiry & { readonly maxCalls: number | null }): Promise<CallExpiry>
  countExpiredCalls(expiry: CallExpiry): Promise<number>
  /** Deletes one batch of counts of unrecorded successes, and returns how many. */
  deleteUnrecordedCalls(batch: { readonly before: Instant; readonly limit: number }): Promise<number>
  /** Deletes one batch, oldest first. Pass `next` as `from` until it is null. */
  deleteExpiredCalls(
    batch: CallExpiry & { readonly from: Instant; readonly limit: number },
  ): Promise<{ readonly deleted: number; readonly next: Instant | null }>
}

export interface StoredCallChange {
  readonly id: string
  /** The id of the user or token that started it. */
  readonly owner: string
  readonly report: JsonObject
  /** The time since it was saved, by the database's clock. */
  readonly idleMs: number
}
