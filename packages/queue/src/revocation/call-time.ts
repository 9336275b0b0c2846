/**
 * A revocation covers the calls that were made before it. That matters only where a program chooses an id and may use it
 * again, so only those calls say when they were applied. Any other call is covered by every revocation of its id, as in Celery.
 */
import { callHeader, parseIdentity } from '@celeriac/celery'
import type { Instant } from '@celeriac/core'

/** Holds when a call was applied, if its instance does not say. Release 0.4 reads only this. */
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
  const { appliedAt } = parseIdentity(headers?.[callHeader], id ?? headers?.['id']).instance
  if (appliedAt !== null) return appliedAt
  const text = headers?.[madeHeader]
  const at = typeof text === 'string' ? Number.parseFloat(text) : Number.NaN
  return Number.isFinite(at) ? at : Number.NEGATIVE_INFINITY
}
