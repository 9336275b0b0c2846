import type { TaskResultVersion } from '@celeriac/core'
import type { Operation, Statement } from '../../database.ts'

/**
 * One statement for any number of results: one round trip, one commit. Rows are written in the order of their keys, so
 * that two batches with the same tasks wait for each other instead of deadlocking.
 */
const upsert: Statement = {
  name: 'store_task_results',
  text: `
    insert into task_results as r (task_id, status, meta, change, stored_at, expires_at)
    select u.task_id, u.status, u.meta, nextval('task_results_change_seq'), now(), now() + $4::float8 * interval '1 ms'
    from unnest($1::text[], $2::text[], $3::text[]) as u(task_id, status, meta)
    order by u.task_id
    on conflict (task_id) do update set
      status = excluded.status,
      meta = excluded.meta,
      change = excluded.change,
      stored_at = excluded.stored_at,
      expires_at = excluded.expires_at
    where r.status not in ('SUCCESS', 'FAILURE', 'REVOKED')
      or (r.status <> 'SUCCESS' and excluded.status in ('SUCCESS', 'FAILURE', 'REVOKED'))`,
}

/** Writes states of tasks; a stored SUCCESS stays, other ends are replaced by ends only. Task ids differ within one call. */
export const storeTaskResults: Operation<'storeTaskResults'> = async (database, { results, expiresMs }) => {
  if (results.length === 0) return
  await database.call(upsert, [
    results.map(({ taskId }) => taskId),
    results.map(({ status }) => status),
    results.map(({ meta }) => meta),
    expiresMs,
  ])
}

// `lateral … offset 0` keeps the planner from scanning the table and joining: each task is looked up by its key.
const byId: Statement = {
  name: 'find_task_results',
  text: `
    select r.* from unnest($1::text[]) as u(task_id)
    cross join lateral (
      select task_id as "taskId", status, meta, change::float8 as change from task_results
      where task_id = u.task_id offset 0
    ) r`,
}

const changed: Statement = {
  name: 'find_changed_task_results',
  text: `
    select r.* from unnest($1::text[], $2::bigint[]) as u(task_id, change)
    cross join lateral (
      select task_id as "taskId", status, meta, change::float8 as change from task_results
      where task_id = u.task_id and change <> u.change offset 0
    ) r`,
}

/** The stored states of these tasks, in any order. */
export const findTaskResults: Operation<'findTaskResults'> = (database, taskIds) =>
  taskIds.length === 0 ? Promise.resolve([]) : database.call<TaskResultVersion>(byId, [taskIds])

/** Of these tasks the states that were written since the given change. */
export const findChangedTaskResults: Operation<'findChangedTaskResults'> = (database, seen) =>
  seen.length === 0
    ? Promise.resolve([])
    : database.call<TaskResultVersion>(changed, [
        seen.map(({ taskId }) => taskId),
        seen.map(({ change }) => change),
      ])

const remove: Statement = {
  name: 'delete_task_results',
  text: 'delete from task_results where task_id = any($1::text[])',
}

export const deleteTaskResults: Operation<'deleteTaskResults'> = async (database, taskIds) => {
  if (taskIds.length > 0) await database.call(remove, [taskIds])
}
