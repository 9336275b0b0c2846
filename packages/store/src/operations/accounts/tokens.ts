import type { TokenRecord, UsableToken } from '@celeriac/core'
import type { Database, Operation, Statement } from '../../database.ts'
import { readPageRequest } from '../../page.ts'
import { epochMsText } from '../../schema/columns.ts'
import { isUuid } from '../../uuid.ts'
import { startOfList, userObject } from './account-rows.ts'

/** The table must be called `t`. */
const tokenColumn = `
  jsonb_build_object(
    'id', t.id, 'userId', t.user_id, 'kind', t.kind, 'name', t.name, 'prefix', t.prefix, 'role', t.role, 'scopes', t.scopes,
    'createdAt', ${epochMsText('t.created_at')}, 'expiresAt', ${epochMsText('t.expires_at')},
    'lastUsedAt', ${epochMsText('t.last_used_at')}, 'revokedAt', ${epochMsText('t.revoked_at')}
  ) || jsonb_strip_nulls(jsonb_build_object('models', t.models, 'team', t.team)) as token`

type TokenRow = { readonly token: TokenRecord }

const valuesFrom = (start: string): string => `
  $1::uuid as id, $2 as kind, $3 as name, $4 as prefix, $5 as digest, $6 as role,
  array(select jsonb_array_elements_text($7::jsonb)) as scopes, now() as created_at,
  ${start} + $8::float8 * interval '1 ms' as expires_at,
  case when $9::jsonb is not null then array(select jsonb_array_elements_text($9::jsonb)) end as models, $10::text as team`
const columns = 'id, kind, name, prefix, digest, role, scopes, created_at, expires_at, models, team'

const insert: Statement = {
  name: 'insert_token',
  text: `
    insert into api_tokens as t (${columns})
    select ${valuesFrom('now()')}
    on conflict (id) do nothing
    returning ${tokenColumn}`,
}

/** The lock makes a change of the password wait, which then ends this token too. */
const insertOfUser: Statement = {
  name: 'insert_token_of_user',
  text: `
    insert into api_tokens as t (${columns}, user_id)
    select ${valuesFrom(`coalesce(case when $2 = 'session' then u.sso_granted_at end, now())`)}, u.id from users u
    where u.id = $11::uuid and u.credential_version = $12::int and not u.is_disabled
    for share of u
    on conflict (id) do nothing
    returning ${tokenColumn}`,
}

/** Both clocks of the answer are the database's: schedulers need not agree on the time. */
const usableColumns = `
      ${tokenColumn}, case when u.id is not null then ${userObject} end as "user",
      u.credential_version as "credentialVersion",
      (select json_agg(json_build_object('team', m.team, 'role', m.role)) from team_members m where m.user_id = u.id) as memberships,
      date_part('epoch', t.expires_at - now()) * 1000 as "remainingMs",
      date_part('epoch', now() - u.sso_granted_at) * 1000 as "ssoAgeMs",
      t.last_used_at is null or t.last_used_at < now() - interval '1 minute' as "isTouchDue"`
const usableTokens = `
  api_tokens t left join users u on u.id = t.user_id
  where t.revoked_at is null and (t.expires_at is null or t.expires_at > now()) and u.is_disabled is not true`

const usable: Statement = {
  name: 'find_token',
  text: `select ${usableColumns} from ${usableTokens} and t.digest = $1`,
}

/** Schedulers ask every few seconds, so the rows are built only after a change. `xmin` changes with each update of a row. */
const allUsable: Statement = {
  name: 'list_usable_tokens',
  text: `
    with chosen as (
      select t.id, concat(t.id, t.expires_at, t.team, u.xmin) as state from ${usableTokens}
      order by coalesce(t.last_used_at, t.created_at) desc, t.id limit $1
    ), summary as (
      select md5(concat(
        (select string_agg(state, ',' order by id) from chosen),
        (select string_agg(concat(user_id, team, role), ',' order by user_id, team) from team_members)
      )) as fingerprint offset 0
    )
    select fingerprint, case when fingerprint is distinct from $2::text then (
      select coalesce(json_agg(found), '[]') from (
        select t.digest, ${usableColumns} from ${usableTokens} and t.id in (select id from chosen)
      ) found
    ) end as tokens from summary`,
}

/** Of schedulers that see the same use, one writes. */
const touch: Statement = {
  name: 'touch_token',
  text: `
    update api_tokens set last_used_at = now()
    where id = $1::uuid and (last_used_at is null or last_used_at < now() - interval '1 minute')`,
}

const isBeyondCursor = `(t.created_at, t.id) < (to_timestamp($1::float8 / 1000)::timestamptz(3), $2::uuid)`
const latestFirst = `order by t.created_at desc, t.id desc limit $3`
const listAll: Statement = {
  name: 'list_tokens',
  text: `select ${tokenColumn} from api_tokens t where t.kind = 'api' and ${isBeyondCursor} ${latestFirst}`,
}
const listOfUser: Statement = {
  name: 'list_tokens_of_user',
  text: `
    select ${tokenColumn} from api_tokens t
    where t.kind = 'api' and t.user_id = $4::uuid and ${isBeyondCursor} ${latestFirst}`,
}
const listOfNobody: Statement = {
  name: 'list_tokens_of_nobody',
  text: `
    select ${tokenColumn} from api_tokens t
    where t.kind = 'api' and t.user_id is null and ${isBeyondCursor} ${latestFirst}`,
}

