/** The time that a follower needs and its sources have not covered. Like a schedule's own gaps, it is never stored. */
import {
  findDay,
  intervalOfTimes,
  isFinalRunState,
  mergeIntervals,
  overlaps,
  scheduledTimesOf,
  sourceKey,
  startsOnEvents,
  subtractIntervals,
  waitsForCoverage,
  type Interval,
  type IntervalRun,
  type RunTimes,
  type ScheduleEvent,
  type ScheduleRecord,
  type Store,
} from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'
import { hasFailed, listScheduleRuns, maxGaps } from './coverage.ts'
import {
  compareRhythms,
  findPairing,
  listSourceDags,
  loadDagSources,
  type DagSource,
  type Rhythms,
} from './dag-sources.ts'

/** One schedule of a source has not covered all that is needed. */
export interface Shortfall {
  readonly source: DagSource
  readonly schedule: ScheduleRecord | null
  /** The intervals that wait. */
  readonly held: readonly Interval[]
  readonly uncovered: readonly Interval[]
  /** The part of `uncovered` that no run is about to cover. */
  readonly missing: readonly Interval[]
  readonly failed: IntervalRun | undefined
}

export const overlapsAny = (interval: Interval, others: readonly Interval[]): boolean =>
  others.some((other) => overlaps(interval, other))

export const subtractAll = (intervals: readonly Interval[], covers: readonly Interval[]): Interval[] => {
  const merged = mergeIntervals(covers)
  return intervals.flatMap((each) => subtractIntervals(each, merged))
}

/** Checks these intervals against all sources of a schedule that waits for coverage. */
export async function findShortfalls(
  follower: ScheduleRecord,
  needed: readonly Interval[],
  store: Store,
): Promise<Shortfall[]> {
  const sources = needed.length === 0 ? [] : await loadDagSources(follower, store)
  return (await Promise.all(sources.map((source) => checkSource(source, needed, store)))).flat()
}

export interface SourceCheck {
  /** For each run, the open runs of its sources for its time. The latest comes first, since it is likely to end last. */
  readonly awaited: readonly (readonly string[])[]
  readonly shortfalls: readonly Shortfall[]
  /** The shortfalls without the time of the awaited runs. */
  readonly unserved: readonly Shortfall[]
}

/** Checks the sources of runs that somebody starts for these times. It serves followers with and without due times. */
export async function checkSources(
  follower: ScheduleRecord,
  runs: readonly RunTimes[],
  store: Store,
): Promise<SourceCheck> {
  const sources = await loadDagSources(follower, store)
  const rhythms = compareRhythms(sources)
  const awaited = runs.map((): string[] => [])
  const shortfalls: Shortfall[] = []
  const unserved: Shortfall[] = []
  for (const source of sources) {
    const needs = runs.map((times) =>
      waitsForCoverage(follower) || source === sources[0]
        ? intervalOfTimes(times)
        : findPartner({ id: '', source: '', at: 0, times }, source, rhythms),
    )
    const needed = needs.flatMap((need) => (need !== null && need.startAt < need.endAt ? need : []))
    const open: IntervalRun[] = []
    for (const schedule of source.schedules.length > 0 ? source.schedules : [null]) {
      const found = await listRuns(source, schedule, mergeIntervals(needed), store)
      // A firing that waits has no context, and may never become a run.
      open.push(
        ...found.filter(({ state, context }) => !isFinalRunState(state) && context !== null).toReversed(),
      )
    }
    for (const [index, need] of needs.entries())
      awaited[index]?.push(...open.flatMap((run) => (need !== null && overlaps(run, need) ? run.id : [])))
    for (const shortfall of await checkSource(source, needed, store)) {
      const uncovered = subtractAll(shortfall.uncovered, open)
      shortfalls.push(shortfall)
      if (uncovered.length > 0) unserved.push({ ...shortfall, uncovered })
    }
  }
  return { awaited, shortfalls, unserved }
}

const maxNamedGaps = 3

export function describeShortfall({ source, uncovered }: Shortfall): string {
  const gaps = uncovered
    .slice(0, maxNamedGaps)
    .map(({ startAt, endAt }) => `${isoOf(startAt)} to ${isoOf(endAt)}`)
  const more = uncovered.length > gaps.length ? ` and ${uncovered.length - gaps.length} more` : ''
  return `the source ${source.name} has not covered all of ${gaps.join(', ')}${more}`
}

const latestAt = Date.UTC(9999)

