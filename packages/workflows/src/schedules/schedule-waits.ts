/** What a schedule with `after` waits for, and how a person ends that wait. */
import type { ScheduleView } from '@celeriac/contracts'
import {
  AppError,
  describeNews,
  isFinalRunState,
  sourcesOf,
  type ScheduleRecord,
  type ScheduleWait,
  type Store,
} from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'
import { findScheduledDag } from './coverage.ts'
import { findSchedule } from './dag-schedules.ts'
import { findMissingIntervals } from './missing-intervals.ts'
import { valuesOf } from './resolve-start.ts'
import { checkChangedTimes, checkSchedule } from './schedule-warnings.ts'
import { findTimesRead } from './times-read.ts'
import { eventView, scheduleView } from './views.ts'

/** Reads the latest failure of these schedules and what they wait for. Returns the function that shows one of them. */
export async function loadScheduleViews(
  schedules: readonly ScheduleRecord[],
  store: Store,
): Promise<(schedule: ScheduleRecord) => ScheduleView> {
  const dagOf = ({ target }: ScheduleRecord): string =>
    target.kind === 'dag' ? target.dag.toLowerCase() : ''
  const [failed, waits, dagNames] = await Promise.all([
    store.findFailedFirings(schedules.map(({ id }) => id)),
    store.findScheduleWaits(schedules.flatMap(({ id, spec }) => (spec['after'] === undefined ? [] : [id]))),
    store.findDagNames(schedules.map(dagOf)),
  ])
  return (schedule) => {
    const wait = waits.get(schedule.id)
    const dagName = dagNames.get(dagOf(schedule))
    return {
      ...scheduleView(schedule, failed.get(schedule.id)),
      ...(dagName !== undefined && { dag_name: dagName }),
      ...(wait && waitView(schedule, wait)),
    }
  }
}

/** One schedule, with what is too costly to find out for a whole list. */
export async function describeSchedule(schedule: ScheduleRecord, store: Store): Promise<ScheduleView> {
  const view = (await loadScheduleViews([schedule], store))(schedule)
  const missing = await findMissingIntervals(schedule, store)
  const dag = await findScheduledDag(schedule, store)
  const timesRead =
    dag === null ? new Set<never>() : await findTimesRead(dag.plan, store, valuesOf(schedule, dag.plan))
  const doubts = [
    ...(await checkSchedule(schedule, timesRead, store)),
    ...checkChangedTimes(schedule, timesRead),
  ]
  const warnings = [...(view.warnings ?? []), ...doubts.map(({ message }) => message)]
  return { ...view, ...(missing !== null && { missing }), ...(warnings.length > 0 && { warnings }) }
}

function waitView(
  schedule: ScheduleRecord,
  { events, blocker }: ScheduleWait,
): Pick<ScheduleView, 'waits_for'> {
  if (blocker !== null) {
    const { dueAt, runId, state, held } = blocker
    return { waits_for: { previous: { due_at: isoOf(dueAt), run_id: runId, state, held } } }
  }
  const sources = sourcesOf(schedule)
  if (sources.length === 0) return {}
  const news = describeNews(sources, events)
  return {
    waits_for: {
      sources: sources.map((source, index) => {
        const event = news.events[index]
        return { source: { ...source }, news: event ? eventView(event) : null }
      }),
      ...(news.dueDate !== null && { due_date: news.dueDate }),
    },
  }
}

/**
 * Lets a schedule with `after: previous` go on without the due time that it waits for. A run that is still open is not given
 * up, or a request that is sent again would release the next due time too. Throws NOT_FOUND_SCHEDULE, CONFLICT_SCHEDULE_NOT_HELD.
 */
export async function releaseSchedule(name: string, store: Store): Promise<ScheduleRecord> {
  const schedule = await findSchedule(name, store)
  const blocker = (await store.findScheduleWaits([schedule.id])).get(schedule.id)?.blocker ?? null
  const refuse = (message: string): AppError =>
    new AppError('CONFLICT_SCHEDULE_NOT_HELD', message, { details: { schedule: name } })
  if (blocker === null) throw refuse('the schedule does not wait for an earlier due time')
  const { dueAt, runId, state } = blocker
  if (state !== null && !isFinalRunState(state))
    throw refuse(`the schedule waits for the run ${runId}, which is ${state}; let it end or cancel it first`)
  await store.releaseSchedule({ scheduleId: schedule.id, dueAt })
  return schedule
}
