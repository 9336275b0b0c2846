/** Turns the statistics of intervals into the series of the charts. */
import type { TaskStatsView } from '@celeriac/contracts/http'

export type StatsItem = TaskStatsView['items'][number]

/** Unrecorded successes are counted by the minute, so no interval is shorter. */
const intervalsS = [60, 120, 300, 600, 1_800, 3_600, 10_800, 21_600, 43_200, 86_400]
const mostIntervals = 60

/** Intervals begin at round times, so the first one may begin before the period. */
export function planIntervals({ since, until }: Pick<TaskStatsView, 'since' | 'until'>) {
  const [from, to] = [Date.parse(since), Date.parse(until)]
  const shortestS = (to - from) / 1_000 / (mostIntervals + 1)
  const intervalS = intervalsS.find((each) => each >= shortestS) ?? Math.ceil(shortestS / 86_400) * 86_400
  const intervalMs = intervalS * 1_000
  const first = Math.floor(from / intervalMs) * intervalMs
  const starts = Array.from({ length: Math.ceil((to - first) / intervalMs) }, (_, index) =>
    new Date(first + index * intervalMs).toISOString(),
  )
  return { intervalS, starts }
}

export const countAll = ({ counts }: StatsItem): number => Object.values(counts).reduce((a, b) => a + b, 0)
export const countSucceeded = ({ counts }: StatsItem): number => counts.succeeded
export const countFailed = ({ counts }: StatsItem): number => counts.failed + counts.rejected
export const countUnfinished = ({ counts }: StatsItem): number =>
  counts.waiting + counts.running + counts.retrying + counts.replaced

export const sumOf = (items: readonly StatsItem[], count: (item: StatsItem) => number): number =>
  items.reduce((sum, item) => sum + count(item), 0)

/** Null if nothing has succeeded or failed. */
export function failureRate(items: readonly StatsItem[]): number | null {
  const [failed, succeeded] = [sumOf(items, countFailed), sumOf(items, countSucceeded)]
  return failed + succeeded === 0 ? null : failed / (failed + succeeded)
}

/** The server leaves empty intervals out. */
export const splitByInterval = (items: readonly StatsItem[], starts: readonly string[]): StatsItem[][] =>
  starts.map((start) => items.filter(({ from }) => from === start))
