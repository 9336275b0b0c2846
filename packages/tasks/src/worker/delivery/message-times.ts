import { AppError, type Instant } from '@celeriac/core'

const zone = /(?:Z|[+-]\d\d:?\d\d)$/

/** A moment without a zone is in UTC, as Celery takes it. */
export const instantOf = (text: string): Instant => Date.parse(zone.test(text) ? text : `${text}Z`)

/** Reads the header `expires`. Throws BROKER_MESSAGE_MALFORMED when it is no moment. */
export function expiryOf(expires: string): Instant {
  const at = instantOf(expires)
  if (!Number.isNaN(at)) return at
  throw new AppError('BROKER_MESSAGE_MALFORMED', 'the message headers do not fit their schema', {
    details: { problems: [{ path: 'headers.expires', message: 'Invalid ISO datetime' }] },
  })
}
