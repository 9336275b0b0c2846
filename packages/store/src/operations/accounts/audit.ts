import type { AuditEntry } from '@celeriac/core'
import type { Operation, Statement } from '../../database.ts'
import { readPageRequest } from '../../page.ts'
import { epochMsText } from '../../schema/columns.ts'
import { storableJson, storableText } from '../../storable-json.ts'
import { startOfList } from './account-rows.ts'

const insert: Statement = {
  name: 'append_audit',
  text: `
    insert into audit_log (id, at, actor_kind, actor_user_id, actor_token_id, actor_name, action, outcome, target, address, details, team)
    values ($1::uuid, now(), $2, $3::uuid, $4::uuid, $5, $6, $7, $8, $9, $10::jsonb, $11)`,
}

const page: Statement = {
  name: 'list_audit',
  text: `
    select a.id, ${epochMsText('a.at')} as at,
      json_build_object(
        'kind', a.actor_kind, 'userId', a.actor_user_id, 'tokenId', a.actor_token_id, 'name', a.actor_name
      ) as actor,
      a.action, a.outcome, a.target, a.address, a.details, a.team
    from audit_log a
    where (a.at, a.id) < (to_timestamp($1::float8 / 1000)::timestamptz(3), $2::uuid)
    order by a.at desc, a.id desc limit $3`,
}

/** `any(array(…))`: found by the key, whatever the planner thinks of the number. */
const removeOld: Statement = {
  name: 'delete_old_audit',
  text: `
    with deleted as (
      delete from audit_log where id = any(array(
        select id from audit_log where at < to_timestamp($1::float8 / 1000) order by at, id limit $2
      )) returning 1
    )
    select count(*)::int as deleted from deleted`,
}

export const appendAudit: Operation<'appendAudit'> = async (database, entry) => {
  const { id, actor, action, outcome, target, address, details } = entry
  await database.call(insert, [
    id,
    actor.kind,
    actor.userId,
    actor.tokenId,
    storableText(actor.name),
    action,
    outcome,
    target === null ? null : storableText(target),
    address,
    storableJson(details),
    entry.team ?? null,
  ])
}

/** Entries, the newest first. Index: `audit_log_list`. */
export const listAudit: Operation<'listAudit'> = async (database, query) => {
  const { after, rowLimit, toPage } = readPageRequest('audit', ['instant', 'uuid'], query)
  const rows = await database.call<AuditEntry>(page, [...(after ?? startOfList), rowLimit])
  const entries = rows.map(({ team, ...entry }): AuditEntry => ({ ...entry, ...(team && { team }) }))
  return toPage(entries, ({ at, id }) => [at, id])
}

/** Index: `audit_log_list`. */
export const deleteOldAudit: Operation<'deleteOldAudit'> = async (database, { madeBefore, limit }) => {
  const [row] = await database.call<{ readonly deleted: number }>(removeOld, [madeBefore, limit])
  return row?.deleted ?? 0
}
