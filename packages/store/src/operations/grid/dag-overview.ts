import type { BackfillProgress, RunState } from '@celeriac/core'
import type { Operation, Statement } from '../../database.ts'
import { isUuid } from '../../uuid.ts'
import { scheduleColumns } from '../schedules/columns.ts'

/**
 * Indexes: `runs_waiting_backfill`, `runs_active` and `runs_list_by_dag`. One request creates its runs within minutes,
 * so the finished ones are found near the open ones, without an index of their own.
 */
const progress: Statement = {
  name: 'find_backfill_progress',
  text: `
    with requests as (
      select backfill_id, min(created_at) as first_at, max(created_at) as last_at from (
        select backfill_id, created_at from runs
        where dag_id = $1 and state = 'queued' and admitted_at is null and backfill_limit is not null
        union all
        select backfill_id, created_at from runs
        where dag_id = $1 and backfill_limit is not null
          and (state in ('running', 'cancelling') or (state = 'queued' and admitted_at is not null))
      ) open_runs group by backfill_id
    )
    select r.state, count(*)::int as runs, min(r.due_at) as first_due_at, max(r.due_at) as last_due_at
    from requests q cross join lateral (
      select state, context ->> 'due_at' as due_at from runs
      where dag_id = $1 and created_at between q.first_at - interval '15 minutes' and q.last_at + interval '15 minutes'
        and backfill_limit is not null and backfill_id is not distinct from q.backfill_id offset 0
    ) r
    group by r.state`,
}

interface ProgressRow {
  readonly state: RunState
  readonly runs: number
  readonly first_due_at: string
  readonly last_due_at: string
}

export const findBackfillProgress: Operation<'findBackfillProgress'> = async (database, dagId) => {
  const rows = await database.call<ProgressRow>(progress, [dagId])
  const times = rows.flatMap((row) => [row.first_due_at, row.last_due_at]).toSorted()
  const [firstDueAt, lastDueAt] = [times[0], times.at(-1)]
  if (firstDueAt === undefined || lastDueAt === undefined) return null
  const counts: BackfillProgress['counts'] = Object.fromEntries(rows.map(({ state, runs }) => [state, runs]))
  return { counts, firstDueAt, lastDueAt }
}

// Index: `schedules_of_dag`. A target names its DAG by id, in any case, or by its exact name.
const schedulesOfDags: Statement = {
  name: 'list_schedules_of_dags',
  text: `
    select ${scheduleColumns}, d.id as "dagId" from dags d cross join lateral (
      select * from schedules
      where lower(target ->> 'dag') = d.id::text or (lower(target ->> 'dag') = lower(d.name) and target ->> 'dag' = d.name)
      offset 0
    ) s
    where d.id = any($1::uuid[]) order by s.name`,
}

export const listSchedulesOfDags: Operation<'listSchedulesOfDags'> = (database, dagIds) =>
  database.call(schedulesOfDags, [dagIds])

const names: Statement = {
  name: 'find_dag_names',
  text: 'select id, name from dags where id = any($1::uuid[])',
}

export const findDagNames: Operation<'findDagNames'> = async (database, given) => {
  const ids = given.filter(isUuid)
  const rows = ids.length === 0 ? [] : await database.call<{ id: string; name: string }>(names, [ids])
  return new Map(rows.map(({ id, name }) => [id, name]))
}
