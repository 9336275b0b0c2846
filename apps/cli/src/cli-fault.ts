import { ApiError } from '@celeriac/client'
import { isAppError, isErrorCode, messageOf, type AppError, type ErrorCode } from '@celeriac/core'
import { problemDetailsSchema, type ProblemView } from '@celeriac/contracts/http'
import { exitReasonOf, type ExitReason } from './exit-codes.ts'

/** What a command ends with when it cannot do its work: shown to the user without a stack trace. */
export class CliFault extends Error {
  override readonly name = 'CliFault'
  readonly reason: ExitReason
  /** Error code of the platform, where one is known. */
  readonly code: string | null
  readonly problems: readonly ProblemView[]
  /** What to do about it. */
  readonly hint: string | null
  readonly details: Readonly<Record<string, unknown>>
  /** File that the problems' lines count in; '' when they are about none. */
  file = ''

  constructor(
    reason: ExitReason,
    message: string,
    more: {
      readonly code?: string
      readonly problems?: readonly ProblemView[]
      readonly hint?: string | undefined
      readonly details?: Readonly<Record<string, unknown>>
      readonly cause?: unknown
    } = {},
  ) {
    super(message, more.cause === undefined ? undefined : { cause: more.cause })
    this.reason = reason
    this.code = more.code ?? null
    this.problems = more.problems ?? []
    this.hint = more.hint ?? null
    this.details = more.details ?? {}
  }
}

export const usageFault = (message: string): CliFault => new CliFault('usage', message)

/** Names the file in the fault, if there will be one. */
export async function aboutFile<T>(file: string, work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (thrown) {
    const fault = toFault(thrown)
    fault.file = file
    throw fault
  }
}

/** Everything that a command may throw, as a fault. */
export function toFault(thrown: unknown): CliFault {
  if (thrown instanceof CliFault) return thrown
  if (thrown instanceof ApiError) return faultOfApiError(thrown)
  if (isAppError(thrown)) return faultOfAppError(thrown)
  return faultOfFileError(thrown) ?? new CliFault('internal', messageOf(thrown), { cause: thrown })
}

/** Errors of the file system that the user can fix. */
const fileErrors: Readonly<Partial<Record<string, readonly [ExitReason, string]>>> = {
  EACCES: ['usage', 'permission denied'],
  EPERM: ['usage', 'permission denied'],
  EISDIR: ['usage', 'it is a folder'],
  ENOTDIR: ['usage', 'the path has a file where a folder is expected'],
  EEXIST: ['usage', 'it already exists'],
  ELOOP: ['usage', 'its symbolic links form a loop'],
  ENAMETOOLONG: ['usage', 'the name is too long'],
  EROFS: ['usage', 'the file system is read-only'],
  ENOSPC: ['runFailed', 'the disk is full'],
}

function faultOfFileError(cause: unknown): CliFault | null {
  const { code = '', path = 'a file' } = (cause ?? {}) as NodeJS.ErrnoException
  if (code === 'ENOENT') return new CliFault('notFound', `no such file: ${path}`, { cause })
  const known = fileErrors[code]
  if (known === undefined) return null
  const [reason, text] = known
  return new CliFault(reason, `cannot use ${path}: ${text} (${code})`, { cause })
}

function faultOfApiError({ status, body, code: ownCode, message, cause }: ApiError): CliFault {
  if (status === 0)
    return new CliFault('unavailable', message, {
      hint: 'start one with `celeriac standalone`, or point to one with --server or CELERIAC_SERVER',
      cause,
    })
  if (ownCode === 'INVALID_PATH') return new CliFault('notFound', message)
  if (['INVALID_HEADER', 'UNREADABLE_UPLOAD', 'UPLOAD_REDIRECTED'].includes(ownCode))
    return new CliFault('usage', message, { cause })
  const parsed = problemDetailsSchema.safeParse(body)
  if (!parsed.success)
    return new CliFault(reasonOfStatus(status), `the server returned ${status} with no error message`)
  const { code, detail, problems = [], details = {} } = parsed.data
  const reason = isErrorCode(code) ? exitReasonOf(code) : reasonOfStatus(status)
  return new CliFault(reason, detail, {
    code,
    problems,
    details,
    ...(status === 401 && code !== 'AUTH_CREDENTIALS'
      ? {
          hint: 'for a server on this machine, run this in the folder where you started it or set CELERIAC_DATA_DIR; otherwise pass a token with --token or CELERIAC_API_TOKEN, or log in with `celeriac login`. If you passed one, it may have expired or been revoked',
        }
      : {}),
  })
}

const reasonOfStatus = (status: number): ExitReason => {
  if (status === 401 || status === 403) return 'denied'
  if (status === 404) return 'notFound'
  if (status === 409) return 'conflict'
  if (status < 500) return 'invalid'
  return status === 502 || status === 503 || status === 504 ? 'unavailable' : 'internal'
}

/** What to do about faults that have one remedy. */
const hints: Readonly<Partial<Record<ErrorCode, string>>> = {
  STORE_SCHEMA_OLDER: 'run `celeriac migrate` with the same CELERIAC_DATABASE_URL',
  STORE_SCHEMA_NEWER: 'upgrade this installation: the database was migrated by a newer version',
}

function faultOfAppError(error: AppError): CliFault {
  const { problems, next, ...details } = error.details
  const hint =
    details['reason'] === 'EADDRINUSE'
      ? 'another process has this port; choose another with --http-port, or any free one with --http-port 0'
      : (hints[error.code] ?? (typeof next === 'string' ? `next: ${next}` : undefined))
  return new CliFault(exitReasonOf(error.code), error.message, {
    code: error.code,
    problems: Array.isArray(problems) ? problems.map(problemOf) : [],
    details,
    ...(hint === undefined ? {} : { hint }),
    cause: error,
  })
}

/** Problems of configurations name a setting and its source instead of a place in a document. Some are only a text. */
function problemOf(value: unknown): ProblemView {
  const problem = (typeof value === 'string' ? { message: value } : value) as Record<string, unknown>
  const text = (key: string): string | null => (typeof problem[key] === 'string' ? problem[key] : null)
  const whole = (key: string): number | null =>
    typeof problem[key] === 'number' ? (problem[key] as number) : null
  return {
    code: text('code') ?? 'invalid_value',
    severity: problem['severity'] === 'warning' ? 'warning' : 'error',
    message: text('message') ?? '',
    line: whole('line'),
    column: whole('column'),
    path: [text('file'), text('path') ?? text('source') ?? text('setting') ?? text('option')]
      .filter(Boolean)
      .join(': '),
    suggestion: text('suggestion'),
  }
}
