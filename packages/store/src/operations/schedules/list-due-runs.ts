import type { DueRun } from '@celeriac/core'
import type { Operation, Statement } from '../../database.ts'
import { isUuid } from '../../uuid.ts'
import { latestReplacement } from '../replacements.ts'

/**
 * Each due time is looked up by itself, in `runs_due` and by primary keys, so the cost does not grow with the history. A
 * draft, a partial run, or one for another interval, may have the same due time, but has not done its work. A run that was
 * replaced keeps its values here, and has the id and the state of its replacement.
 */
const statement: Statement = {
  name: 'list_due_runs',
  text: `
    select found.id, d."dueAt", found.state, coalesce(found.parameters, '{}') as parameters, found."isBackfill"
    from jsonb_to_recordset($2::jsonb) as d("dueAt" text, "intervalStart" text, "firingId" uuid)
    cross join lateral (
      select coalesce(n.id, r.id) as id, coalesce(n.state, r.state) as state,
        coalesce(n.created_at, r.created_at) as created_at, r.context -> 'parameters' as parameters,
        r.backfill_limit is not null as "isBackfill"
      from runs r left join lateral (${latestReplacement}) n on true
      where r.dag_id = $1 and r.context is not null and r.context ->> 'due_at' = d."dueAt"
        and (r.context ->> 'interval_start' = d."intervalStart" or r.id = d."firingId")
        and is_whole_run(r)
      union all
      select id, state, created_at, null, false from runs where id = d."firingId" and context is null
      union all
      select id, 'queued', created_at, null, false from schedule_firings where id = d."firingId" and state = 'waiting'
      offset 0
    ) found
    order by found.created_at, found.id`,
}

export const listDueRuns: Operation<'listDueRuns'> = async (database, { dagId, due }) => {
  return isUuid(dagId) ? database.call<DueRun>(statement, [dagId, JSON.stringify(due)]) : []
}
