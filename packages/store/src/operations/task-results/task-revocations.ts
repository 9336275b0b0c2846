import type { Operation, Statement } from '../../database.ts'

// Rows are written in the order of their keys, so that two batches wait for each other instead of deadlocking.
const upsert: Statement = {
  name: 'store_task_revocations',
  text: `
    insert into task_results as r (task_id, status, meta, change, stored_at, expires_at)
    select u.task_id, 'REVOKED', u.meta, nextval('task_results_change_seq'), now(), now() + $3::float8 * interval '1 ms'
    from unnest($1::text[], $2::text[]) as u(task_id, meta)
    order by u.task_id
    on conflict (task_id) do update set
      meta = excluded.meta, change = excluded.change, stored_at = excluded.stored_at, expires_at = excluded.expires_at
    where (r.meta::json ->> 'at')::float8 <= (excluded.meta::json ->> 'at')::float8`,
}

export const storeTaskRevocations: Operation<'storeTaskRevocations'> = async (
  database,
  { rows, expiresMs },
) => {
  await database.call(upsert, [rows.map(({ taskId }) => taskId), rows.map(({ meta }) => meta), expiresMs])
}

const list: Statement = {
  name: 'list_task_revocations',
  text: `
    select task_id as "taskId", meta from task_results
    where task_id > $1 and task_id <= $2 order by task_id limit $3`,
}

export const listTaskRevocations: Operation<'listTaskRevocations'> = (database, { after, last, limit }) =>
  database.call(list, [after, last, limit])
