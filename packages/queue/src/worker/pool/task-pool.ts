import type { ResultTuple, SignatureDict, SignatureOptions, TaskValue } from '@celeriac/celery'
import type { Delivery, TraceContext } from '@celeriac/core'
import type { StepReply, StepRequest } from '../../durable/step-protocol.ts'
import type { HandlerOutcome } from '../plain/handler-outcome.ts'
import type { RegisteredTask } from '../plain/app/registered-task.ts'
import type { TaskLogger, TaskRequest } from '../plain/app/task-context.ts'
import type { SettledEnd } from '../plain/settling/settler.ts'

/** What a handler asks of the worker while it runs. */
export interface JobHost {
  readonly logger: TaskLogger
  updateState(state: string, meta: TaskValue): Promise<void>
  apply(signature: SignatureDict, options: SignatureOptions): Promise<ResultTuple | null>
  addToChord(signature: SignatureDict): Promise<ResultTuple | null>
  /** Only the call of a durable task has a journal. */
  readonly askJournal?: ((request: StepRequest) => Promise<StepReply>) | undefined
}

export interface Job {
  readonly task: RegisteredTask
  readonly request: TaskRequest
  /** A pool that runs Python tasks passes the message on as it came. */
  readonly delivery: Delivery
  readonly host: JobHost
  /** The hard limit in seconds, for a pool that keeps the timer itself. */
  readonly timeLimit?: number | null
  /** The span of the task. A child of the pool makes it the parent of the handler's spans. */
  readonly trace?: TraceContext | undefined
  /** The handler begins, in the process of this id; a job may have waited for a child before. */
  readonly onStarted: (pid: number) => void
}

/** Why a job is ended from outside. */
export type KillReason = 'time_limit' | 'terminated' | 'handed_back'

export type JobEnd =
  | HandlerOutcome
  | SettledEnd
  /** A durable call is stored, and goes on in a later run. */
  | { readonly kind: 'waiting' }
  | { readonly kind: 'killed'; readonly reason: KillReason }
  /** Its process or thread ended by itself. */
  | { readonly kind: 'lost'; readonly detail: string }

export interface RunningJob {
  /** Of the process that runs it. */
  readonly pid: number
  /** Never rejects. The end itself where the job has ended already: many do, and a promise costs more than they. */
  readonly end: JobEnd | Promise<JobEnd>
  /** Resolves when the handler has returned, in a pool where it can outlive a kill. */
  readonly returned?: Promise<unknown> | undefined
  /** Aborts the handler's signal with this error; the handler may go on. */
  abort(reason: 'soft_time_limit', limitS?: number): void
  /** Ends exactly this job, at once. */
  kill(reason: KillReason): void
}

/** A call that waits behind another in a busy child. It is neither started nor acknowledged yet. */
export interface AheadCall {
  readonly name: string
  readonly delivery: Delivery
  readonly isUnread: boolean
  readonly acksLate: boolean
  /** The child begins it. This leads to the pool's `run` at once. */
  start(): void
  /** The child will never begin it. */
  giveBack(): void
}

export interface AheadSender {
  /** False if no child will be free soon. */
  send(call: AheadCall): boolean
  /** Gives back at once every call that no child has begun. */
  recall(): void
}

/** Runs handlers, as many at a time as the caller starts. @internal */
export interface TaskPool {
  readonly isolation: 'inline' | 'thread' | 'process'
  /** Makes ready for so many jobs at a time; also while jobs run. */
  resize(size: number): Promise<void>
  /** Kills what runs, and ends a `resize` that still waits. Idempotent. */
  /** Replaces each child as soon as it has no job. */
  restart?(): void
  stop(): Promise<void>
  run(job: Job): RunningJob
  /** Processes or threads. */
  readonly children: readonly number[]
  readonly maxTasksPerChild?: number | null | undefined
}
