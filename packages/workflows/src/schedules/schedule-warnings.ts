/** Schedules that are valid, but would lose data or never fire. */
import type { ProblemView } from '@celeriac/contracts'
import {
  findDay,
  startsOnEvents,
  waitsForCoverage,
  type Instant,
  type JsonObject,
  type ScheduleRecord,
  type ScheduleSettings,
  type Store,
} from '@celeriac/core'
import type { ProblemCode, Timetable } from '@celeriac/dag'
import { fieldProblem } from '@celeriac/runtime/http'
import { compareRhythms, listSourceDags, loadDagSources, sampleDueTimes } from './dag-sources.ts'
import { firingId, isFirstDueTime, timetableOfSchedule } from './schedule-times.ts'
import { includesInterval, type TimeName } from './times-read.ts'

type Rules = Pick<ScheduleSettings, 'spec' | 'catchUp' | 'overlap'>

export const toWarning = (code: ProblemCode, message: string, path = ''): ProblemView => ({
  ...fieldProblem(path, message),
  code,
  severity: 'warning',
})

/** `timesRead` are those that the schedule's DAG reads. */
export async function checkSchedule(
  rules: Rules,
  timesRead: ReadonlySet<TimeName>,
  store: Store,
): Promise<ProblemView[]> {
  const drops = describeDrops(rules, timesRead)
  const disagreement = await describeDisagreement(rules.spec, store)
  const misfit = await (waitsForCoverage(rules) ? describeLateSource : describeLoosePairs)(rules, store)
  return [
    ...(misfit === null ? [] : [toWarning('sources_out_of_step', misfit, 'schedule')]),
    ...(drops === null ? [] : [toWarning('dropped_intervals', drops, 'schedule')]),
    ...(disagreement === null ? [] : [toWarning('sources_never_agree', disagreement, 'schedule')]),
  ]
}

/** After a change of the times, the first interval joins up, but a date may get two runs or none. */
export async function checkChangedTimes(
  schedule: ScheduleRecord,
  timesRead: ReadonlySet<TimeName>,
  store: Store,
): Promise<ProblemView[]> {
  const { nextDueAt, tracked = null } = schedule
  const timetable = timetableOfSchedule(schedule)
  if (!timesRead.has('interval_date') || timetable === null || nextDueAt === null || tracked === null)
    return []
  if (!isFirstDueTime(schedule, timetable, nextDueAt)) return []
  const first = timetable.timesAt(nextDueAt, tracked.endAt)
  const { interval_date: date, due_date: second } = first
  // The last run has its dates in the old time zone. Its due date is the interval date that was to come next.
  const last = (await store.findRunHead(firingId(schedule.id, tracked.endAt)))?.context
  const awaited = last && last.interval_date < last.due_date ? last.due_date : date
  const between = timetable.dateOf(timetable.next(findDay(date, timetable.dateOf).endAt - 1) ?? nextDueAt)
  const isDoubled = date < awaited || (date === second && timetable.timesAt(nextDueAt).interval_date < date)
  const skipped = awaited < date ? awaited : between < second ? between : null
  const faults = [isDoubled && `two runs have ${date}`, skipped && `no run has ${skipped}`].filter(Boolean)
  if (faults.length === 0) return []
  const message = `${faults.join(' and ')} as run.interval_date, because the first run under the new times covers ${first.interval_start} to ${first.due_at}; select rows by run.interval_start and run.interval_end`
  return [toWarning('uneven_interval', message, 'schedule')]
}