const revoke = (name: string, owner: string): Statement => ({
  name,
  text: `
    update api_tokens t set revoked_at = coalesce(t.revoked_at, now()) where t.id = $1::uuid ${owner}
    returning ${tokenColumn}`,
})
const revokeAny = revoke('revoke_token', '')
const revokeOfUser = revoke('revoke_token_of_user', 'and t.user_id = $2::uuid')
const revokeOfNobody = revoke('revoke_token_of_nobody', 'and t.user_id is null')

const endSessions: Statement = {
  name: 'end_sessions',
  text: `
    with ended as (
      update api_tokens set revoked_at = now()
      where user_id = $1::uuid and kind = 'session' and revoked_at is null and expires_at > now()
      returning 1
    )
    select count(*)::int as ended from ended`,
}

/** Each half is read from its own index, the oldest first. */
const deleteOld: Statement = {
  name: 'delete_old_tokens',
  text: `
    with old as (
      (select id from api_tokens
       where expires_at is not null and expires_at < now() - $1::float8 * interval '1 ms'
       order by expires_at limit $2)
      union
      (select id from api_tokens
       where revoked_at is not null and revoked_at < now() - $1::float8 * interval '1 ms'
       order by revoked_at limit $2)
      limit $2
    ), deleted as (
      delete from api_tokens where id = any(array(select id from old)) returning 1
    )
    select count(*)::int as deleted from deleted`,
}

export const createToken: Operation<'createToken'> = async (database, token) => {
  const { id, owner, kind, name, prefix, digest, role, scopes, lifetimeMs } = token
  const models = token.models === undefined ? null : JSON.stringify(token.models)
  const params = [
    id,
    kind,
    name,
    prefix,
    digest,
    role,
    JSON.stringify(scopes),
    lifetimeMs,
    models,
    token.team ?? null,
  ]
  const [row] =
    owner === null
      ? await database.call<TokenRow>(insert, params)
      : await database.call<TokenRow>(insertOfUser, [...params, owner.userId, owner.credentialVersion])
  return row?.token ?? null
}

export const findToken: Operation<'findToken'> = async (database, digest) => {
  const [row] = await database.call<UsableToken>(usable, [digest])
  return row === undefined ? null : toUsable(row)
}

export const listUsableTokens: Operation<'listUsableTokens'> = async (database, { limit, unless }) => {
  type Row = { fingerprint: string; tokens: (UsableToken & { digest: string })[] | null }
  const [row] = await database.call<Row>(allUsable, [limit, unless])
  if (row === undefined) throw new Error('an aggregate returned nothing')
  return { ...row, tokens: row.tokens?.map((each) => ({ ...toUsable(each), digest: each.digest })) ?? null }
}

const toUsable = ({ memberships, ...found }: UsableToken): UsableToken => ({
  ...found,
  ...(memberships && { memberships }),
})

export const touchToken: Operation<'touchToken'> = async (database, id) => {
  await database.call(touch, [id])
}

/** API tokens, the newest first. Indexes: `api_tokens_list`, `api_tokens_of_user`. */
export const listTokens: Operation<'listTokens'> = async (database, query) => {
  const { after, rowLimit, toPage } = readPageRequest('tokens', ['instant', 'uuid'], query)
  const params = [...(after ?? startOfList), rowLimit]
  const rows = await listRows(database, query.ownedBy, params)
  return toPage(
    rows.map(({ token }) => token),
    ({ createdAt, id }) => [createdAt, id],
  )
}

async function listRows(
  database: Database,
  ownedBy: string | null,
  params: readonly unknown[],
): Promise<readonly TokenRow[]> {
  if (ownedBy === 'anyone') return database.call<TokenRow>(listAll, params)
  if (ownedBy === null) return database.call<TokenRow>(listOfNobody, params)
  return database.call<TokenRow>(listOfUser, [...params, ownedBy])
}

export const revokeToken: Operation<'revokeToken'> = async (database, { id, ownedBy }) => {
  if (!isUuid(id)) return null
  const [row] =
    ownedBy === 'anyone'
      ? await database.call<TokenRow>(revokeAny, [id])
      : ownedBy === null
        ? await database.call<TokenRow>(revokeOfNobody, [id])
        : await database.call<TokenRow>(revokeOfUser, [id, ownedBy])
  return row?.token ?? null
}

export const revokeSessions: Operation<'revokeSessions'> = async (database, userId) => {
  const [row] = await database.call<{ readonly ended: number }>(endSessions, [userId])
  return row?.ended ?? 0
}

export const deleteOldTokens: Operation<'deleteOldTokens'> = async (database, { olderThanMs, limit }) => {
  const [row] = await database.call<{ readonly deleted: number }>(deleteOld, [olderThanMs, limit])
  return row?.deleted ?? 0
}
