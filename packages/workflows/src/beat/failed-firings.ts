import { inheritFromCauses, type FiringRecord, type ScheduleRecord, type Store } from '@celeriac/core'
import { findScheduledDag } from '../schedules/coverage.ts'
import { findTimesRead } from '../schedules/times-read.ts'

/**
 * The failed event firings whose work nothing has done since, oldest first. A DAG that reads its times owes each due time
 * until it has a run. Any other work is done by a later firing, and repeating it would go back to older data.
 */
export async function listOwedFirings(schedule: ScheduleRecord, store: Store): Promise<FiringRecord[]> {
  const { items } = await store.listFirings({ scheduleId: schedule.id, limit: 1_000 })
  const failed = items.filter(({ state, cause }) => state === 'failed' && cause === 'event')
  const dag = failed.length === 0 ? null : await findScheduledDag(schedule, store)
  const dagId = dag !== null && (await findTimesRead(dag.plan, store)).size > 0 ? dag.dagId : null
  const latestAt = items.find(({ state }) => state === 'started' || state === 'waiting')?.dueAt ?? -Infinity
  const owed: FiringRecord[] = []
  for (const firing of failed.toReversed()) {
    const { times } = inheritFromCauses(firing.causes ?? [])
    const due = times && { dueAt: times.due_at, intervalStart: times.interval_start, firingId: null }
    const runs = dagId !== null && due ? await store.listDueRuns({ dagId, due: [due] }) : null
    const run = runs?.findLast(({ state }) => state !== 'cancelled')
    // An earlier run does not count: the firing may follow a correction of its source.
    const ranAt = (run && (await store.findRunHead(run.id))?.createdAt) ?? 0
    if (runs === null ? firing.dueAt > latestAt : ranAt < firing.createdAt) owed.push(firing)
  }
  return owed
}
