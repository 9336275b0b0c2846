/** A failure is read from the `exc_type` and `exc_message` of Celery's result, and from what our workers add. */
import { errorCodes, isErrorCode, type ErrorCode, type JsonValue, type TaskFailure } from '@celeriac/core'
import { z } from 'zod'
import { jsonObject, jsonValue } from './json-body.ts'

const failureSchema = z.looseObject({
  exc_type: z.string().default('Exception'),
  exc_message: jsonValue.default(null),
  exc_module: z.string().nullish(),
  code: z.string().optional(),
  message: z.string().optional(),
  retryable: z.boolean().optional(),
  details: jsonObject.optional(),
})

export interface ReadFailure {
  readonly failure: TaskFailure
  readonly retryable: boolean
}

/** Reads the failure of an operator task. */
export function failureOf(result: unknown, traceback: string | null): ReadFailure {
  const parsed = failureSchema.safeParse(result)
  if (!parsed.success)
    return { failure: { code: 'TASK_FAILED', message: 'failed without an error' }, retryable: true }
  const { exc_type, exc_message, code, message, retryable, details } = parsed.data
  const text = message ?? textOf(exc_message)
  const known =
    code !== undefined && isErrorCode(code) ? code : (operatorCodes.get(exc_type) ?? 'TASK_FAILED')
  return {
    failure: {
      code: known,
      message: text === '' ? exc_type : text,
      excType: exc_type,
      ...(traceback === null || traceback === '' ? {} : { traceback }),
      ...(details === undefined ? {} : { details }),
    },
    retryable: retryable ?? errorCodes[known].retryable,
  }
}

/**
 * Reads the failure of a plain task. Names of its own exceptions mean nothing here, even where they are those of our
 * Python package; only Celery's do. What the task itself raised may be tried again.
 */
export function plainFailureOf(result: unknown, traceback: string | null): ReadFailure {
  const { details: _, ...failure } = failureOf(result, traceback).failure
  const code = celeryCodes.get(failure.excType ?? '') ?? 'TASK_FAILED'
  return { failure: { ...failure, code }, retryable: errorCodes[code].retryable }
}

/** Celery sends an exception's arguments as a list. */
function textOf(args: JsonValue): string {
  const parts = Array.isArray(args) ? (args as readonly JsonValue[]) : args === null ? [] : [args]
  return parts.map((part) => (typeof part === 'string' ? part : JSON.stringify(part))).join(', ')
}

const celeryCodes = new Map<string, ErrorCode>([
  ['WorkerLostError', 'TASK_WORKER_LOST'],
  ['TimeLimitExceeded', 'TASK_TIMED_OUT'],
  ['SoftTimeLimitExceeded', 'TASK_TIMED_OUT'],
  ['NotRegistered', 'TASK_ALGORITHM_NOT_FOUND'],
  ['MemoryError', 'TASK_OUT_OF_MEMORY'],
  ['TaskRevokedError', 'TASK_CANCELLED'],
])

/** Inside a stock Celery worker, an operator may also raise the exceptions of our Python package. */
const operatorCodes = new Map<string, ErrorCode>([
  ...celeryCodes,
  ['AlgorithmNotFound', 'TASK_ALGORITHM_NOT_FOUND'],
  ['InvalidParams', 'TASK_INVALID_PARAMS'],
  ['InvalidInput', 'TASK_INVALID_INPUT'],
  ['ArtifactNotFound', 'TASK_ARTIFACT_NOT_FOUND'],
  ['InvalidValue', 'TASK_MALFORMED_RESULT'],
  ['Cancelled', 'TASK_CANCELLED'],
])
