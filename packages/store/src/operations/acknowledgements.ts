import type { Acknowledgement, AttentionStore, Instant } from '@celeriac/core'
import type { Database, Statement } from '../database.ts'
import { epochMsText } from '../schema/columns.ts'

const textsIn = (param: string): string => `select jsonb_array_elements_text(${param}::text::jsonb) as key`

// Index: `acknowledged_occurrences_pkey`.
const find: Statement = {
  name: 'find_acknowledgements',
  text: `
    select a.id, a.author as "by", a.note, ${epochMsText('a.created_at')} as at, jsonb_agg(o.key) as keys
    from acknowledged_occurrences o join acknowledgements a on a.id = o.item_id
    where o.key in (${textsIn('$1')}) and a.expires_at > now()
    group by a.id`,
}

const put: Statement = {
  name: 'put_acknowledgement',
  text: `
    with made as (
      insert into acknowledgements (id, kind, author, note, created_at, expires_at)
      values ($1, $2, $3, $4, to_timestamp($5::float8 / 1000), now() + $6::float8 * interval '1 ms')
      on conflict (id) do update
      set author = excluded.author, note = excluded.note, created_at = excluded.created_at, expires_at = excluded.expires_at
      returning id
    )
    insert into acknowledged_occurrences (key, item_id) select distinct key, id from made, (${textsIn('$7')}) k order by key
    on conflict (key) do update set item_id = excluded.item_id`,
}

const removeExpired: Statement = {
  name: 'delete_expired_acknowledgements',
  text: 'delete from acknowledgements where expires_at <= now()',
}

const remove: Statement = {
  name: 'delete_acknowledgement',
  text: 'delete from acknowledgements where id = $1',
}

// Index: `acknowledgements_of_kind`.
const removeResolved: Statement = {
  name: 'delete_resolved_acknowledgements',
  text: `
    delete from acknowledgements a
    where kind in (${textsIn('$1')}) and created_at < to_timestamp($3::float8 / 1000)
      and not exists (select from acknowledged_occurrences o where o.item_id = a.id and o.key in (${textsIn('$2')}))`,
}

export const findAcknowledgements = (
  database: Database,
  keys: readonly string[],
): Promise<readonly Acknowledgement[]> => database.call<Acknowledgement>(find, [JSON.stringify(keys)])

export async function putAcknowledgement(
  database: Database,
  { id, kind, by, note, at, lastsMs, keys }: Parameters<AttentionStore['putAcknowledgement']>[0],
): Promise<void> {
  await database.call(removeExpired)
  await database.call(put, [id, kind, by, note, at, lastsMs, JSON.stringify(keys)])
}

export async function deleteAcknowledgement(database: Database, id: string): Promise<void> {
  await database.call(remove, [id])
}

export async function deleteResolvedAcknowledgements(
  database: Database,
  kinds: readonly string[],
  keys: readonly string[],
  before: Instant,
): Promise<void> {
  await database.call(removeResolved, [JSON.stringify(kinds), JSON.stringify(keys), before])
}
