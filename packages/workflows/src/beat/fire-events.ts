import {
  intervalOfTimes,
  isAppError,
  planEventFirings,
  scheduledTimesOf,
  sourcesOf,
  waitsForCoverage,
  type AwaitedInterval,
  type FireRequest,
  type PendingEvent,
  type ScheduleEvent,
  type ScheduleRecord,
  type Store,
} from '@celeriac/core'
import type { BeatDeps, Look } from './beat-deps.ts'
import { inParallel } from '../schedules/in-parallel.ts'
import { reportFirings } from './report-firings.ts'
import { gated } from '../runs/admission.ts'
import { withTrace } from '../runs/run-trace.ts'
import { findScheduledDag } from '../schedules/coverage.ts'
import { findPairing, type Pairing } from '../schedules/dag-sources.ts'
import { findPartner, findShortfalls, overlapsAny } from '../schedules/source-coverage.ts'
import { findTimesRead } from '../schedules/times-read.ts'
import { findStarter } from '../schedules/resolve-start.ts'
import { eventFiringId } from '../schedules/schedule-times.ts'

/** Entries of one look, and new events of each. An event may carry the columns of a data set, so both are small. */
const batch = { limit: 20, unseenLimit: 50 }
/** Transactions at a time: a part of the store's connections. */
const parallel = 4

/**
 * Fires the entries whose sources all have news. As in `fireDue`, the work is done before the transaction, which is fenced
 * by the entry's version and its events. Rejects when the database does not answer or takes no writes.
 */
export async function fireEvents(deps: BeatDeps, signal: AbortSignal): Promise<Omit<Look, 'nextDueInMs'>> {
  const { store, logger, metrics } = deps
  const found = await store.listScheduleNews(batch)
  let fired = 0
  let failed = 0
  await inParallel(found, parallel, async ({ schedule, events }) => {
    if (signal.aborted) return
    try {
      if (waitsForCoverage(schedule)) {
        if (await releaseCovered(schedule, events, store)) fired += 1
        return
      }
      const outcome = await store.fireSchedule(await requestOf(schedule, events, deps))
      if (outcome.kind === 'taken') return
      fired += 1
      for (const event of events) if (!event.isSeen) metrics.event(event)
      reportFirings(outcome.firings, schedule.name, deps)
    } catch (err) {
      if (isAppError(err) && err.retryable) throw err
      failed += 1
      logger.warn({ err, schedule: schedule.name }, 'schedule was not fired; it is tried again')
    }
  })
  return { fired, failed, due: found.length }
}

/** An event names the interval that a source has covered. One without times asks for a look at all held firings. */
async function releaseCovered(
  schedule: ScheduleRecord,
  read: readonly PendingEvent[],
  store: Store,
): Promise<boolean> {
  const events = read.filter(({ isSeen }) => !isSeen)
  const news = events.flatMap(({ times }) => (times ? intervalOfTimes(times) : []))
  const range =
    news.length < events.length
      ? undefined
      : {
          startAt: Math.min(...news.map(({ startAt }) => startAt)),
          endAt: Math.max(...news.map(({ endAt }) => endAt)),
        }
  const held = await store.listHeldFirings({ scheduleId: schedule.id, range })
  const gaps = (await findShortfalls(schedule, held, store)).flatMap(({ uncovered }) => uncovered)
  const firingIds = held.filter((each) => !overlapsAny(each, gaps)).map(({ id }) => id)
  return store.releaseFirings({ schedule, firingIds, news: { read, kept: [] } })
}

async function requestOf(
  schedule: ScheduleRecord,
  read: readonly PendingEvent[],
  deps: BeatDeps,
): Promise<FireRequest> {
  const events = read.map((pending) => {
    const { isSeen: _, ...event } = pending
    return event
  })
  const pairing = await findPairing(schedule, deps.store)
  const { firings, kept } = planEventFirings(sourcesOf(schedule), events, schedule.lastDueAt, {
    ...pairing,
    firesEachDate: await readsTimes(schedule, deps.store),
  })
  const due: FireRequest['due'][number][] = []
  if (firings.length > 0) {
    const startOf = (await findStarter(schedule.target, deps))(schedule)
    const gate = deps.admission.gate(schedule.target.kind === 'dag' ? firings.length : 0)
    for (const planned of firings) {
      const firing = {
        ...planned,
        causes: markOutOfStep(planned.causes, pairing),
        id: eventFiringId(schedule.id, planned.causes),
      }
      const start = withTrace(await startOf(firing), schedule.name, firing.id)
      due.push({ ...firing, start: gated(start, { gate: () => gate }) })
    }
  }
  const unseen = new Set(read.flatMap(({ id, isSeen }) => (isSeen ? [] : id)))
  const deadlines = listDeadlines(
    due,
    kept.filter(({ id }) => unseen.has(id)),
    pairing,
  )
  return {
    schedule,
    cause: 'event',
    due,
    deadlines,
    news: { read, kept },
    missed: null,
    nextDueAt: null,
    start: unused,
  }
}

/** Daily sources with different times are meant to pair by date, so they are never out of step. */
function markOutOfStep(
  causes: readonly ScheduleEvent[],
  { shareTimes, frequent }: Pairing,
): readonly ScheduleEvent[] {
  const times = causes.map(scheduledTimesOf).find((each) => each !== undefined)
  if (times === undefined || (!shareTimes && frequent.length === 0)) return causes
  return causes.map((cause) =>
    cause.times &&
    (cause.times.due_at !== times.due_at || cause.times.interval_start !== times.interval_start)
      ? { ...cause, isOutOfStep: true }
      : cause,
  )
}

/** A waiting event gets a deadline only if every other DAG source is due to join it. Backfills have none. */
function listDeadlines(
  due: FireRequest['due'],
  waiting: readonly ScheduleEvent[],
  pairing: Pairing,
): AwaitedInterval[] {
  if (!pairing.followsIntervals) return []
  const awaited = waiting
    .filter((event) => pairing.sources.every((source) => findPartner(event, source, pairing) !== null))
    .map((event) => ({ id: event.id, causes: [event] }))
  return [...due, ...awaited].flatMap(({ id, causes }) => {
    const times = causes?.map(scheduledTimesOf).find((each) => each !== undefined)
    return times === undefined || causes?.some(({ isBackfill }) => isBackfill)
      ? []
      : { id, ...intervalOfTimes(times) }
  })
}

/** It matters only if DAG sources can wait for another kind of source, so other schedules are spared the look-up. */
async function readsTimes(schedule: ScheduleRecord, store: Store): Promise<boolean> {
  const isMixed = new Set(sourcesOf(schedule).map((source) => 'dag' in source)).size > 1
  const dag = isMixed ? await findScheduledDag(schedule, store) : null
  return dag !== null && (await findTimesRead(dag.plan, store)).size > 0
}

/** Every firing brings a start of its own. */
const unused = { kind: 'refused', code: 'INTERNAL_ERROR', message: 'the firing has no start' } as const
