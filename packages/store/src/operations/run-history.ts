import type { DueSpan, HeldVersion, LastValue } from '@celeriac/core'
import type { Operation, Statement } from '../database.ts'

// Indexes: `runs_due` and `runs_list_by_dag`. The second part finds runs without a due time. It looks at a bounded
// number of rows, which is more than one backfill request creates.
const latestDue: Statement = {
  name: 'list_latest_due_runs',
  text: `
    select id from (
      (
        select id, (context ->> 'due_at')::timestamptz as due_at, created_at from runs
        where dag_id = $1 and context is not null and ($3 or not is_draft)
        order by context ->> 'due_at' desc limit $2
      )
      union all
      (
        select id, created_at, created_at from (
          select id, created_at, context is null as is_undated, is_draft from runs
          where dag_id between $1 and $1 order by dag_id desc, created_at desc, id desc limit 2000
        ) recent where is_undated and ($3 or not is_draft) limit $2
      )
    ) found
    order by due_at desc, created_at desc, id desc limit $2`,
}

// Indexes: `runs_waiting_backfill` and `runs_active`.
const openBackfill: Statement = {
  name: 'list_open_backfill_runs',
  text: `
    select id, context from (
      select id, context from runs
      where dag_id = $1 and state = 'queued' and admitted_at is null and backfill_limit is not null
      union all
      select id, context from runs
      where dag_id = $1 and backfill_limit is not null and (state = 'running' or (state = 'queued' and admitted_at is not null))
    ) found
    order by context ->> 'due_at' desc`,
}

const deletedSpan: Statement = {
  name: 'find_deleted_due_span',
  text: `select first_due_at as "firstDueAt", last_due_at as "lastDueAt" from deleted_due_spans where dag_id = $1`,
}

// Index: `model_versions_attempt_key`.
const heldVersions: Statement = {
  name: 'list_held_versions',
  text: `
    select operator_id as "operatorId", name as model, version,
      deployment #>> '{held,alias}' as alias, deployment #>> '{held,reason}' as reason,
      deployment #> '{held,needs_consent}' is not null as "needsConsent"
    from model_versions v
    where run_id = $1 and not deployment -> 'held' ? 'rolled_back' and v.alias is null and attempt = (
      select max(attempt) from model_versions where run_id = v.run_id and operator_ordinal = v.operator_ordinal
    )
    order by operator_ordinal`,
}

export const listLatestDueRunIds: Operation<'listLatestDueRunIds'> = async (
  database,
  { dagId, limit, includeDrafts = false },
) => {
  return (await database.call<{ readonly id: string }>(latestDue, [dagId, limit, includeDrafts])).map(
    ({ id }) => id,
  )
}

export const listOpenBackfillRuns: Operation<'listOpenBackfillRuns'> = (database, dagId) => {
  return database.call(openBackfill, [dagId])
}

export const findDeletedDueSpan: Operation<'findDeletedDueSpan'> = async (database, dagId) => {
  const [span] = await database.call<DueSpan>(deletedSpan, [dagId])
  return span ?? null
}

export const listHeldVersions: Operation<'listHeldVersions'> = (database, runId) => {
  return database.call<HeldVersion>(heldVersions, [runId])
}

// Index: `last_values_newest`.
const lastValue: Statement = {
  name: 'find_last_value',
  text: `
    select json_build_object('runId', run_id, 'value', value, 'valuesForm', values_form, 'isSensitive', is_sensitive) as found
    from last_values
    where dag_id = (select dag_id from runs where id = $1) and operator_id = $3 and name = $4 and key = $5 and run_id <> $1
      and due_at < (select coalesce(repeated_due_at(r, $2), 'infinity') from runs r where r.id = $1)
    order by as_of desc, read_at desc limit 1`,
}

export const findLastValue: Operation<'findLastValue'> = async (
  database,
  { runId, attempt, operatorId, name, key },
) => {
  const [row] = await database.call<{ found: LastValue }>(lastValue, [runId, attempt, operatorId, name, key])
  return row?.found ?? null
}
