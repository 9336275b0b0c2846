import { AppError, type UserRecord, type UserSecret } from '@celeriac/core'
import type { Operation, Statement } from '../../database.ts'
import { readPageRequest } from '../../page.ts'
import { inlined, rowsOf } from '../../sql-rows.ts'
import { isUuid } from '../../uuid.ts'
import { userObject } from './account-rows.ts'

const userColumn = `${userObject} as "user"`
type UserRow = { readonly user: UserRecord }

const insert: Statement = {
  name: 'insert_user',
  text: `
    insert into users as u (
      id, username, email, password_hash, role, is_disabled, credential_version, created_at,
      sso_issuer, sso_subject, sso_granted_at
    )
    values ($1::uuid, $2, $3, $4, $5, false, 1, now(), $6::text, $7::text, case when $7::text is not null then now() end)
    on conflict do nothing
    returning ${userColumn}`,
}

const secretColumns = `${userColumn}, u.password_hash as "passwordHash", u.credential_version as "credentialVersion"`
const byId: Statement = {
  name: 'find_user_by_id',
  text: `select ${secretColumns} from users u where u.id = $1::uuid`,
}
const byName: Statement = {
  name: 'find_user_by_name',
  text: `select ${secretColumns} from users u where lower(u.username) = lower($1)`,
}

// An empty text comes before every name: the first page needs no other statement.
const page: Statement = {
  name: 'list_users',
  text: `select ${userColumn} from users u where lower(u.username) > lower($1) order by lower(u.username) limit $2`,
}

/** What ends the tokens of the user also makes logins fail that have checked the old password. */
const update: Statement = {
  name: 'update_user',
  text: `
    update users u set
      email = case when $2::boolean then $3 else u.email end,
      role = coalesce($4, u.role),
      is_disabled = coalesce($5::boolean, u.is_disabled),
      password_hash = coalesce($6, u.password_hash),
      credential_version = u.credential_version + case when $7::boolean then 1 else 0 end
    where u.id = $1::uuid
    returning ${userColumn}`,
}

const ssoLogin: Statement = {
  name: 'record_sso_login',
  text: `
    update users u set
      role = coalesce($3::text, u.role),
      email = case when $3::text is null then u.email else $4::text end,
      sso_granted_at = case when $3::text is null then to_timestamp(0) else now() end
    where u.sso_issuer = $1 and u.sso_subject = $2
    returning ${secretColumns}`,
}

const endTokens: Statement = {
  name: 'end_tokens_of_user',
  text: `update api_tokens set revoked_at = now() where user_id = $1::uuid and revoked_at is null`,
}

const rehash: Statement = {
  name: 'rehash_password',
  text: `update users set password_hash = $3 where id = $1::uuid and password_hash = $2`,
}

/** Of two changes at once the second finds another version. The row is locked before tokens are, as in `update`. */
const change: Statement = {
  name: 'change_password',
  text: `
    update users set password_hash = $3, credential_version = credential_version + 1
    where id = $1::uuid and credential_version = $2::int and not is_disabled
    returning 1`,
}
const endOtherLogins: Statement = {
  name: 'end_other_logins',
  text: `
    with ended as (
      update api_tokens set revoked_at = now()
      where user_id = $1::uuid and kind = 'session' and revoked_at is null and expires_at > now() and id <> $2::uuid
      returning 1
    )
    select count(*)::int as ended from ended`,
}

/** @throws AppError CONFLICT_USER_EXISTS */
export const createUser: Operation<'createUser'> = async (database, user) => {
  const { id, username, email, passwordHash, role, sso } = user
  const params = [id, username, email, passwordHash, role, sso?.issuer ?? null, sso?.subject ?? null]
  const [row] = await database.call<UserRow>(insert, params)
  if (row !== undefined) return row.user
  throw new AppError('CONFLICT_USER_EXISTS', 'a user with this name already exists', {
    details: { username },
  })
}

export const findUser: Operation<'findUser'> = async (database, idOrName) => {
  const statement = isUuid(idOrName) ? byId : byName
  const [row] = await database.call<UserSecret>(statement, [idOrName])
  return row ?? null
}

/** Users by name. Index: `users_username_key`. */
export const listUsers: Operation<'listUsers'> = async (database, query) => {
  const { after, rowLimit, toPage } = readPageRequest('users', ['text'], query)
  const rows = await database.call<UserRow>(page, [after?.[0] ?? '', rowLimit])
  return toPage(
    rows.map(({ user }) => user),
    ({ username }) => [username],
  )
}

export const updateUser: Operation<'updateUser'> = async (database, change) => {
  const { id, email, role, isDisabled, passwordHash } = change
  if (!isUuid(id)) return null
  const endsTokens = passwordHash !== undefined || isDisabled === true
  const params = [
    id,
    email !== undefined,
    email ?? null,
    role ?? null,
    isDisabled ?? null,
    passwordHash ?? null,
    endsTokens,
  ]
  return database.transaction(async (db) => {
    const [row] = await rowsOf<UserRow>(db, inlined(update, params))
    if (row === undefined) return null
    if (endsTokens) await rowsOf(db, inlined(endTokens, [id]))
    return row.user
  })
}

export const recordSsoLogin: Operation<'recordSsoLogin'> = async (database, { issuer, subject }, grant) => {
  const params = [issuer, subject, grant?.role ?? null, grant?.email ?? null]
  const [row] = await database.call<UserSecret>(ssoLogin, params)
  return row ?? null
}

export const rehashPassword: Operation<'rehashPassword'> = async (database, { id, from, to }) => {
  await database.call(rehash, [id, from, to])
}

export const changePassword: Operation<'changePassword'> = async (
  database,
  { id, credentialVersion, passwordHash, keptTokenId },
) => {
  return database.transaction(async (db) => {
    const changed = await rowsOf(db, inlined(change, [id, credentialVersion, passwordHash]))
    if (changed.length === 0) return null
    const [row] = await rowsOf<{ readonly ended: number }>(db, inlined(endOtherLogins, [id, keptTokenId]))
    return row?.ended ?? 0
  })
}
