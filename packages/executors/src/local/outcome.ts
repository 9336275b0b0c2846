import { taskResultSchema } from '@celeriac/contracts'
import {
  errorCodes,
  isErrorCode,
  type AppError,
  type AttemptOutcome,
  type ErrorCode,
  type JsonObject,
  type JsonValue,
  type TaskFailure,
  type TaskResult,
} from '@celeriac/core'
import type { ErrorOfChild, JobEnd } from '@celeriac/python-pool'

/** Tracebacks are shown to people; the innermost frames are at the end. */
const maxTracebackChars = 32_768
export const maxMessageChars = 4_096

/** What the executor has decided outweighs how the process ended, but a result counts in spite of a time limit. */
export function outcomeOf(end: JobEnd, decided: AttemptOutcome | null): AttemptOutcome {
  if (decided !== null && (decided.status === 'revoked' || end.kind !== 'result')) return decided
  switch (end.kind) {
    case 'result':
      return end.frame.status === 'SUCCESS' ? succeeded(end.frame.result) : failedInPython(end.frame.error)
    case 'died':
      return died(end.exitCode, end.signal)
    case 'protocol':
      return ofError(end.error)
  }
}

/** The outcome of an attempt that an error of ours kept from running. */
export const ofError = (error: AppError): AttemptOutcome => failed(error.code, error.message, error.details)

/** True when the inner state of the process that ran this is not to be trusted with another attempt. */
export function isTainted(end: JobEnd): boolean {
  if (end.kind !== 'result') return true
  if (end.frame.status === 'SUCCESS') return false
  // An interruption at an arbitrary instruction, or a lack of memory, may leave C extensions half-way.
  return ['TASK_TIMED_OUT', 'TASK_CANCELLED', 'TASK_OUT_OF_MEMORY'].includes(end.frame.error.code)
}

/** True when a signal from outside may have caused this end: to the process, its parent or a program that it started. */
export function mayBeSignalled(end: JobEnd): boolean {
  if (end.kind !== 'result') return end.kind === 'died' && end.exitCode === null
  const { frame } = end
  return frame.status === 'FAILURE' && frame.had_processes === true && frame.error.code !== 'TASK_NOT_YET'
}

export function succeeded(result: unknown, author = 'operator'): AttemptOutcome {
  const parsed = taskResultSchema.safeParse(result)
  if (parsed.success) return { status: 'succeeded', result: parsed.data as TaskResult }
  return failed('TASK_MALFORMED_RESULT', `the ${author} returned something that is not an operator result`, {
    problems: parsed.error.issues.slice(0, 5).map((issue) => `${issue.path.join('.')}: ${issue.message}`),
  })
}

export function failedInPython(error: ErrorOfChild): AttemptOutcome {
  if (error.code === 'TASK_CANCELLED') return { status: 'revoked', reason: error.message }
  const code = isErrorCode(error.code) ? error.code : 'TASK_FAILED'
  const { traceback } = error
  const failure: TaskFailure = {
    code,
    message: (error.message === '' ? error.exc_type : error.message).slice(0, maxMessageChars),
    excType: error.exc_type,
    ...(traceback ? { traceback: traceback.slice(-maxTracebackChars) } : {}),
    ...(error.details === undefined || error.details === null ? {} : { details: detailsOf(error.details) }),
  }
  return { status: 'failed', failure, retryable: error.retryable ?? errorCodes[code].retryable }
}

const detailsOf = (details: JsonValue): JsonObject =>
  typeof details === 'object' && details !== null && !Array.isArray(details)
    ? (details as JsonObject)
    : { details }

function died(exitCode: number | null, signal: string | null): AttemptOutcome {
  const message = `the process that ran the attempt ${causeOfDeath(exitCode, signal)}`
  return failed('TASK_PROCESS_DIED', message, { exit_code: exitCode, signal })
}

function causeOfDeath(exitCode: number | null, signal: string | null): string {
  if (signal === null) return exitCode === null ? 'was lost with its parent' : `exited with code ${exitCode}`
  if (signal !== 'SIGKILL') return `was killed by ${signal}`
  return (
    'was killed by SIGKILL; unless somebody killed it manually, the machine ran out of memory (see the ' +
    'kernel log for "oom-kill"): give the worker more memory or a lower concurrency'
  )
}

export function failed(code: ErrorCode, message: string, details: JsonObject): AttemptOutcome {
  return {
    status: 'failed',
    failure: { code, message, ...(Object.keys(details).length === 0 ? {} : { details }) },
    retryable: errorCodes[code].retryable,
  }
}
