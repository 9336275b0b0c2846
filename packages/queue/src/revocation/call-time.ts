/**
 * A revocation covers the calls that were made before it. That matters only where a program chooses an id and may use it
 * again, so only those calls say when they were applied. Any other call is covered by every revocation of its id, as in Celery.
 */
import { callHeader, parseIdentity } from '@celeriac/celery'
import type { Instant } from '@celeriac/core'
import { z } from 'zod'
import { parseJsonHeader } from '../json-header.ts'

/** Holds when a call was applied, if its instance does not say. */
export const madeHeader = 'celeriac_made'

/** Marks a call that takes the place of the earlier calls with its id. */
export const replacesHeader = 'celeriac_replaces'

/** A retry from the failure list or the history names the ids that the call had before. */
export const earlierIdsHeader = 'celeriac_earlier'

/** `at` is the time of the latest retry. A revocation of an earlier id covers it from the time `since`. */
export const earlierIdsSchema = z.object({
  id: z.string(),
  ids: z.array(z.string()),
  at: z.number(),
  since: z.number(),
})
const mostEarlierIds = 10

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

export interface Resending {
  readonly at: Instant
  /** The user sends a revoked call again, so the revocations up to now no longer apply. */
  readonly undoesRevocation: boolean
}

/** Gives the header of the call that takes the old one's place. It keeps the first id, which the program has, and the latest ones. */
export function writeEarlierIds(
  old: HasHeaders & { readonly id: string },
  id: string,
  { at, undoesRevocation }: Resending,
): string {
  const earlier = readEarlierIds(old)
  const ids = [...(earlier?.ids ?? []), old.id]
  const since = undoesRevocation ? at : (earlier?.since ?? Math.max(0, madeAt(old)))
  return JSON.stringify({ id, ids: ids.toSpliced(1, ids.length - mostEarlierIds), at, since })
}

/** A header that names another id was passed on with that call's headers, and is ignored. */
export function readEarlierIds({ id, headers }: HasHeaders): z.output<typeof earlierIdsSchema> | null {
  const earlier = parseJsonHeader(earlierIdsSchema, headers?.[earlierIdsHeader])
  return earlier?.id === (id ?? headers?.['id']) ? earlier : null
}
