import { newId, systemClock } from '@celeriac/runtime'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Accounts } from '../../src/accounts/accounts.ts'
import { cheapHasher, startApi, token, type Answer, type Harness } from '../api/api-harness.ts'

const path = '/api/v1/auth/session'
const password = 'correct horse battery'
const ofPage = { 'x-celeriac-console': '1', 'sec-fetch-site': 'same-origin' }

let api: Harness
beforeAll(async () => {
  api = await startApi()
  const body = JSON.stringify({ username: 'ann', password, role: 'editor' })
  await api.call('POST', '/api/v1/users', { type: 'application/json', body })
})
afterAll(() => api.close())

/** As a browser: no token, the cookie that it was given, the headers that it sends by itself. */
const browse = (
  method: string,
  to: string,
  {
    cookie,
    headers = ofPage,
    body,
  }: { cookie?: string; headers?: Record<string, string>; body?: object } = {},
): Promise<Answer> =>
  api.call(method, to, {
    token: null,
    headers: { ...headers, ...(cookie === undefined ? {} : { cookie }) },
    ...(body === undefined ? {} : { type: 'application/json', body: JSON.stringify(body) }),
  })
const cookieOf = ({ headers }: Answer): string => headers.get('set-cookie')!.split(';')[0]!
const signIn = async (body: object): Promise<string> => {
  const opened = await browse('POST', path, { body })
  expect(opened.status).toBe(200)
  return cookieOf(opened)
}

test('a name and a password open a session, and its cookie says who asks until it is closed', async () => {
  const nobody = await browse('GET', path)
  expect(nobody.body).toEqual({ caller: null, is_registration_open: true, version: '0.0.0-test' })
  const opened = await browse('POST', path, { body: { username: 'ann', password } })
  expect(opened.body).toMatchObject({
    caller: { kind: 'session', role: 'editor', user: { username: 'ann' } },
  })
  expect(opened.headers.get('set-cookie')).toMatch(
    /^celeriac_session_\d+=cel_s_[\w-]+; Path=\/; HttpOnly; SameSite=Strict; Max-Age=43200$/,
  )
  const cookie = cookieOf(opened)
  expect((await browse('GET', '/api/v1/auth/me', { cookie })).status).toBe(200)
  const closed = await browse('DELETE', path, { cookie })
  expect(closed.headers.get('set-cookie')).toContain('Max-Age=0')
  expect((await browse('GET', '/api/v1/auth/me', { cookie })).body.code).toBe('AUTH_TOKEN_INVALID')
  expect((await browse('GET', path, { cookie })).body.caller).toBeNull()
})

test('with a cookie only the pages of this server change anything', async () => {
  const cookie = await signIn({ username: 'ann', password })
  const validate = (headers: Record<string, string>) =>
    browse('POST', '/api/v1/dags/validate', { cookie, headers, body: { source: 'dag: {}' } })
  const origin = new URL(api.url).origin
  for (const headers of [ofPage, { 'x-celeriac-console': '1', origin }])
    expect((await validate(headers)).status).toBe(200)
  for (const headers of [
    {},
    { 'sec-fetch-site': 'same-origin' },
    { 'x-celeriac-console': '1' },
    { 'x-celeriac-console': '1', 'sec-fetch-site': 'same-site' },
    { 'x-celeriac-console': '1', 'sec-fetch-site': 'cross-site', origin },
    { 'x-celeriac-console': '1', origin: 'http://127.0.0.1:1' },
    { 'x-celeriac-console': '1', origin: 'null' },
  ])
    expect([headers, (await validate(headers)).body.code]).toEqual([headers, 'AUTH_FORBIDDEN'])
})

test('another page cannot sign anybody in', async () => {
  const headers = { 'sec-fetch-site': 'cross-site', 'x-celeriac-console': '1' }
  const refused = await browse('POST', path, { headers, body: { username: 'ann', password } })
  expect([refused.status, refused.headers.get('set-cookie')]).toEqual([403, null])
})

test('the cookie of another installation on this host counts for nothing', async () => {
  const cookie = (await signIn({ username: 'ann', password })).replace(/_\d+=/, '_1=')
  expect((await browse('GET', '/api/v1/auth/me', { cookie })).body.code).toBe('AUTH_TOKEN_MISSING')
})

test('the configured admin token opens a session that ends, and is not itself in the cookie', async () => {
  const cookie = await signIn({ token })
  expect(cookie).not.toContain(token)
  expect((await browse('GET', '/api/v1/auth/me', { cookie })).body).toMatchObject({
    kind: 'session',
    role: 'admin',
  })
  await browse('DELETE', path, { cookie })
  expect((await browse('GET', '/api/v1/auth/me', { cookie })).status).toBe(401)
  expect((await browse('POST', path, { body: { token: `${token}x` } })).body.code).toBe('AUTH_TOKEN_INVALID')
})

test('signing out with an API token leaves the token to the programs that have it', async () => {
  const made = await api.call('POST', '/api/v1/tokens', { type: 'application/json', body: '{"name":"ci"}' })
  const cookie = await signIn({ token: made.body.secret })
  await browse('DELETE', path, { cookie })
  expect((await api.call('GET', '/api/v1/auth/me', { token: made.body.secret })).status).toBe(200)
})

test('a link signs in as whoever asked for it, once, on whatever scheduler', async () => {
  const cookie = await signIn({ username: 'ann', password })
  const { status, body } = await browse('POST', `${path}/links`, { cookie })
  expect(status).toBe(201)
  const another = new Accounts({
    store: api.store,
    clock: systemClock,
    newId,
    logger: api.deps.logger,
    token,
    isRegistrationOpen: false,
    hasher: cheapHasher(),
  })
  const opened = await another.sessions.openByLink(body.link, { address: '127.0.0.1' })
  expect((await api.call('GET', '/api/v1/auth/me', { token: opened })).body.user.username).toBe('ann')
  const again = await browse('POST', path, { body: { link: body.link } })
  expect([again.status, again.body.code]).toEqual([401, 'AUTH_TOKEN_INVALID'])
})

test('a link that was changed, or is none, opens nothing', async () => {
  const { body } = await api.call('POST', `${path}/links`)
  const [content = '', signature = ''] = body.link.split('.')
  const grant = JSON.parse(Buffer.from(content, 'base64url').toString())
  const later = Buffer.from(JSON.stringify({ ...grant, expiresAt: grant.expiresAt + 1 })).toString(
    'base64url',
  )
  for (const link of [`${later}.${signature}`, content, '', 'nonsense.nonsense'])
    expect((await browse('POST', path, { body: { link } })).body.code).toBe('AUTH_TOKEN_INVALID')
})
