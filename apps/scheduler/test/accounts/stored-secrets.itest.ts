import { hash } from 'node:crypto'
import { createPgStore } from '@celeriac/store'
import { createTestDatabase } from '@celeriac/testkit'
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { PasswordHasher } from '../../src/accounts/password-hasher.ts'
import { OidcProvider } from '../../src/accounts/sso/oidc-provider.ts'
import { startApi } from '../api/api-harness.ts'
import { Installation } from '../starts/installation.ts'
import { oidcClient, OwnIdentityProvider } from './own-identity-provider.ts'

let api, database
beforeAll(async () => {
  database = await createTestDatabase()
  const store = createPgStore({ url: database.url })
  await store.start()
  api = await startApi({ store })
  return async () => {
    await api.close()
    await store.stop()
    await database.drop()
  }
})

const post = (path, body, options = {}) =>
  api.call('POST', `/api/v1/${path}`, { type: 'application/json', body: JSON.stringify(body), ...options })

async function readAllRows() {
  let stored = ''
  for (const { tablename } of await database.sql(
    'select tablename from pg_tables where schemaname = current_schema()',
  ))
    stored += JSON.stringify(await database.sql(`select t::text from ${tablename} t`))
  return stored
}

test.each([
  [9, 400],
  [10, 201],
  [256, 201],
  [257, 400],
])('a password of %i characters gets %i', async (length, status) => {
  const answer = await post('users', { username: `user${length}`, password: 'p'.repeat(length) })
  expect(answer.status).toBe(status)
})

test('the database holds only hashes of passwords and tokens', async () => {
  const user = { username: 'ann', password: 'correct horse battery' }
  await post('users', user)
  const { token } = (await post('auth/login', user)).body
  const { secret } = (await post('tokens', { name: 'nightly' }, { token })).body
  const stored = await readAllRows()
  expect(stored).toContain('scrypt$')
  expect(stored).not.toContain(user.password)
  for (const text of [token, secret]) {
    const random = text.replace(/^cel_._/, '')
    expect(Buffer.from(random, 'base64url')).toHaveLength(32)
    expect(stored).toContain(hash('sha256', text))
    expect(stored).not.toContain(random)
  }
})

test('a change is in the audit log when it is answered, and its entry cannot be edited', async () => {
  await post('users', { username: 'bob', password: 'correct horse battery' })
  const edit = database.sql("update audit_log set target = 'eve' where target = 'bob'")
  await expect(edit).rejects.toThrow('never changed')
})

test('the tokens of the identity provider reach neither the database nor the client', async () => {
  const redirectUri = 'https://celeriac.example/api/sso/callback'
  const idp = await new OwnIdentityProvider().start(redirectUri)
  onTestFinished(() => idp.stop())
  idp.people.set('cleo', { preferred_username: 'cleo', groups: ['staff'] })
  const identityProvider = new OidcProvider(
    {
      ...oidcClient,
      issuer: idp.issuer,
      redirectUri,
      scopes: ['profile'],
      usernameClaim: 'preferred_username',
      groupsClaim: 'groups',
      groups: { admin: [], editor: [], viewer: ['staff'] },
    },
    'a key',
  )
  const other = await startApi({ store: api.store, identityProvider })
  onTestFinished(() => other.close())
  const { url, flow } = await identityProvider.start()
  const { status, body, headers } = await other.call('POST', '/api/v1/auth/sso/login', {
    token: null,
    type: 'application/json',
    body: JSON.stringify({ flow, query: (await idp.signIn(url, 'cleo')).search }),
  })
  expect([status, ...idp.issued]).toEqual([200, expect.any(String), expect.any(String)])
  const kept = (await readAllRows()) + JSON.stringify([body, ...headers])
  for (const token of idp.issued) expect(kept).not.toContain(token)
})

test('the password of a disabled user is hashed like any other', async () => {
  const user = { username: 'dora', password: 'correct horse battery' }
  await post('users', user)
  await api.call('PATCH', '/api/v1/users/dora', { type: 'application/json', body: '{"disabled":true}' })
  const verify = vi.spyOn(PasswordHasher.prototype, 'verify')
  onTestFinished(() => verify.mockRestore())
  expect((await post('auth/login', user)).status).toBe(401)
  expect(verify).toHaveBeenCalledOnce()
})

test('a stored token keeps working while the logins of its user are throttled', async () => {
  const user = { username: 'emil', password: 'correct horse battery' }
  await post('users', user)
  const { token } = (await post('auth/login', user)).body
  await expect.poll(async () => (await post('auth/login', { ...user, password: 'wrong' })).status).toBe(429)
  expect((await api.call('GET', '/api/v1/auth/me', { token })).status).toBe(200)
})

test('after a restart with a new admin token, only the new one is valid', async () => {
  const parts = { token: 'old-token' }
  const installation = new Installation({}, parts)
  await installation.start()
  onTestFinished(() => installation.stop())
  async function tryToken(token) {
    const headers = { authorization: `Bearer ${token}` }
    return (await fetch(`${installation.access.server}/api/v1/users`, { headers })).status
  }
  expect([await tryToken('old-token'), await tryToken('new-token')]).toEqual([200, 401])
  parts.token = 'new-token'
  await installation.restart()
  expect([await tryToken('old-token'), await tryToken('new-token')]).toEqual([401, 200])
})
