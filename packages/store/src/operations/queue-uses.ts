import type { QueueUses } from '@celeriac/core'
import { sql } from 'drizzle-orm'
import type { Operation } from '../database.ts'
import { rowsOf } from '../sql-rows.ts'

const dagUses = sql`
  select d.name, used.executor, used.queue, used.broker
  from dags d
  cross join lateral (
    select distinct
      case when step ? 'task' then null else step ->> 'executor' end as executor,
      step -> 'task' ->> 'queue' as queue, step -> 'task' ->> 'broker' as broker
    from dag_versions v, jsonb_array_elements(v.plan -> 'operators') step
    where v.dag_id = d.id and v.version = d.latest_version
  ) used
  where d.archive is null`

const scheduleUses = sql`
  select name, target ->> 'queue' as queue from schedules
  where target ->> 'kind' = 'task' and is_enabled`

/**
 * Calls that nobody consumes soon drop out of the latest ones. They are found by jumping through `task_calls_due` from one
 * task name to the next, so the cost does not grow with the backlog.
 */
const callUses = sql`
  with recursive waiting(name) as (
    select min(name) from task_calls where due_at is not null
    union all
    select (select min(name) from task_calls where due_at is not null and name > waiting.name)
    from waiting where waiting.name is not null
  )
  select queue from (select queue from task_calls order by changed_at desc limit 10000) latest
  union
  select ends.queue from (select name from waiting limit 1000) named, lateral (
    (select queue from task_calls where name = named.name and due_at is not null order by due_at limit 1)
    union all
    (select queue from task_calls where name = named.name and due_at is not null order by due_at desc limit 1)
  ) ends`

export const listQueueUses: Operation<'listQueueUses'> = (database) =>
  database.transaction(async (db) => {
    // The planner overestimates these queries so much that it would compile them first.
    await db.execute(sql`select set_config('jit', 'off', true)`)
    const dags = await rowsOf<QueueUses['dags'][number]>(db, dagUses)
    const schedules = await rowsOf<QueueUses['schedules'][number]>(db, scheduleUses)
    const calls = await rowsOf<{ readonly queue: string | null }>(db, callUses)
    return { dags, schedules, calls: calls.flatMap(({ queue }) => queue ?? []) }
  })
