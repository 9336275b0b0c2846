import type { DueRun } from '@celeriac/core'
import type { Operation, Statement } from '../../database.ts'
import { isUuid } from '../../uuid.ts'

/**
 * Each due time is looked up by itself, in `runs_due` and by primary keys, so the cost does not grow with the history. A
 * partial run, or one for another interval, may have the same due time, but has not done its work.
 */
const statement: Statement = {
  name: 'list_due_runs',
  text: `
    select found.id, d."dueAt", found.state, coalesce(found.parameters, '{}') as parameters, found."isBackfill"
    from jsonb_to_recordset($2::jsonb) as d("dueAt" text, "intervalStart" text, "firingId" uuid)
    cross join lateral (
      select id, state, created_at, context -> 'parameters' as parameters, backfill_limit is not null as "isBackfill"
      from runs where dag_id = $1 and context is not null and context ->> 'due_at' = d."dueAt"
        and (context ->> 'interval_start' = d."intervalStart" or id = d."firingId")
        and parent_id is null and (selection is null or backfill_limit is not null)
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
