import type { GridRunView, ScheduleView } from '@celeriac/contracts/http'

/** Each DAG takes a few requests, so Home shows only those that were due last. */
const maxDags = 5

export function listScheduledDags(schedules: readonly ScheduleView[]): string[] {
  const names = schedules
    .filter(({ enabled }) => enabled)
    .toSorted((a, b) => (b.last_due_at ?? b.created_at).localeCompare(a.last_due_at ?? a.created_at))
    .map(({ dag_name: name, target }) => name ?? target['dag'])
    .filter((name) => typeof name === 'string')
  return [...new Set(names)].slice(0, maxDags)
}

/**
 * Finds the run with the current result, among runs that are ordered by due time. It has no id if a later firing could not
 * start a run. A partial run counts only if it repairs a failed one.
 */
export function findLatestRun(
  runs: readonly GridRunView[],
  schedules: readonly Pick<ScheduleView, 'failure' | 'enabled'>[],
): (Pick<GridRunView, 'state' | 'at'> & Partial<GridRunView>) | undefined {
  const whole = runs.find(({ is_partial: isPartial }) => isPartial !== true)
  const run = runs.find(({ id }) => id === whole?.superseded_by) ?? whole
  const failure = schedules.find(
    (each) => each.enabled && (each.failure?.due_at ?? '') > (run?.at ?? ''),
  )?.failure
  return failure === undefined ? run : { state: 'failed', at: failure.due_at }
}
