import type { Instant } from '../encoding/json.ts'
import type { ScheduleRecord } from '../schedules/schedule.ts'
import type { Ownership } from './team-store.ts'
import type { VerdictStore } from './verdict-store.ts'

/** One failure, or one episode of a condition. If the same thing fails again, it gets another key. */
export interface Occurrence {
  readonly key: string
  readonly at: Instant | null
  /** The run or call, if it is about one. */
  readonly id?: string
  /** The question of an approval. */
  readonly message?: string | null
}

export interface Acknowledgement {
  readonly id: string
  readonly by: string
  readonly note: string | null
  readonly at: Instant
  /** The keys of the occurrences that it covers. */
  readonly keys: readonly string[]
}

/** Failures that have one cause. */
export interface FailureGroup {
  /** The name of the DAG, task, schedule or notification target. */
  readonly subject: string | null
  readonly count: number
  readonly firstAt: Instant
  readonly lastAt: Instant
  /** The error code, or the class of a task's exception. */
  readonly code: string | null
  /** The message of the latest failure. */
  readonly message: string | null
  /** Oldest first. Absent where only the latest failure counts. */
  readonly occurrences?: readonly Occurrence[]
}

export interface RunFailureGroup extends FailureGroup {
  readonly latestRunId: string
  /** The operator that failed first. Null if none did, as in a run that exceeded its timeout. */
  readonly operatorId: string | null
}

export interface CallFailureGroup extends Omit<FailureGroup, 'message'> {
  readonly latestTaskId: string
  /** Null if the history does not know it. */
  readonly queue?: string | null
}

/** The groups of at most `limit` failures, those that failed last first. */
export interface FailureGroups<Group> {
  readonly groups: readonly Group[]
  /** The limit was reached, so older failures may be missing. */
  readonly isCut: boolean
}

export interface FailureWindow {
  /** As in `CallFilter`. */
  readonly hiddenQueues?: readonly string[] | undefined
  readonly since: Instant
  /** How many of the latest failures to read. It bounds the cost. */
  readonly limit: number
}

export interface HeldSchedule {
  readonly name: string
  /** The due time that has not succeeded. */
  readonly dueAt: Instant
  readonly runId: string | null
  readonly waitingFirings: number
}

export interface ExpiringToken {
  readonly id: string
  readonly name: string
  /** Null for the default team. */
  readonly team: string | null
  readonly warnedAt: Instant
  readonly expiresAt: Instant
}

/** How a version would differ if its source were published again, in sentences. */
export interface SourceChanges {
  readonly dagId: string
  readonly version: number
  readonly changes: readonly string[]
}

/** Finds what needs a person, and stores what people have seen. All throw STORE_UNAVAILABLE when the database is unreachable. */
export interface AttentionStore extends VerdictStore {
  /** Finds the unexpired acknowledgements of these occurrences. Each lists only the keys that were asked for. */
  findAcknowledgements(keys: readonly string[]): Promise<readonly Acknowledgement[]>
  /** Replaces the acknowledgement with the same id, and deletes those that have expired. */
  putAcknowledgement(
    given: Acknowledgement & { readonly kind: string; readonly lastsMs: number },
  ): Promise<void>
  deleteAcknowledgement(id: string): Promise<void>
  /** Deletes the acknowledgements of these kinds that were made before `before` and cover none of the keys. */
  deleteResolvedAcknowledgements(
    kinds: readonly string[],
    keys: readonly string[],
    before: Instant,
  ): Promise<void>
  /** Includes runs whose rerun was cancelled. Leaves out rejected runs, draft runs, child runs, and runs whose work another run has taken over. */
  groupFailedRuns(window: FailureWindow): Promise<FailureGroups<RunFailureGroup>>
  /** Groups the runs that succeeded with `allow_failure: items` and failed items, by DAG and operator. */
  groupFailedItems(window: FailureWindow): Promise<FailureGroups<RunFailureGroup>>
  /** Groups the scheduled runs that have verdicts, by DAG and by the operator and code of the first. */
  groupDoubtfulRuns(window: FailureWindow): Promise<FailureGroups<RunFailureGroup>>
  /** Groups the firings on events that were skipped for lack of room, by schedule. `code` is the reason. */
  groupSkippedEvents(window: FailureWindow): Promise<FailureGroups<FailureGroup>>
  /** Groups the failed and rejected calls that nobody has retried, by task, queue and class of exception. */
  groupFailedCalls(window: FailureWindow): Promise<FailureGroups<CallFailureGroup>>
  /** Groups the notifications whose latest attempt failed, by target and state. `code` is the state. */
  groupUndeliveredNotifications(window: FailureWindow): Promise<FailureGroups<FailureGroup>>
  /** Lists the enabled schedules whose latest firing failed. `count` is the failures in a row, at most `limit`. */
  listFailingSchedules(limit: number): Promise<readonly FailureGroup[]>
  /** Lists the enabled schedules with `after: previous` that cannot go on by themselves. */
  listHeldSchedules(): Promise<readonly HeldSchedule[]>
  /** Lists the schedules of DAGs, enabled or not, whose successful runs have not covered all their due times yet. */
  listUncoveredSchedules(): Promise<readonly ScheduleRecord[]>
  listPausedPools(): Promise<readonly { readonly name: string; readonly pausedAt: Instant | null }[]>
  /** Lists the API tokens in use that expire within two weeks or have expired within one, unless they were made for less time. */
  listExpiringTokens(): Promise<readonly ExpiringToken[]>
  /** Lists up to 5,000 models and task queues of other teams than the default one. */
  listTeamObjects(): Promise<readonly Ownership[]>
  /** Lists the live versions whose source has not been compiled under today's rules. */
  listUnreviewedVersions(limit: number): Promise<readonly Omit<SourceChanges, 'changes'>[]>
  recordSourceChanges(found: SourceChanges): Promise<void>
  /** Lists the live versions that have changes, by name. Archived DAGs are left out. */
  listChangedSources(): Promise<readonly (SourceChanges & { readonly name: string })[]>
  /** Lists the models whose latest deployment is held because something speaks against it, newest first. */
  listHeldModels(limit: number): Promise<
    readonly {
      readonly name: string
      readonly version: number
      readonly runId: string
      readonly operatorId: string
      readonly heldAt: Instant
      readonly code: string
      readonly message: string
    }[]
  >
  /** Lists the drifting versions that are still in use. */
  listDriftingVersions(): Promise<
    readonly { readonly name: string; readonly version: number; readonly beganAt: Instant }[]
  >
}

/** Operators of one DAG that have the same needs and fit no live worker. The oldest one is named. */
export interface UnplacedWork {
  readonly team: string
  readonly dag: string
  readonly executor: string
  /** For example `gpu=1,connection:shop`. */
  readonly needs: string
  readonly count: number
  readonly since: Instant
  readonly runId: string
  readonly operatorId: string
}

/** A database session whose lock a scheduler waits for. Texts are empty where PostgreSQL does not say. */
export interface BlockingSession {
  /** It is 0 for a prepared transaction. */
  readonly pid: number
  readonly transaction: string
  readonly user: string
  readonly application: string
  readonly table: string
  /** Whether an engine is among those that wait. */
  readonly blocksCommits: boolean
}