async function checkSource(
  source: DagSource,
  needed: readonly Interval[],
  store: Store,
): Promise<Shortfall[]> {
  const { dag, schedules } = source
  const wanted = mergeIntervals(needed)
  const startAt = wanted[0]?.startAt
  if (startAt === undefined) return []
  const found: Shortfall[] = []
  for (const schedule of schedules.length > 0 ? schedules : [null]) {
    const query = dag &&
      schedule && { dagId: dag.dagId, scheduleName: schedule.name, startAt, endAt: latestAt }
    const covered = query ? await store.listCoveredIntervals({ ...query, limit: maxGaps }) : []
    const unrecorded = subtractAll(wanted, covered)
    // A run that belongs to no schedule leaves no record, but counts for as long as it is kept.
    const runs = await listRuns(source, schedule, unrecorded, store)
    const uncovered = subtractAll(
      unrecorded,
      runs.filter(({ state }) => state === 'succeeded'),
    )
    if (uncovered.length === 0) continue
    const coming = { startAt: findFirstToCome(source, schedule, [...covered, ...runs]), endAt: Infinity }
    const missing = subtractAll(uncovered, [coming, ...runs.filter((run) => !hasFailed(run))])
    const held = needed.filter((each) => overlapsAny(each, uncovered))
    const failed = runs.findLast((run) => hasFailed(run) && overlapsAny(run, missing))
    found.push({ source, schedule, held, uncovered, missing, failed })
  }
  return found
}

async function listRuns(
  { dag }: DagSource,
  schedule: ScheduleRecord | null,
  ranges: readonly Interval[],
  store: Store,
): Promise<readonly IntervalRun[]> {
  if (dag === null) return []
  return schedule === null
    ? store.listIntervalRuns({ dagId: dag.dagId, scheduleId: null, ranges })
    : listScheduleRuns(schedule, dag, ranges, store)
}

/** The start of the time that the source's schedule is still going to run by itself. */
function findFirstToCome(
  { timetable }: DagSource,
  schedule: ScheduleRecord | null,
  known: readonly Interval[],
): number {
  if (schedule?.isEnabled !== true) return Infinity
  const { nextDueAt, tracked, createdAt } = schedule
  if (nextDueAt !== null) return tracked?.endAt ?? timetable?.previous(nextDueAt) ?? createdAt
  if (timetable === null || !startsOnEvents(schedule)) return Infinity
  return mergeIntervals(known).at(-1)?.endAt ?? timetable.previous(createdAt) ?? createdAt
}

/** The interval of `source` that the event's run pairs with. Null if the due times do not tell. */
export function findPartner(
  event: ScheduleEvent,
  { timetable }: DagSource,
  pairing: Rhythms,
): Interval | null {
  const times = scheduledTimesOf(event)
  if (times === undefined || timetable === null) return null
  if (pairing.shareTimes) return intervalOfTimes(times)
  if (pairing.frequent.length > 0) return null
  const dueAt = timetable.next(findDay(times.due_date, timetable.dateOf).startAt - 1)
  return dueAt !== null && timetable.dateOf(dueAt) === times.due_date
    ? intervalOfTimes(timetable.timesAt(dueAt))
    : null
}

export interface Holds {
  readonly shortfalls: readonly Shortfall[]
  /** Whether a backfill of a source lets the follower start, even without `backfills: true`. */
  readonly takesBackfills: boolean
}

/** Says which intervals hold a schedule now: those of its held firings, or those for which only some sources have an event. */
export async function findHolds(follower: ScheduleRecord, store: Store): Promise<Holds> {
  const holds = await readHolds(follower, store)
  return {
    ...holds,
    shortfalls: await Promise.all(holds.shortfalls.map((each) => hidePrivateRuns(each, follower, store))),
  }
}

/** A source may have become another team's private DAG. The follower then learns only which of its own intervals wait. */
export async function hidePrivateRuns(
  shortfall: Shortfall,
  { name }: ScheduleRecord,
  store: Store,
): Promise<Shortfall> {
  const owner = await store.findDagOwner(shortfall.source.name)
  if (!owner?.isPrivate || (await store.findOwners([{ kind: 'schedule', name }]))[0]?.team === owner.team)
    return shortfall
  const uncovered = mergeIntervals(shortfall.held)
  const missing = shortfall.missing.length > 0 ? uncovered : []
  return {
    ...shortfall,
    source: { ...shortfall.source, dag: null },
    schedule: null,
    uncovered,
    missing,
    failed: undefined,
  }
}

async function readHolds(follower: ScheduleRecord, store: Store): Promise<Holds> {
  if (waitsForCoverage(follower)) {
    const held = await store.listHeldFirings({ scheduleId: follower.id })
    return { shortfalls: await findShortfalls(follower, held, store), takesBackfills: true }
  }
  const waits = listSourceDags(follower).length > 1 ? await store.findScheduleWaits([follower.id]) : null
  const events = waits?.get(follower.id)?.events ?? []
  if (events.length === 0) return { shortfalls: [], takesBackfills: false }
  const pairing = await findPairing(follower, store)
  const shortfalls: Shortfall[] = []
  for (const source of pairing.sources) {
    const partners = events
      .filter((event) => event.source !== sourceKey({ dag: source.name }))
      .flatMap((event) => findPartner(event, source, pairing) ?? [])
    const needed = [...new Map(partners.map((each) => [each.endAt, each])).values()]
    shortfalls.push(
      ...(await checkSource(
        source,
        needed.toSorted((a, b) => a.endAt - b.endAt),
        store,
      )),
    )
  }
  return { shortfalls, takesBackfills: pairing.followsIntervals }
}
