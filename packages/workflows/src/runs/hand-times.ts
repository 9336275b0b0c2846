/** The times of a run that somebody starts by hand, and what is doubtful about them. */
import type { ProblemView } from '@celeriac/contracts'
import {
  AppError,
  extraRunMark,
  findDay,
  type DagPlan,
  type Instant,
  type JsonObject,
  type RunHead,
  type ScheduleRecord,
  type Store,
} from '@celeriac/core'
import { isEventWhen, timetableOf, type DocumentSchedule, type Timetable } from '@celeriac/dag'
import { isoOf } from '@celeriac/runtime'
import { isDeepStrictEqual } from 'node:util'
import { findMainSchedule, hasValuesOf } from '../schedules/dag-schedules.ts'
import { findTimetable } from '../schedules/dag-sources.ts'
import { toWarning } from '../schedules/schedule-warnings.ts'
import { checkSources, describeShortfall, hidePrivateRuns } from '../schedules/source-coverage.ts'
import { findTimesRead, includesInterval } from '../schedules/times-read.ts'
import type { Submission } from './submit-run.ts'

interface HandRun {
  readonly dag: { readonly dagId: string | null; readonly name: string; readonly plan: DagPlan }
  readonly parameters?: JsonObject | undefined
  /** The schedule in the document that was sent. That of a draft may differ from the published one. */
  readonly documentSchedule?: DocumentSchedule | null | undefined
}

const daily = timetableOf({ cron: '0 0 * * *', timezone: 'UTC' }, 0)
const refuse = (message: string): AppError => new AppError('VALIDATION_BODY_INVALID', message)

const findSchedule = async (
  { dag: { dagId, name } }: HandRun,
  store: Store,
): Promise<ScheduleRecord | null> => (dagId === null ? null : findMainSchedule({ dagId, name }, store))

/**
 * Gives the run the times that its schedule gives to `due`, a date or an instant. A DAG without a schedule counts as due at
 * midnight UTC. Throws VALIDATION_BODY_INVALID.
 */
export async function chooseDueTime(
  run: HandRun,
  { due_at: due, replaces }: { readonly due_at?: string | undefined; readonly replaces?: string | undefined },
  store: Store,
): Promise<Pick<Submission, 'times' | 'scheduleName' | 'movesAliases'>> {
  if (due === undefined) return {}
  if (replaces !== undefined) throw refuse('a replacement has the due time of its original; leave out due_at')
  const schedule = await findSchedule(run, store)
  const timetable = await chooseTimetable(run, schedule, store)
  const dueAt = due.includes('T') ? Date.parse(due) : findOnlyDueTime(due, timetable)
  const now = await store.readClock()
  // Like a backfill, a run for an old due time must not replace what later ones have deployed.
  const isOutdated = (timetable.next(dueAt) ?? Infinity) <= now
  const chosen = { times: timetable.timesAt(dueAt), ...(isOutdated && { movesAliases: false }) }
  if (schedule === null) return chosen
  if (dueAt > now || timetable.next(dueAt - 1) !== dueAt) return { ...chosen, scheduleName: extraRunMark }
  const isOwn = hasValuesOf(schedule, run.dag.plan, run.parameters ?? {})
  return isOwn ? { ...chosen, scheduleName: schedule.name } : chosen
}

async function chooseTimetable(
  { documentSchedule }: HandRun,
  schedule: ScheduleRecord | null,
  store: Store,
): Promise<Timetable> {
  const spec = documentSchedule?.spec
  // The stored schedule knows where an `every` is counted from.
  if (spec === undefined || isEventWhen(spec) || isDeepStrictEqual({ ...spec }, schedule?.spec))
    return (schedule && (await findTimetable(schedule, store))) ?? daily
  return timetableOf(spec, 0)
}

function findOnlyDueTime(date: string, timetable: Timetable): Instant {
  const { startAt, endAt } = findDay(date, timetable.dateOf)
  const first = timetable.next(startAt - 1)
  if (first === null || first >= endAt) {
    const previous = timetable.previous(startAt)
    throw refuse(
      `the DAG is not due on ${date}${previous === null ? '' : `; it was last due on ${timetable.dateOf(previous)}`}`,
    )
  }
  if ((timetable.next(first) ?? endAt) < endAt)
    throw refuse(
      `the DAG is due several times on ${date}; give a time such as ${isoOf(first)}, or backfill the day`,
    )
  return first
}

export const checkHandTimes = async (run: HandRun, head: RunHead, store: Store): Promise<ProblemView[]> => [
  ...(await checkInterval(run, head, store)),
  ...(await warnOfMissingSources(run, head, store)),
]

async function warnOfMissingSources(
  run: HandRun,
  { context }: RunHead,
  store: Store,
): Promise<ProblemView[]> {
  if (context === undefined || context.interval_start === context.interval_end) return []
  const schedule = await findSchedule(run, store)
  if (schedule === null) return []
  const { shortfalls } = await checkSources(schedule, [context], store)
  const shown = await Promise.all(shortfalls.map((each) => hidePrivateRuns(each, schedule, store)))
  const advice = 'this run reads incomplete data, and is listed as outdated once that time is loaded'
  return shown.map((each) => toWarning('missing_sources', `${describeShortfall(each)}; ${advice}`))
}

/** Warns if the DAG reads an interval that is empty, or that another run covers too. */
async function checkInterval(run: HandRun, head: RunHead, store: Store): Promise<ProblemView[]> {
  const timesRead = await findTimesRead(run.dag.plan, store, run.parameters)
  if (!includesInterval(timesRead)) return []
  const { context, dagId, id } = head
  const schedule = await findSchedule(run, store)
  if (context === undefined || context.interval_start === context.interval_end) {
    // Without a schedule there is no day before, so today is what the DAG means by its date.
    if (!timesRead.has('interval_start') && schedule === null && !run.documentSchedule) return []
    const message =
      "the DAG reads its interval, but this run's is empty and run.interval_date is today; give it a due time with --due (over HTTP and in Python: due_at)"
    return [toWarning('empty_interval', message)]
  }
  if (head.isDryRun || schedule === null) return []
  const range = { startAt: Date.parse(context.interval_start), endAt: Date.parse(context.interval_end) }
  const runs = await store.listIntervalRuns({ dagId, scheduleId: null, ranges: [range] })
  const other = runs.findLast((each) => each.id !== id && each.scheduleName === schedule.name)
  const isAhead = schedule.isEnabled && range.endAt > (schedule.tracked?.endAt ?? range.endAt)
  if (other === undefined && !isAhead) return []
  const who =
    other === undefined ? `the schedule ${schedule.name} is going to cover` : `run ${other.id} also covers`
  return [
    toWarning(
      'repeated_interval',
      `${who} time in this run's interval, so a DAG that appends loads those rows twice`,
    ),
  ]
}
