/** A due time fires once, so its run is out of date if a source covers a part of its interval afterwards. */
import {
  intervalOfTimes,
  mergeIntervals,
  overlaps,
  type AwaitedInterval,
  type ScheduleEvent,
  type ScheduleRecord,
  type Store,
} from '@celeriac/core'
import { findScheduledDag, listScheduleRuns, maxGaps } from './coverage.ts'

export interface StaleRun extends AwaitedInterval {
  /** The latest success of a source in the run's interval. */
  readonly event: ScheduleEvent
}

/** The latest successful run of each interval, if it ended before one of these events covered that time. Oldest first. */
export async function findStaleRuns(
  follower: ScheduleRecord,
  events: readonly ScheduleEvent[],
  store: Store,
): Promise<StaleRun[]> {
  const news = events
    .toSorted((a, b) => b.at - a.at)
    .flatMap((event) => (event.times ? { event, interval: intervalOfTimes(event.times) } : []))
  const dag = news.length === 0 ? null : await findScheduledDag(follower, store)
  if (dag === null) return []
  const runs = await listScheduleRuns(
    follower,
    dag,
    mergeIntervals(news.map(({ interval }) => interval)),
    store,
  )
  const ids = runs.flatMap(({ id, state }) => (state === 'succeeded' ? id : []))
  if (ids.length === 0) return []
  const endings = new Map((await store.findGridRuns(ids)).map(({ id, finishedAt }) => [id, finishedAt]))
  // A run that is being repeated has no ending, and the repetition reads the new data.
  const endOf = (id: string): number => endings.get(id) ?? Infinity
  const inOrder = runs.filter(({ id }) => endings.has(id)).toSorted((a, b) => endOf(a.id) - endOf(b.id))
  return [...new Map(inOrder.map((run) => [run.endAt, run])).values()]
    .flatMap(({ id, startAt, endAt }) => {
      const event = news.find(({ interval }) => overlaps(interval, { startAt, endAt }))?.event
      return event !== undefined && event.at > endOf(id) ? { id, startAt, endAt, event } : []
    })
    .toSorted((a, b) => a.endAt - b.endAt)
    .slice(-maxGaps)
}
