/** Reads what an attempt has recorded through `ctx`, for a caller who may see its outputs. */
import {
  type ArtifactFile,
  type ArtifactLayout,
  type ArtifactStore,
  findTracking,
  isStoreFailure,
  openFile,
  openFolder,
} from '@celeriac/artifacts'
import { type CurvePageView, trackingSchema, type TrackingView } from '@celeriac/contracts'
import { AppError, isAppError, type Store } from '@celeriac/core'
import { z } from 'zod'
import type { Caller } from '../http/caller.ts'
import { findOutputTask } from './operator-task.ts'

export interface TrackingDeps {
  readonly store: Store
  readonly artifacts: ArtifactLayout
}

interface TrackingRequest {
  readonly params: { readonly id: string; readonly operator: string }
  readonly query: { readonly attempt?: number | undefined }
  readonly caller: Caller | null
}

const { metrics, curves, files, links } = trackingSchema.shape
const objectName = z.string().regex(/^[a-z]+-[0-9a-f]+$/)
const indexSchema = z.object({
  format: z.literal(1),
  metrics,
  curves: z.array(curves.element.extend({ start: z.number().int().min(0) })),
  points_file: objectName.nullable(),
  files: z.array(files.element.extend({ id: objectName })),
  links,
})
const emptyIndex = { format: 1, metrics: [], curves: [], points_file: null, files: [], links: [] }
const bytesPerPoint = 16
const mostTries = 3

interface TrackedAttempt extends z.output<typeof indexSchema> {
  readonly attempt: number
  readonly runs: ArtifactStore
  readonly folder: string
}

/**
 * A running step may replace an object between the reads of the index and of the object, so a failed `read` is repeated.
 * Throws NOT_FOUND_RUN, NOT_FOUND_OPERATOR, NOT_FOUND_OUTPUT and AUTH_FORBIDDEN.
 */
export async function readTracked<T>(
  { params, query, caller }: TrackingRequest,
  deps: TrackingDeps,
  read: (tracked: TrackedAttempt) => T | Promise<T>,
): Promise<T> {
  const { operator, task } = await findOutputTask(params, caller, deps)
  const attempt = query.attempt ?? task.attempt
  const details = { run_id: params.id, operator_id: operator.id, attempt }
  if (attempt > task.attempt)
    throw new AppError('NOT_FOUND_OUTPUT', 'the operator task has no such attempt', { details })
  const owner = (attempt === task.attempt ? [task] : await deps.store.listAttempts(params.id)).find(
    (each) => each.ordinal === task.ordinal && each.attempt === attempt,
  )
  const runs = openFolder(deps.artifacts, 'runs')
  for (let tries = 1; ; tries++) {
    try {
      const found = await findTracking(
        runs,
        `${params.id}/${operator.id}/${attempt}`,
        owner?.attemptId ?? null,
      )
      const index = indexSchema.parse(found?.index ?? emptyIndex)
      return await read({ ...index, attempt, runs, folder: found?.folder ?? '' })
    } catch (cause) {
      if (isStoreFailure(cause) || (isAppError(cause) && cause.code === 'NOT_FOUND_OUTPUT')) throw cause
      if (tries === mostTries)
        throw new AppError('NOT_FOUND_OUTPUT', 'the curves and files are gone or damaged', { cause, details })
    }
  }
}

export const describeTracking = (tracked: TrackedAttempt): TrackingView => ({
  attempt: tracked.attempt,
  metrics: tracked.metrics,
  curves: tracked.curves.map(({ name, count, points }) => ({ name, count, points })),
  files: tracked.files,
  // A step can write to the store without `ctx.link`.
  links: tracked.links.filter(({ url }) => /^https?:\/\//i.test(url)),
})

export async function readCurve(
  tracked: TrackedAttempt,
  { name, offset, limit }: { readonly name: string; readonly offset: number; readonly limit: number },
): Promise<CurvePageView> {
  const { count, points: shown, start } = findNamed(tracked.curves, name, 'curve')
  const length = Math.min(limit, count - offset)
  const page = { attempt: tracked.attempt, next_offset: offset + limit < count ? offset + limit : null }
  if (shown.length === count || length <= 0) return { ...page, points: shown.slice(offset, offset + limit) }
  const range = { start: start + offset * bytesPerPoint, length: length * bytesPerPoint }
  const content = await tracked.runs.get(`${tracked.folder}/${tracked.points_file}`, range)
  if (content?.length !== range.length) throw new Error('the points are missing')
  const points = Array.from({ length }, (_, index): CurvePageView['points'][number] => {
    const value = content.readDoubleLE(index * bytesPerPoint + 8)
    const word = value > 0 ? 'Infinity' : value < 0 ? '-Infinity' : 'NaN'
    return [content.readDoubleLE(index * bytesPerPoint), Number.isFinite(value) ? value : word]
  })
  return { ...page, points }
}

export const openTrackedFile = (tracked: TrackedAttempt, name: string): Promise<ArtifactFile> =>
  openFile({ store: tracked.runs, key: `${tracked.folder}/${findNamed(tracked.files, name, 'file').id}` })

function findNamed<T extends { readonly name: string }>(all: readonly T[], name: string, kind: string): T {
  const found = all.find((each) => each.name === name)
  if (found !== undefined) return found
  const names = all.slice(0, 10).map((each) => each.name)
  const known = `${names.join(', ') || 'none'}${all.length > names.length ? ', …' : ''}`
  throw new AppError('NOT_FOUND_OUTPUT', `the attempt has no such ${kind}; it has ${known}`)
}
