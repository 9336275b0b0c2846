import type { StoredCallChange } from '@celeriac/core'
import type { Operation, Statement } from '../../database.ts'
import { storableJson } from '../../storable-json.ts'

const keptSince = `now() - interval '7 days'`

const save: Statement = {
  name: 'save_call_change',
  text: `
    with expired as (delete from call_changes where saved_at < ${keptSince} and id <> $1)
    insert into call_changes (id, owner, report, saved_at) values ($1, $2, $3::jsonb, now())
    on conflict (id) do update set report = excluded.report, saved_at = excluded.saved_at
    returning is_stopped as "isStopped"`,
}

const list: Statement = {
  name: 'list_call_changes',
  text: `
    select id, owner, report, extract(epoch from now() - saved_at)::float8 * 1000 as "idleMs"
    from call_changes where saved_at >= ${keptSince} order by saved_at desc limit $1`,
}

const stop: Statement = {
  name: 'stop_call_change',
  text: `update call_changes set is_stopped = true where id = $1 and owner = coalesce($2, owner) returning id`,
}

export const saveCallChange: Operation<'saveCallChange'> = async (database, { id, owner, report }) => {
  const [row] = await database.call<{ isStopped: boolean }>(save, [id, owner, storableJson(report)])
  return row?.isStopped === true
}

export const listCallChanges: Operation<'listCallChanges'> = (database, limit) =>
  database.call<StoredCallChange>(list, [limit])

export const stopCallChange: Operation<'stopCallChange'> = async (database, { id, owner }) =>
  (await database.call(stop, [id, owner])).length > 0
