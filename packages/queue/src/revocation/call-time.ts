/**
 * A revocation covers the calls that were made before it. That matters only where a program chooses an id and may use it
 * again, so only those calls say when they were applied. Any other call is covered by every revocation of its id, as in Celery.
 */
import { callHeader, parseIdentity } from '@celeriac/celery'
import type { Instant } from '@celeriac/core'
import { z } from 'zod'
import { parseJsonHeader } from '../json-header.ts'

/** Holds when a call was applied, if its instance does not say. Release 0.4 reads only this. */
export const madeHeader = 'celeriac_made'

/** Marks a call that takes the place of the earlier calls with its id. */
export const replacesHeader = 'celeriac_replaces'

/** A retry from the failure list or the history names the ids that the call had before. */
export const earlierIdsHeader = 'celeriac_earlier'

/** `at` is the time of the latest retry. Only a later revocation of an earlier id covers it. */
export const earlierIdsSchema = z.object({ id: z.string(), ids: z.array(z.string()), at: z.number() })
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

/** Keeps the first id, which the program has, and the latest ones. */
export const writeEarlierIds = (id: string, ids: readonly string[], at: Instant): string =>
  JSON.stringify({ id, ids: ids.toSpliced(1, ids.length - mostEarlierIds), at })

/** A header that names another id was passed on with that call's headers, and is ignored. */
export function readEarlierIds({ id, headers }: HasHeaders): z.output<typeof earlierIdsSchema> | null {
  const earlier = parseJsonHeader(earlierIdsSchema, headers?.[earlierIdsHeader])
  return earlier?.id === (id ?? headers?.['id']) ? earlier : null
}
