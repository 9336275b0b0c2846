/** The runs of followers whose sources have changed since they read them (ADR 0060). */
import type { OutdatedRead, Store } from '@celeriac/core'
import { isSameValues } from '../inputs/run-inputs.ts'

export const maxOutdatedReads = 20_000

/** The latest outdated run of one piece of work, with the outdated reads of all its runs. */
export interface StaleRun extends Pick<
  OutdatedRead,
  'scheduleName' | 'dagId' | 'runId' | 'isOwn' | 'context'
> {
  readonly reads: readonly OutdatedRead[]
}

/** By schedule, the earliest due time first. */
export async function findStaleRuns(
  store: Store,
): Promise<{ bySchedule: Map<string, StaleRun[]>; isCut: boolean }> {
  const reads = await store.listOutdatedReads(maxOutdatedReads)
  const byInterval = new Map<string, StaleRun[]>()
  for (const read of reads) {
    const { scheduleName, dagId, context } = read
    const key = JSON.stringify([scheduleName, dagId, context.interval_start, context.due_at])
    const known = byInterval.get(key) ?? []
    const same = known.find(
      (run) => (run.isOwn && read.isOwn) || isSameValues(run.context.parameters, context.parameters),
    )
    const run = { ...read, isOwn: read.isOwn || same?.isOwn === true, reads: [...(same?.reads ?? []), read] }
    byInterval.set(key, [...known.filter((each) => each !== same), run])
  }
  const bySchedule = new Map<string, StaleRun[]>()
  for (const run of [...byInterval.values()].flat())
    if (bySchedule.get(run.scheduleName)?.push(run) === undefined) bySchedule.set(run.scheduleName, [run])
  return { bySchedule, isCut: reads.length === maxOutdatedReads }
}
