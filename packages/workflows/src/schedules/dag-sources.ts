/** The DAGs that a schedule follows, their due times, and how their runs pair. */
import {
  sourcesOf,
  type DagVersionRecord,
  type Instant,
  type PairingRules,
  type ScheduleRecord,
  type Store,
} from '@celeriac/core'
import type { Timetable } from '@celeriac/dag'
import { findScheduledDag } from './coverage.ts'
import { timetableOfSchedule } from './schedule-times.ts'

export interface DagSource {
  /** As the follower writes it, which may be a former name. */
  readonly name: string
  readonly dag: DagVersionRecord | null
  /** The schedule of its document, or else all that start it. */
  readonly schedules: readonly ScheduleRecord[]
  /** Null unless all its schedules have the same due times. */
  readonly timetable: Timetable | null
}

type Follower = Pick<ScheduleRecord, 'spec'>

export const listSourceDags = (follower: Follower): string[] =>
  sourcesOf(follower).flatMap((source) => ('dag' in source ? source.dag : []))

export const loadDagSources = (follower: Follower, store: Store): Promise<DagSource[]> =>
  Promise.all(listSourceDags(follower).map((name) => loadDagSource(name, [], store)))

async function loadDagSource(name: string, trail: readonly string[], store: Store): Promise<DagSource> {
  const dag = trail.includes(name) ? null : await store.findDagVersion({ idOrName: name })
  const all = dag === null ? [] : await store.listDagSchedules(dag)
  const own = all.filter(({ ownerDagId }) => ownerDagId !== null)
  const schedules = own.length > 0 ? own : all
  const timetables: (Timetable | null)[] = []
  for (const schedule of schedules) timetables.push(await findTimetable(schedule, store, [...trail, name]))
  return { name, dag, schedules, timetable: haveSameTimes(timetables) ? (timetables[0] ?? null) : null }
}

/** A schedule on events has the times and the time zone of its first DAG source. Null if there are none. */
export async function findTimetable(
  schedule: ScheduleRecord,
  store: Store,
  trail: readonly string[] = [],
): Promise<Timetable | null> {
  const [first] = listSourceDags(schedule)
  return (
    timetableOfSchedule(schedule) ??
    (first === undefined ? null : (await loadDagSource(first, trail, store)).timetable)
  )
}

const probeStepMs = ((8 * 24 + 7) * 3_600 + 67) * 1_000

/**
 * Timetables are compared by their due times, since `@hourly` is the same in London and in Berlin. The probes visit every
 * month, weekday and hour. They are fixed, so that the answer does not change from one look to the next.
 */
export const sampleDueTimes = (timetable: Timetable): Instant[] =>
  Array.from(
    { length: 48 },
    (_, index) => timetable.next(Date.UTC(2028, 0) + index * probeStepMs) ?? [],
  ).flat()

const haveSameTimes = (timetables: readonly (Timetable | null)[]): boolean =>
  !timetables.includes(null) &&
  (timetables.length < 2 || new Set(timetables.map((each) => each && sampleDueTimes(each).join())).size === 1)

const isFrequent = ({ timetable }: DagSource): boolean =>
  timetable !== null &&
  sampleDueTimes(timetable).some(
    (dueAt) => timetable.dateOf(timetable.next(dueAt) ?? 0) === timetable.dateOf(dueAt),
  )

export interface Rhythms {
  readonly shareTimes: boolean
  /** The names of the sources that are due several times a day, so that a date does not identify their runs. */
  readonly frequent: readonly string[]
}

export const compareRhythms = (sources: readonly DagSource[]): Rhythms => ({
  shareTimes: sources.length > 1 && haveSameTimes(sources.map(({ timetable }) => timetable)),
  frequent: sources.filter(isFrequent).map(({ name }) => name),
})

export interface Pairing extends Required<PairingRules>, Rhythms {
  /** Empty unless the schedule has several DAG sources. */
  readonly sources: readonly DagSource[]
}

/** A stored plan without a `revision` pairs its daily sources by date. */
export async function findPairing(schedule: ScheduleRecord, store: Store): Promise<Pairing> {
  const count = listSourceDags(schedule).length
  const sources = count > 1 ? await loadDagSources(schedule, store) : []
  const dag = count > 0 ? await findScheduledDag(schedule, store) : null
  const followsIntervals = dag?.plan.revision !== undefined
  const rhythms = compareRhythms(sources)
  const isDaily = rhythms.frequent.length === 0
  const byDueTime = rhythms.shareTimes && (followsIntervals || !isDaily)
  return { ...rhythms, sources, byDueTime, followsIntervals: byDueTime || (followsIntervals && isDaily) }
}
