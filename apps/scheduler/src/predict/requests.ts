import { defaultPredictTimeoutS, predictTimeoutSchema, fieldProblem, invalidInput } from '@celeriac/contracts'
import type { IncomingHttpHeaders } from 'node:http'
import { z } from 'zod'

/** The query of routes that take nothing else: what they do not know means nothing. */
export const timeoutQuery = z.object({
  timeout: predictTimeoutSchema
    .optional()
    .describe(
      'Timeout in seconds, after which the response is 504. If several are given, the shortest applies.',
    ),
})

/**
 * Seconds that a caller waits: the shortest of the header `X-Request-Timeout` and whatever else says so; the default when
 * nothing does. Throws VALIDATION_BODY_INVALID.
 */
export function timeoutSOf(
  { 'x-request-timeout': header }: IncomingHttpHeaders,
  ...others: readonly (number | undefined)[]
): number {
  let shortest = header === undefined ? Infinity : secondsOf(header)
  for (const other of others) if (other !== undefined && other < shortest) shortest = other
  return shortest === Infinity ? defaultPredictTimeoutS : shortest
}

function secondsOf(header: unknown): number {
  const timeout = predictTimeoutSchema.safeParse(header)
  if (timeout.success) return timeout.data
  throw invalidInput('the header X-Request-Timeout is not valid', [
    fieldProblem('headers.X-Request-Timeout', 'expected seconds, from 0.001 to 60'),
  ])
}
