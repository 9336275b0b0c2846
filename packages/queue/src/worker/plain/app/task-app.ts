import type { MessageCodec, PublishStep, TaskObject } from '@celeriac/celery'
import type { Declaration, Instant, JsonValue, OutgoingMessage, QueueSpec } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import type { HistorySettings } from '../../../history/history-options.ts'
import type { AppLimits } from '../../../limits/app-limits.ts'
import type { ResultBackend, RevocationScope } from '../../../result/result-backend.ts'
import type { ScheduleEntry } from '../../../schedules/task-schedule.ts'
import type { Settler } from '../settling/settler.ts'
import type { TaskRegistry } from './registered-task.ts'

/** A remote control command of the user's own; its answer is sent as it is. */
export type UserControlCommand = (given: TaskObject) => JsonValue | Promise<JsonValue>

/** The process that a hook runs in. */
export interface WorkerInfo {
  /** The node name. It is null in a child process or thread of the worker's pool. */
  readonly name: string | null
}

export interface WorkerHooks {
  start(worker: WorkerInfo): Promise<void>
  /** Idempotent. Never rejects. */
  stop(worker: WorkerInfo, logger: Logger): Promise<void>
}

/** What a worker needs of an application: its tasks, and how it sends and stores. @internal */
export interface TaskApp {
  readonly tasks: TaskRegistry
  /** A worker that is given no broker uses this one. The URL holds a password. */
  readonly broker?: { readonly url: string; readonly prefix: string }
  /** Started and stopped by the worker. */
  readonly backend: ResultBackend
  /** Its relay is started and stopped by the worker. */
  readonly outbox?: { start(): void; stop(): Promise<void> }
  readonly revocations?: {
    readonly scope: RevocationScope
    /** Makes the backend that holds them, which the worker starts and stops. Null: the result backend holds them. */
    readonly createOwnBackend: (() => ResultBackend) | null
  }
  /** A call that is unknown or invalid here goes back to its queue for this long before it fails. @default 10 minutes */
  readonly waitForNewerWorkerMs?: number
  /** Without this, the worker fires no schedules. */
  readonly schedules?: {
    /** Keeps apart the applications that share a store. */
    readonly scope: string
    /** The test kit's worker has no peers, so it needs no heartbeats. */
    readonly isAlone: boolean
    /** Reports each task that is declared later, until the returned function is called. */
    watchTasks(onTask: (name: string) => void): () => void
  }
  readonly scheduleEntries?: readonly ScheduleEntry[]
  /** With this, the tasks are Python's. The worker runs none of its own, and never stores or publishes for a call. */
  readonly settler?: Settler
  readonly hooks?: WorkerHooks
  readonly limits?: AppLimits
  readonly historySettings?: HistorySettings
  readonly codec: MessageCodec
  /** The format of the worker's own control messages. @default `json` */
  readonly controlSerializer?: string
  /** Where and how a call goes: routes, serializer, delays. */
  readonly messageOf: (step: PublishStep, now: Instant) => OutgoingMessage
  /** Queues that are more than a name, by their names: declared so where they do not exist. */
  readonly queueDeclarations?: ReadonlyMap<string, Declaration>
  /** Lists the queues that the application names, whose backlog its workers report. */
  readonly listQueues?: () => readonly string[]
  /** Lists the queues that a worker consumes unless it is given others. */
  readonly listServedQueues?: () => readonly string[]
  /** Type of the queues that tasks wait in until they are due. @default `quorum` */
  readonly delayQueueType?: QueueSpec['type']
  readonly controlCommands?: ReadonlyMap<string, UserControlCommand>
  /** Store the call with its result, as Celery's `result_extended`. @default false */
  readonly resultExtended?: boolean
  /** What follows a task inherits its priority (`task_inherit_parent_priority`). @default false */
  readonly inheritPriority?: boolean
  /** For `inspect conf`; without secrets. */
  readonly conf?: Readonly<Record<string, JsonValue>>
}

export const findNewerWorkerWaitMs = ({ waitForNewerWorkerMs = 600_000 }: TaskApp): number =>
  waitForNewerWorkerMs
