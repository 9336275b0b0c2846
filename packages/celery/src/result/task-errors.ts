import { shareClass } from '@celeriac/core'
import { pythonRepr } from '../call/python-repr.ts'
import type { TaskValue } from '../protocol/task-value.ts'

/**
 * This error crosses between tasks, workers and languages with Python's class name, module and arguments.
 * `AsyncResult.get` throws it for a task that failed. A handler may throw it, or a subclass with an `excType` and an
 * `excModule` of its own, to say how Python shall see it.
 */
export class TaskError extends Error {
  /** This is the `__qualname__` of the class in Python. */
  readonly excType: string
  /** The module of the class is null when it is not known. */
  readonly excModule: string | null
  /** Python makes the exception with these arguments. */
  readonly args: readonly TaskValue[]
  /** The traceback comes from the worker that ran the task, if it sent one. */
  readonly traceback: string | null;
  /** The error of a durable step also has the plain fields of the original, such as `code` and `status`. */
  readonly [field: string]: unknown

  constructor(args: readonly TaskValue[] = [], details: TaskErrorDetails = {}) {
    super(details.message ?? textOf(args), details.cause === undefined ? undefined : { cause: details.cause })
    this.excType = details.excType ?? new.target.name
    this.excModule = details.excModule ?? null
    this.args = args
    this.traceback = details.traceback ?? null
    this.name = this.excType
  }
}

export interface TaskErrorDetails {
  readonly excType?: string
  readonly excModule?: string | null
  readonly traceback?: string | null
  /** People read this text. @default the arguments */
  readonly message?: string
  readonly cause?: unknown
}

/** Joins the arguments as Python's `str(exception)` does. */
function textOf(args: readonly TaskValue[]): string {
  return args.map((arg) => (typeof arg === 'string' ? arg : shown(arg))).join(', ')
}

function shown(value: TaskValue): string {
  try {
    return JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? String(part) : part)) ?? ''
  } catch {
    return pythonRepr(value)
  }
}

const celery = 'celery.exceptions'
const billiard = 'billiard.exceptions'

/** Each class names itself as Python knows it, and a user's subclass inherits that name. */
abstract class CeleryError extends TaskError {
  declare static readonly python: { readonly excModule: string; readonly excType: string }

  constructor(args: readonly TaskValue[] = [], details: TaskErrorDetails = {}) {
    super(args, { ...details, ...new.target.python })
  }
}

/** The task was revoked, or had expired; the argument says which: `revoked`, `expired` or `terminated`. */
export class TaskRevokedError extends CeleryError {
  static override readonly python = { excModule: celery, excType: 'TaskRevokedError' }

  constructor(args: readonly TaskValue[] = ['revoked'], details?: TaskErrorDetails) {
    super(args, details)
  }
}

/** The hard time limit passed and the task was killed. The argument is the limit in seconds. */
export class TimeLimitExceeded extends CeleryError {
  static override readonly python = { excModule: billiard, excType: 'TimeLimitExceeded' }
}

/** The soft time limit passed while the task ran. */
export class SoftTimeLimitExceeded extends CeleryError {
  static override readonly python = { excModule: billiard, excType: 'SoftTimeLimitExceeded' }
}

/** The process that ran the task ended. */
export class WorkerLostError extends CeleryError {
  static override readonly python = { excModule: billiard, excType: 'WorkerLostError' }
}

/** A header member of a chord failed, so that its body does not run. */
export class ChordError extends CeleryError {
  static override readonly python = { excModule: celery, excType: 'ChordError' }
}

/** What a task asked for cannot be, whatever it is called with. */
export class ImproperlyConfigured extends CeleryError {
  static override readonly python = { excModule: celery, excType: 'ImproperlyConfigured' }
}

/** No worker of the queue knows a task of this name. The argument is the name. */
export class NotRegistered extends CeleryError {
  static override readonly python = { excModule: celery, excType: 'NotRegistered' }
}

/** The task failed and has no retries left. */
export class MaxRetriesExceededError extends CeleryError {
  static override readonly python = { excModule: celery, excType: 'MaxRetriesExceededError' }
}

/** A handler throws this to have its task run again later. */
export class Retry extends CeleryError {
  static override readonly python = { excModule: celery, excType: 'Retry' }
  /** A number counts seconds from now. Null leaves the time to the policy of the task. */
  readonly when: number | Date | null

  constructor(
    options: { readonly message?: string; readonly when?: number | Date; readonly cause?: unknown } = {},
  ) {
    super([options.message ?? null, null, options.when ?? null], {
      message: options.message ?? 'the task is to be retried',
      cause: options.cause,
    })
    this.when = options.when ?? null
  }
}

/** A handler throws this to have its task acknowledged without a stored result. */
export class Ignore extends CeleryError {
  static override readonly python = { excModule: celery, excType: 'Ignore' }
}

/** A handler throws this to refuse the message. Without `requeue` it is dead-lettered or dropped. */
export class Reject extends CeleryError {
  static override readonly python = { excModule: celery, excType: 'Reject' }
  readonly requeue: boolean

  constructor(reason: TaskValue = null, requeue = false, details?: TaskErrorDetails) {
    super([reason, requeue], details)
    this.requeue = requeue
  }
}

/** Nothing came within the time that the caller was ready to wait. The task itself goes on. */
export class ResultTimeoutError extends Error {
  override readonly name = 'ResultTimeoutError'
}

/** A received error with the Python name of one of these classes becomes an instance of it. */
export const knownErrors = [
  TaskRevokedError,
  TimeLimitExceeded,
  SoftTimeLimitExceeded,
  WorkerLostError,
  ChordError,
  ImproperlyConfigured,
  NotRegistered,
  MaxRetriesExceededError,
]

shareClass('TaskError', TaskError)
shareClass('ResultTimeoutError', ResultTimeoutError)
for (const each of [...knownErrors, Retry, Ignore, Reject]) shareClass(each.python.excType, each)
