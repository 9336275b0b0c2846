import {
  intervalOfTimes,
  subtractIntervals,
  type DagVersionRecord,
  type Interval,
  type JsonObject,
  type RunContext,
  type ScheduleRecord,
  type Store,
} from '@celeriac/core'
import { hasValues } from '../schedules/coverage.ts'
import { firingId } from '../schedules/schedule-times.ts'
import type { BackfillHistory } from './plan-backfill.ts'

const maxCoveredIntervals = 20_000

export interface BackfillWork {
  readonly dag: DagVersionRecord
  /** The schedule that the times come from. */
  readonly schedule: ScheduleRecord | null
  /** The schedule whose intervals the runs cover, because they have its values. */
  readonly owner: ScheduleRecord | null
  readonly given: JsonObject
}

/** Reads what has run for the wanted intervals, which are in ascending order. */
export async function readHistory(
  { dag, schedule, owner, given }: BackfillWork,
  wanted: readonly RunContext[],
  store: Store,
): Promise<BackfillHistory> {
  const { dagId } = dag
  const intervals = wanted.map(intervalOfTimes)
  const range = { startAt: intervals[0]?.startAt ?? 0, endAt: intervals.at(-1)?.endAt ?? 0 }
  const due = wanted.map(({ due_at: dueAt, interval_start: intervalStart }) => ({
    dueAt,
    intervalStart,
    firingId: schedule && firingId(schedule.id, Date.parse(dueAt)),
  }))
  // The runs are read after what is covered, or one that succeeds in between would pass for a deleted one.
  const covered =
    owner === null
      ? []
      : await store.listCoveredIntervals({
          ...range,
          dagId,
          scheduleName: owner.name,
          limit: maxCoveredIntervals,
        })
  const runs = await store.listIntervalRuns({ dagId, scheduleId: owner?.id ?? null, ranges: [range] })
  const own = runs.filter(({ scheduleName }) => scheduleName === owner?.name)
  const otherNames = (await store.listDagSchedules(dag)).flatMap(({ id, name }) =>
    schedule === null || id === schedule.id ? [] : name,
  )
  const span = await store.findDeletedDueSpan(dagId)
  const deleted = covered.flatMap((each) => subtractIntervals(each, own))
  const isTracked = ({ startAt }: Interval): boolean => startAt >= (owner?.tracked?.startAt ?? Infinity)
  return {
    due: await store.listDueRuns({ dagId, due }),
    runs: runs.filter((run) => !otherNames.includes(run.scheduleName ?? '') && hasValues(run, dag, given)),
    deleted,
    isUnknown: (interval) =>
      span !== null &&
      interval.endAt >= Date.parse(span.firstDueAt) &&
      interval.endAt <= Date.parse(span.lastDueAt) &&
      (!isTracked(interval) || subtractIntervals(interval, deleted).length === 0),
  }
}
