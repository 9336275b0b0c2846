/**
 * The run that `catch_up: since_success` started with the interval of the failed or cancelled run `r` as a part of its own.
 * It does that run's work, so repeating `r` would do it twice. It is among the next runs of the DAG. Index: `runs_due`.
 */
export const absorbingRun = `
  select a.id from (
    select id, state, context, submitted_by from runs
    where r.state in ('failed', 'cancelled') and dag_id = r.dag_id and context is not null
      and context ->> 'due_at' > r.context ->> 'due_at'
    order by context ->> 'due_at' limit 5
  ) a
  where a.state <> 'cancelled' and a.context ->> 'interval_start' <= r.context ->> 'interval_start'
    and a.submitted_by = coalesce('schedule:' || r.schedule_name, r.submitted_by) and a.submitted_by like 'schedule:%'
    and r.context ->> 'interval_start' < r.context ->> 'due_at'
  order by a.context ->> 'due_at' desc limit 1`
