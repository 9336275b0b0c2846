import type { TaskCall, TaskError, TaskObject, TaskValue } from '@celeriac/celery'
import type { KeptInput } from '../../../durable/step-protocol.ts'
import type { HistoryOptions } from '../../../history/history-options.ts'
import type { TaskSchedule } from '../../../schedules/task-schedule.ts'
import type { TaskContext } from './task-context.ts'

/** Where handlers run. `inline`: in the worker's own event loop; the others can be killed. */
export type Isolation = 'inline' | 'thread' | 'process'

/** The classes of errors, or a test. */
export type ErrorFilter =
  | readonly (abstract new (...args: never[]) => Error)[]
  | ((error: unknown) => boolean)

export const toErrorTest = (filter: ErrorFilter): ((error: unknown) => boolean) =>
  typeof filter === 'function' ? filter : (error) => filter.some((each) => error instanceof each)

/** How a worker treats a task. Times are seconds. */
export interface TaskOptions {
  /** Acknowledge when the result is stored; else before the handler runs. @default true */
  readonly acksLate?: boolean
  /** Deliver again when the process of the task was lost, instead of failing it. @default false */
  readonly rejectOnWorkerLost?: boolean
  /** Retries at most; null: no limit. It does not turn retries on. @default 3 */
  readonly maxRetries?: number | null
  /** @default 180 */
  readonly defaultRetryDelay?: number
  /** Errors that are retried without being asked to. @default every error with `retryBackoff`, and otherwise none */
  readonly retryFor?: (error: unknown) => boolean
  /** Delay of the first automatic retry, doubled with each further one; false: `defaultRetryDelay`. @default false */
  readonly retryBackoff?: number | false
  /** @default 600 */
  readonly retryBackoffMax?: number
  /** Draw the delay from [0, backoff). @default true */
  readonly retryJitter?: boolean
  readonly softTimeLimit?: number | null
  readonly timeLimit?: number | null
  /** For compatibility with Celery's `rate_limit`, which each worker counts separately. Use `rate` in new code. */
  readonly rateLimit?: string | number | null
  /** The workers that declare the task call it at these times. It needs a limit store. @default none */
  readonly schedule?: TaskSchedule | undefined
  readonly ignoreResult?: boolean
  /** Store failures even so. @default false */
  readonly storeErrorsEvenIfIgnored?: boolean
  /** Store STARTED. @default false */
  readonly trackStarted?: boolean
  /** @default the worker's */
  readonly isolation?: Isolation
  /** Answer a redelivered task whose result is stored without running it. @default true */
  readonly deduplicate?: boolean
  /** Gives the handler `ctx.step`, `ctx.sleep`, `ctx.waitFor` and `ctx.call`. @default false */
  readonly durable?: boolean
  /**
   * The steps that waiting calls may have recorded under another name: `{ charge: 'pay', reserve: null }` says that `charge`
   * was renamed and `reserve` removed. `'mail:*': 'send:*'` covers all names with that beginning. @default none
   */
  readonly formerSteps?: Readonly<Record<string, string | null>>
  /** Hides the arguments, the result and error messages from the log, monitors, the history and the API. @default false */
  readonly sensitive?: boolean
  /** How its calls are recorded in the task history, or false for not at all. @default the application's */
  readonly history?: HistoryOptions | false
}

/** @internal */
export interface RegisteredTask {
  /** Tells whether the handler would be called with these arguments. */
  accepts?(args: readonly TaskValue[], kwargs: TaskObject, headers?: TaskObject): boolean | Promise<boolean>
  /** Changes with the source of the handler and the shape of the schema, or with the declared limits. */
  fingerprint?(part?: 'limits'): string
  /** The files that declare a durable task. They and their imports are its version. */
  readonly declaringFiles?: readonly string[]
  readonly name: string
  readonly options: TaskOptions
  /** Celery's `send_events`. @default true */
  readonly sendsEvents?: boolean
  /** As an errback: called with `(request, exception, traceback)` where the task failed, not published. */
  readonly takesFailure?: boolean
  /** Reads the arguments, with the input that a durable call has kept, and runs the task's `onFailure`. */
  readonly onFailure?:
    | ((call: TaskCall, kept: KeptInput | undefined, error: TaskError, context: TaskContext) => unknown)
    | undefined
  /** Names the positional arguments, so that the history can redact them. */
  readonly parameterNames?: readonly string[]
  /**
   * Fits the arguments to the parameters and runs the handler. What does not fit throws a TypeError.
   */
  run(args: readonly TaskValue[], kwargs: TaskObject, context: TaskContext): unknown
}

/** The tasks that a worker knows. @internal */
export interface TaskRegistry {
  /** A Python application has Celery's own. */
  readonly hasBuiltIns?: boolean
  find(name: string): RegisteredTask | null
  /** Sorted. */
  names(): readonly string[]
  /** Reports each task that is declared later, until the returned function is called. */
  watch?(onTask: (name: string) => void): () => void
}
