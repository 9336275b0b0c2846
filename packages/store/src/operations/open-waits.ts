/** Waiting operator tasks are found through their open runs, because an index on `state` would prevent HOT updates. */
import type { OpenApproval, WaitKind } from '@celeriac/core'
import type { Operation, Statement } from '../database.ts'
import { readPageRequest } from '../page.ts'
import { isUuid } from '../uuid.ts'

// `offset 0` keeps the planner from joining by a scan.
const approvals: Statement = {
  name: 'list_open_approvals',
  text: `
    select r.id as "runId", (select name from dags where id = r.dag_id) as "dagName", t.ordinal, t.attempt,
      s.operator_id as "operatorId", r.submitted_by as "submittedBy", r.is_draft as "isDraft", r.context, r.parent,
      t.wait ->> 'note' as question, s.role, t.since, t.since + s.timeout_ms as "deadlineAt"
    from runs r
    cross join lateral (
      select * from approval_steps where dag_id = r.dag_id and dag_version = r.dag_version offset 0
    ) s
    cross join lateral (
      select ordinal, attempt, wait, round((wait ->> 'since')::float8) as since from operator_tasks
      where run_id = r.id and ordinal = s.ordinal and state = 'waiting' offset 0
    ) t
    where r.state in ('running', 'cancelling') and ($1::uuid is null or r.id = $1)
      and ($6::text[] is null or (select team from dags where id = r.dag_id) <> all($6))
      and ($2::float8 is null or (t.since, r.id, t.ordinal) > ($2, $3::uuid, $4::int))
    order by t.since, r.id, t.ordinal limit $5`,
}

export const listOpenApprovals: Operation<'listOpenApprovals'> = async (database, { runId, ...page }) => {
  const { after, rowLimit, toPage } = readPageRequest('approvals', ['instant', 'uuid', 'integer'], page)
  const values = [runId ?? null, ...(after ?? [null, null, null]), rowLimit, page.hiddenTeams ?? null]
  const rows =
    runId === undefined || isUuid(runId) ? await database.call<OpenApproval>(approvals, values) : []
  return toPage(rows, (row) => [row.since, row.runId, row.ordinal])
}

// The kind is read from the row's own fields, so that no plan is unpacked.
const waits: Statement = {
  name: 'count_waits',
  text: `
    select t.kind, sum(t.tasks)::int as tasks from runs r
    cross join lateral (
      select count(*) as tasks, case
        when o.wait ? 'items' then 'items'
        when o.wait ? 'polls' then 'poll'
        when o.wait ? 'until' then 'time'
        when (
          select true from approval_steps s where s.dag_id = r.dag_id and s.dag_version = r.dag_version
            and s.ordinal = o.ordinal
        ) then 'approval'
        else 'run' end as kind
      from operator_tasks o where o.run_id = r.id and o.state = 'waiting' and o.wait is not null group by 2
    ) t
    where r.state in ('running', 'cancelling')
    group by t.kind`,
}

export const countWaits: Operation<'countWaits'> = async (database) => {
  const rows = await database.call<{ readonly kind: WaitKind; readonly tasks: number }>(waits)
  return Object.fromEntries(rows.map(({ kind, tasks }) => [kind, tasks]))
}
