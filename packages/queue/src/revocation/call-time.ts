/**
 * A revocation covers the calls that were made before it. That matters only where a program chooses an id and may use it
 * again, so only those calls have a time in their salt. Any other call is covered by every revocation of its id, as in Celery.
 */
import { callHeader, parseStamp, readSaltTime } from '@celeriac/celery'
import type { Instant } from '@celeriac/core'

/** Release 0.4 writes and reads the time of the salt here. */
export const madeHeader = 'celeriac_made'

/** Marks a call that takes the place of the earlier calls with its id. */
export const replacesHeader = 'celeriac_replaces'

export interface HasHeaders {
  /** A delivery has its task id among the headers instead. */
  readonly id?: string
  readonly headers?: Readonly<Record<string, unknown>> | undefined
}

/** A call that does not say when it was made counts as older than any revocation. */
export function madeAt({ id, headers }: HasHeaders): Instant {
  const salted = readSaltTime(parseStamp(headers?.[callHeader], id ?? headers?.['id']).salt)
  if (salted !== null) return salted
  const text = headers?.[madeHeader]
  const at = typeof text === 'string' ? Number.parseFloat(text) : Number.NaN
  return Number.isFinite(at) ? at : Number.NEGATIVE_INFINITY
}