function describeDrops({ spec, catchUp, overlap }: Rules, timesRead: ReadonlySet<TimeName>): string | null {
  if (!includesInterval(timesRead)) return null
  if (catchUp.kind === 'since_success')
    return timesRead.has('interval_start')
      ? null
      : 'catch_up: since_success can give one run several days, but run.interval_date is only the first of them; read from run.interval_start to run.interval_end, or set catch_up: all'
  // Events are never missed, but their firings can be skipped.
  const isTimed = !startsOnEvents({ spec })
  const causes = [
    ...(catchUp.kind === 'all' || !isTimed ? [] : [`catch_up: ${catchUp.kind}`]),
    ...(overlap === 'skip' || overlap === 'cancel_previous' ? [`overlap: ${overlap}`] : []),
  ]
  if (causes.length === 0) return null
  const fixes = causes
    .map((cause) => (cause.startsWith('overlap') ? 'overlap: queue' : 'catch_up: all'))
    .join(' and ')
  const alternative =
    isTimed && !waitsForCoverage({ spec }) && timesRead.has('interval_start')
      ? ', or catch_up: since_success'
      : ''
  return `the DAG reads its interval, but ${causes.join(' and ')} can drop due times, whose intervals no run then covers; set ${fixes}${alternative}`
}

async function describeLoosePairs(rules: Rules, store: Store): Promise<string | null> {
  const names = listSourceDags(rules)
  if (names.length < 2) return null
  const { shareTimes, frequent } = compareRhythms(await loadDagSources(rules, store))
  if (shareTimes || frequent.length === 0) return null
  return `${names.join(' and ')} have different due times, so their runs are matched by date, and any one of the day's runs of ${frequent.join(' or ')} is enough; give the sources the same cron, or give this schedule a cron of its own, so that it waits until they have covered its interval`
}

const noticeableMs = 3_600_000

async function describeLateSource({ spec }: Rules, store: Store): Promise<string | null> {
  // The due times of `every` depend on when the schedule is created.
  const own = 'every' in spec ? null : timetableOfSchedule({ spec, anchorAt: 0 })
  const dueTimes = own === null ? [] : sampleDueTimes(own)
  for (const { name, dag, schedules, timetable } of await loadDagSources({ spec }, store)) {
    if (dag !== null && timetable === null && schedules.every(startsOnEvents))
      return `${name} has no due times, so only its backfills and its runs with --due cover an interval; give it a cron, or remove the times of this schedule to start after each of its runs`
    const lateMs = Math.max(0, ...dueTimes.map((dueAt) => (timetable?.next(dueAt - 1) ?? dueAt) - dueAt))
    if (lateMs > noticeableMs)
      return `the run of ${name} that covers the end of an interval is due up to ${Math.ceil(lateMs / noticeableMs)} hours after it, and this schedule waits for that run; choose due times that ${name} has too`
  }
  return null
}

const horizonMs = 2 * 366 * 86_400_000

/** DAG sources are matched by due date. A source without due times can have a run on any date. */
async function describeDisagreement(spec: JsonObject, store: Store): Promise<string | null> {
  const names = listSourceDags({ spec })
  if (names.length < 2 || waitsForCoverage({ spec })) return null
  const timed = new Map<string, readonly Timetable[]>()
  for (const name of names) {
    const dag = await store.findDagVersion({ idOrName: name })
    const schedules = dag === null ? [] : await store.listDagSchedules(dag)
    const timetables = schedules.flatMap((schedule) => timetableOfSchedule(schedule) ?? [])
    if (timetables.length > 0 && timetables.length === schedules.length) timed.set(name, timetables)
  }
  if (timed.size < 2 || shareDate([...timed.values()], await store.readClock())) return null
  return `runs of DAG sources are matched by due date, but ${[...timed.keys()].join(' and ')} are not due on the same date in the next two years; align their schedules, or follow a data set that one of them writes`
}

/** Jumps to the latest of the sources' next dates, until that is the next date of all. */
function shareDate(sources: readonly (readonly Timetable[])[], now: Instant): boolean {
  const never = new Date(now + horizonMs).toISOString().slice(0, 10)
  const findNext = (timetable: Timetable, date: string): string => {
    const dueAt = timetable.next(findDay(date, timetable.dateOf).startAt - 1)
    return dueAt === null ? never : timetable.dateOf(dueAt)
  }
  for (let date = new Date(now).toISOString().slice(0, 10); date < never;) {
    const from = date
    const dates = sources.map(
      (timetables) => timetables.map((each) => findNext(each, from)).toSorted()[0] ?? never,
    )
    if (dates.every((each) => each === from)) return true
    date = dates.toSorted().at(-1) ?? never
  }
  return false
}
