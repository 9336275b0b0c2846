import type { CreatedChildRun } from '@celeriac/core'
import type { Operation, Statement } from '../database.ts'
import { storableJson } from '../storable-json.ts'
import { isUuid } from '../uuid.ts'
import { toStoredOrigin } from './run-head.ts'

/**
 * `r` is the parent. A child has no backfill limit, because its parent holds that place. The lateral subqueries keep a
 * plan that was cached for a small table from scanning it. The last select sees the table as it was before the insert.
 */
const insertChildren: Statement = {
  name: 'insert_child_runs',
  text: `
    with asked as materialized (
      select * from json_to_recordset($1::json) as c (
        id uuid, "dagId" uuid, "dagVersion" int, datasets jsonb, context jsonb, pool text, priority int, parent jsonb,
        trigger text, "isDraft" boolean, "isDryRun" boolean, "movesAliases" boolean, inherited jsonb
      )
    ), found as materialized (
      select c.*, v.operator_count, v.max_active_runs from asked c
      cross join lateral (
        select v.operator_count, d.max_active_runs from dag_versions v join dags d on d.id = v.dag_id
        where v.dag_id = c."dagId" and v.version = c."dagVersion" limit 1
      ) v
    ), inserted as (
      insert into runs (
        id, dag_id, dag_version, datasets, context, pool, priority, state, version, created_at, admitted_at,
        partition, submitted_by, request_id, trace_context, is_draft, is_dry_run, moves_aliases, backfill_id, selection,
        parent_id, parent, inherited
      )
      select c.id, c."dagId", c."dagVersion", c.datasets, c.context, c.pool, c.priority, 'queued', 1, now(),
        case when c.max_active_runs is null then now() end,
        r.partition, r.submitted_by, r.request_id, r.trace_context, c."isDraft" is true, c."isDryRun" is true,
        c."movesAliases", r.backfill_id,
        case when r.selection -> 'cache' = 'false' then '{"cache": false}'::jsonb end, r.id,
        c.parent || jsonb_strip_nulls(jsonb_build_object(
          'trigger', coalesce(c.trigger, 'hand'),
          'isPartial', nullif(r.selection ?| array['from', 'only', 'reuse'] or r.parent ? 'isPartial', false)
        )), c.inherited
      from found c cross join lateral (select * from runs where id = (c.parent ->> 'runId')::uuid limit 1) r
      order by c.id
      on conflict do nothing
      returning id, admitted_at
    ), tasks as (
      insert into operator_tasks (run_id, ordinal, state, attempt, retries)
      select c.id, ordinal, 'pending', 0, 0 from found c, generate_series(0, c.operator_count - 1) as ordinal
      where c.id in (select id from inserted)
    )
    select id, admitted_at is not null as "isAdmitted" from inserted
    union all
    select r.id, r.state <> 'queued' or r.admitted_at is not null from asked c
    cross join lateral (select id, state, admitted_at from runs where id = c.id limit 1) r`,
}

export const createChildRuns: Operation<'createChildRuns'> = async (database, children) => {
  if (children.length === 0) return []
  const rows = storableJson(
    children.map((child) => ({ ...child, work: undefined, inherited: toStoredOrigin(child) })),
  )
  const created = await database.call<CreatedChildRun>(insertChildren, [rows])
  if (created.length === children.length) return created
  // A run that somebody else committed while the statement waited for it is in neither half of its answer.
  return database.call<CreatedChildRun>(insertChildren, [rows])
}

// Index: `runs_children`.
const children: Statement = {
  name: 'list_child_runs',
  text: 'select id, state, version from runs where parent_id = $1',
}

export const listChildRuns: Operation<'listChildRuns'> = async (database, parentId) =>
  isUuid(parentId) ? database.call(children, [parentId]) : []

// Index: `runs_children`.
const unlinkedChildren: Statement = {
  name: 'list_unlinked_children',
  text: `
    select id as "runId", round(date_part('epoch', created_at) * 1000) as "createdAt",
      parent ->> 'operatorId' as "operatorId", context -> 'parameters' as parameters
    from runs where parent_id = any($1::uuid[]) and inherited is null`,
}

export const listUnlinkedChildren: Operation<'listUnlinkedChildren'> = (database, parentIds) =>
  database.call(unlinkedChildren, [parentIds])
