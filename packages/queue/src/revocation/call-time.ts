/**
 * A revocation covers the calls that were made before it. That matters only where a program chooses an id and may use it
 * again, so only those calls carry their time. A call without one is covered by every revocation of its id, as in Celery.
 */
import type { Instant } from '@celeriac/core'

/** Holds the time of the call by its caller's clock, as text. A retry keeps it. */
export const madeHeader = 'celeriac_made'

/** Marks a call that takes the place of the earlier calls with its id. */
export const replacesHeader = 'celeriac_replaces'

export interface HasHeaders {
  readonly headers?: Readonly<Record<string, unknown>> | undefined
}

/** A call that does not say when it was made counts as older than any revocation. */
export function madeAt({ headers }: HasHeaders): Instant {
  const text = headers?.[madeHeader]
  const at = typeof text === 'string' ? Number.parseFloat(text) : Number.NaN
  return Number.isFinite(at) ? at : Number.NEGATIVE_INFINITY
}
