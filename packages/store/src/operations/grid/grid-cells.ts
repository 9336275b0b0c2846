import { withoutItems, type GridCells } from '@celeriac/core'
import type { Operation, Statement } from '../../database.ts'
import { planOfVersion } from '../find-run.ts'

/**
 * Each run is one range of the primary key. Items are counted only where their operator has not succeeded. An operator
 * that waits or polls has been at work since its wait began. Polls and a `for_each` use up attempts without failing.
 */
const cells: Statement = {
  name: 'find_grid_cells',
  text: `
    select r.id as "runId", c.* from runs r
    cross join lateral (
      select operator_count from dag_versions where dag_id = r.dag_id and version = r.dag_version offset 0
    ) v
    cross join lateral (
      select coalesce(json_agg(t.state order by t.ordinal), '[]') as states,
        coalesce(json_agg(t.duration order by t.ordinal), '[]') as "durationsMs",
        coalesce(json_agg(json_strip_nulls(json_build_object(
          'ordinal', t.ordinal, 'attempt', t.attempt, 'reuse', t.reuse, 'items', t.items,
          'failed_items', case when t.items is not null and t.state <> 'succeeded' then (
            select count(*) from operator_tasks i
            where i.run_id = r.id and i.ordinal >= v.operator_count and i.state = 'failed'
              and (i.item ->> 'of')::int = t.ordinal and i.item -> 'index' < t.items
          ) end
        ))) filter (where t.attempt is not null or t.reuse is not null or t.items is not null), '[]') as details
      from (
        select ordinal, state, wait -> 'items' as items,
          case when attempt > 1 and wait -> 'polls' is null and wait -> 'items' is null then attempt end as attempt,
          nullif(nullif(result #>> '{reuse,kind}', 'miss'), 'bypassed') as reuse,
          case when state <> 'retry_wait' then round(
            date_part('epoch', coalesce(finished_at, now())) * 1000
              - coalesce((wait ->> 'since')::float8, date_part('epoch', started_at) * 1000)
          ) end as duration
        from operator_tasks where run_id = r.id and ordinal < v.operator_count offset 0
      ) t
    ) c
    where r.id = any($1::uuid[])`,
}

export const findGridCells: Operation<'findGridCells'> = (database, runIds) =>
  database.call<GridCells>(cells, [runIds])

export const listOperatorIds: Operation<'listOperatorIds'> = async (database, { dagId, version }) =>
  withoutItems(await planOfVersion(database, dagId, version)).operators.map(({ id }) => id)
