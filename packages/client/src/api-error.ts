import type { ProblemDetails, ProblemView } from '@celeriac/contracts/http'

/** A failed call: the server's problem details, or `status` 0 if no answer arrived. */
export class ApiError extends Error {
  override readonly name = 'ApiError'
  readonly status: number
  /** The server's error code, or one of the client's own, such as `NETWORK` or `UNEXPECTED_RESPONSE`. */
  readonly code: string
  readonly problems: readonly ProblemView[]
  readonly details: Readonly<Record<string, unknown>>
  /** Also appears in the server's log. */
  readonly requestId: string | null
  /** The whole answer: routes of other systems have errors of their own shapes. */
  readonly body: Readonly<Record<string, unknown>>

  constructor(status: number, body: Partial<ProblemDetails>, options?: ErrorOptions) {
    super(body.detail ?? `HTTP ${status}`, options)
    this.status = status
    this.code = body.code ?? 'UNKNOWN'
    this.problems = body.problems ?? []
    this.details = body.details ?? {}
    this.body = body
    this.requestId = typeof body.instance === 'string' ? (body.instance.split(':').at(-1) ?? null) : null
  }
}

export function networkError(server: string, cause: unknown): ApiError {
  const { name, cause: inner } = cause as { name?: string; cause?: { code?: string } }
  const why = name === 'TimeoutError' ? 'timed out' : (inner?.code ?? String(cause))
  const detail = `cannot reach the server${server && ` at ${server}`} (${why})`
  return new ApiError(0, { code: 'NETWORK', detail }, { cause })
}
