import type { BackfillBody, BackfillView } from '@celeriac/contracts'
import {
  intervalOfTimes,
  isFinalRunState,
  overlaps,
  subtractIntervals,
  type DueRun,
  type Interval,
  type IntervalRun,
  type RunContext,
  type RunSelection,
} from '@celeriac/core'
import { derivedId } from '@celeriac/runtime'
import { isSameValues } from '../inputs/run-inputs.ts'
import { hasFailed } from '../schedules/coverage.ts'

export interface BackfillStep {
  readonly context: RunContext
  readonly action: BackfillView['items'][number]['action']
  /** The latest run of this interval with these values, or else one that covers it. */
  readonly latest: Pick<DueRun, 'id' | 'state' | 'isBackfill'> | undefined
  /** Present if only some operators run. */
  readonly part?: { readonly runId: string; readonly selection: RunSelection; readonly replaces?: string }
  /** The open runs of the schedule's sources for its time. */
  readonly awaitedRunIds?: readonly string[]
  /** It has no run, but retention may have deleted one. */
  readonly isUnknown?: true
  /** Runs with other intervals, or deleted runs, have covered it. */
  readonly isCovered?: true
  /** The ids of runs with other intervals whose time it runs again. */
  readonly overlaps?: readonly string[]
}

/** What has run in the range. All runs are in the order in which they were made. */
export interface BackfillHistory {
  /** The runs with exactly the wanted intervals, whatever their values. */
  readonly due: readonly DueRun[]
  /** The runs that do the same work, whatever their intervals. */
  readonly runs: readonly IntervalRun[]
  /** Time that successful runs covered before retention deleted them. */
  readonly deleted: readonly Interval[]
  /** Whether a run for this interval may have been deleted without a trace. */
  isUnknown(interval: Interval): boolean
}

const keyOf = ({ startAt, endAt }: Interval): string => `${startAt} ${endAt}`
const maxNamedRuns = 10

/** Decides for each wanted interval whether it gets a run. If other runs cover a part of it, only the rest gets one. */
export function planBackfill(
  wanted: readonly RunContext[],
  history: BackfillHistory,
  { reprocess, limit, when }: Pick<BackfillBody, 'reprocess' | 'limit' | 'when'>,
  contextOf: (interval: Interval) => RunContext,
): BackfillStep[] {
  const byDueTime = new Map(wanted.map((context): [string, DueRun[]] => [context.due_at, []]))
  for (const run of history.due) byDueTime.get(run.dueAt)?.push(run)
  const repeatsFailures = reprocess === 'failed' || reprocess === 'missing'
  const isDone = ({ state }: Pick<DueRun, 'state'>): boolean =>
    !isFinalRunState(state) || (reprocess !== 'all' && !(repeatsFailures && hasFailed({ state })))
  const fill = (context: RunContext): BackfillStep =>
    history.isUnknown(intervalOfTimes(context)) && (reprocess === 'none' || reprocess === 'failed')
      ? { context, action: 'keep', latest: undefined, isUnknown: true }
      : { context, action: 'run', latest: undefined }
  const runsOf = indexRuns(history.runs, wanted.map(intervalOfTimes), history.deleted)
  const repeated = new Set<string>()

  const steps = wanted.flatMap((context, index): BackfillStep[] => {
    const interval = intervalOfTimes(context)
    const runs = runsOf[index] ?? []
    const others = runs.filter((run) => keyOf(run) !== keyOf(interval))
    const latest = byDueTime
      .get(context.due_at)
      ?.findLast((run) => isSameValues(run.parameters, context.parameters))
    const isDeleted = history.deleted.some((each) => overlaps(each, interval))
    // Whoever gives times of their own, or asks for all, wants exactly these intervals.
    const isLiteral = when !== undefined || reprocess === 'all'
    if (isLiteral || (others.length === 0 && !isDeleted && reprocess !== 'missing')) {
      const step =
        latest === undefined
          ? fill(context)
          : ({ context, action: isDone(latest) ? 'keep' : 'run', latest } as const)
      const ids = others.flatMap((run) => (hasFailed(run) ? [] : run.id)).slice(0, maxNamedRuns)
      return [step.action === 'run' && ids.length > 0 ? { ...step, overlaps: ids } : step]
    }
    // A failed run is repeated with its own interval, because it may have written a part of its rows.
    const again = runs.filter((run) => !isDone(run) && !repeated.has(run.id))
    for (const { id } of again) repeated.add(id)
    const made = [
      ...again.map((run) => ({ context: contextOf(run), action: 'run', latest: run }) as const),
      ...subtractIntervals(interval, [...runs, ...history.deleted]).map((rest) => fill(contextOf(rest))),
    ]
    if (made.length > 0 || runs.some((run) => !isDone(run))) return made
    const shown = runs.findLast(hasFailed) ?? runs.at(-1)
    return [
      {
        context,
        action: 'keep',
        latest: shown,
        ...(shown?.id !== latest?.id || !shown ? { isCovered: true } : {}),
      },
    ]
  })
  return limitSteps(steps, limit)
}

/** Puts the steps in order, and leaves the runs beyond the limit to a later request. */
export function limitSteps(steps: readonly BackfillStep[], limit: number): BackfillStep[] {
  let left = limit
  return steps
    .toSorted((a, b) => a.context.due_at.localeCompare(b.context.due_at))
    .map((step) => (step.action === 'run' && (left -= 1) < 0 ? { ...step, action: 'leave' } : step))
}

/** The runs that matter to each of the ascending intervals: the latest of each interval, unless others have taken over from it. */
function indexRuns(
  all: readonly IntervalRun[],
  intervals: readonly Interval[],
  deleted: readonly Interval[],
): IntervalRun[][] {
  const latest = [...new Map(all.map((run) => [keyOf(run), run])).values()]
  const standing = latest.filter((run) => !hasFailed(run))
  const taken: Interval[] = [...standing, ...deleted]
  const found = intervals.map((): IntervalRun[] => [])
  const add = (run: IntervalRun): void => {
    for (
      let at = findFirstAfter(intervals, run.startAt);
      (intervals[at]?.startAt ?? Infinity) < run.endAt;
      at += 1
    )
      found[at]?.push(run)
  }
  for (const run of standing) add(run)
  for (const run of latest.filter(hasFailed).toReversed()) {
    if (taken.some((other) => overlaps(other, run))) continue
    taken.push(run)
    add(run)
  }
  return found
}

/** The index of the first interval that ends after the instant. A range can have 10,000 intervals and as many runs. */
function findFirstAfter(intervals: readonly Interval[], instant: number): number {
  let [low, high] = [0, intervals.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((intervals[middle]?.endAt ?? Infinity) > instant) high = middle
    else low = middle + 1
  }
  return low
}

/** Requests that see the same state give the next run the same id, so only one of them makes it. */
export const nextRunId = (dagId: string, { context, latest, part }: BackfillStep): string =>
  part?.runId ??
  derivedId(
    JSON.stringify([context.due_at, context.interval_start, context.parameters, latest?.id ?? null]),
    dagId,
  )
