/** Archiving and restoring are several writes each, so they belong inside `changeDags`. */
import {
  AppError,
  dagArchived,
  nextDueTime,
  type DagArchive,
  type DagHead,
  type ScheduleRecord,
  type Store,
} from '@celeriac/core'
import { dueTimesOfSchedule } from '../schedules/schedule-times.ts'

/** Returns the names of the schedules that it has disabled. */
export async function archiveDag(
  head: DagHead,
  cause: Pick<DagArchive, 'by' | 'isPruned'>,
  store: Store,
): Promise<string[]> {
  if (head.archive !== null) return []
  const at = await store.readClock()
  // This locks the DAG, so that no registration adds a schedule after they are listed.
  await store.setDagArchive(head.dagId, { ...cause, at, scheduleIds: [] })
  const enabled = (await store.listDagSchedules(head)).filter(({ isEnabled }) => isEnabled)
  for (const schedule of enabled) await switchSchedule(schedule, false, store)
  await store.setDagArchive(head.dagId, { ...cause, at, scheduleIds: enabled.map(({ id }) => id) })
  return enabled.map(({ name }) => name)
}

/** Returns the names of the schedules that it has enabled. */
export async function restoreDag(head: DagHead, store: Store): Promise<string[]> {
  const { archive } = head
  if (archive === null) return []
  await store.setDagArchive(head.dagId, null)
  const stopped = (await store.listDagSchedules(head)).filter(({ id }) => archive.scheduleIds.includes(id))
  for (const schedule of stopped) await switchSchedule(schedule, true, store)
  return stopped.map(({ name }) => name)
}

/** The next due time is counted from now, so a restored DAG does not catch up on the time that it was archived. */
async function switchSchedule(schedule: ScheduleRecord, isEnabled: boolean, store: Store): Promise<void> {
  const { id, name, version, target, endAt } = schedule
  const times = dueTimesOfSchedule(schedule)
  const nextDueAt = times === null ? schedule.nextDueAt : nextDueTime(endAt, await store.readClock(), times)
  const settings = { ...schedule, isEnabled, nextDueAt }
  if ((await store.updateSchedule({ id, fromVersion: version, target, settings })) === null)
    throw new AppError('STORE_CONFLICT', `the schedule ${name} is being changed concurrently; try again`)
}

/** For the ways to resume a finished run. The database refuses new runs by itself. Throws CONFLICT_DAG_ARCHIVED. */
export async function refuseArchivedDag(idOrName: string, store: Store): Promise<void> {
  const head = await store.findDagHead(idOrName)
  if (head?.archive) throw dagArchived(head.name)
}
