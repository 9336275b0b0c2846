/** Single sign-on against a real provider. Every sign-in starts at one scheduler and finishes at another. */
import { createLogger, newId, systemClock } from '@celeriac/runtime'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { oidcClient, OwnIdentityProvider } from './own-identity-provider.ts'
import { Accounts } from '../../src/accounts/accounts.ts'
import { OidcProvider } from '../../src/accounts/sso/oidc-provider.ts'
import { cheapHasher, startApi, token, type Answer, type Harness } from '../api/api-harness.ts'
import { readTeamGroup } from '../../src/accounts/sso/settings.ts'

const redirectUri = 'https://celeriac.example/api/sso/callback'
const password = 'correct horse battery'
const origin = { address: '192.0.2.1' }
const idp = new OwnIdentityProvider()
let api: Harness

const providerWith = (options = {}): OidcProvider =>
  new OidcProvider(
    {
      ...oidcClient,
      issuer: idp.issuer,
      redirectUri,
      scopes: ['profile', 'email'],
      usernameClaim: 'preferred_username',
      groupsClaim: 'groups',
      groups: { admin: ['ops'], editor: ['science'], viewer: ['staff'] },
      ...options,
    },
    token,
  )

const otherScheduler = (deps = {}): Accounts =>
  new Accounts({
    store: api.store,
    clock: systemClock,
    newId,
    logger: createLogger({ service: 'test', level: 'silent' }),
    token,
    isRegistrationOpen: false,
    hasher: cheapHasher(),
    identityProvider: providerWith(),
    ...deps,
  })

beforeAll(async () => {
  await idp.start(redirectUri)
  api = await startApi({ identityProvider: providerWith() })
})
afterAll(async () => {
  idp.stop()
  await api.close()
})

const send = (method: string, path: string, body: object, bearer: string | null = token): Promise<Answer> =>
  api.call(method, `/api/v1${path}`, { type: 'application/json', body: JSON.stringify(body), token: bearer })
const me = (bearer: string): Promise<Answer> => api.call('GET', '/api/v1/auth/me', { token: bearer })
const finish = (response: object): Promise<Answer> => send('POST', '/auth/sso/login', response, null)
const newApiToken = async (session: string): Promise<string> =>
  (await send('POST', '/tokens', { name: 'nightly' }, session)).body.secret

async function visitProvider(who: string, provider = providerWith(), at = idp) {
  const { url, flow } = await provider.start()
  return { flow, query: (await at.signIn(url, who)).search }
}

async function signIn(who: string, groups: readonly string[], claims = {}): Promise<Answer> {
  idp.people.set(who, { preferred_username: who, groups, ...claims })
  return finish(await visitProvider(who))
}

test('the first sign-in creates an account with the highest role, and the audit log has it', async () => {
  const { body } = await signIn('ann', ['staff', 'science', 'chess'], { email: 'ann@example.org' })
  const user = { username: 'ann', email: 'ann@example.org', role: 'editor', sso: true }
  expect((await me(body.token)).body).toMatchObject({ kind: 'session', role: 'editor', user })
  const { items } = (await api.call('GET', '/api/v1/audit')).body
  expect(items.filter(({ target }) => target === 'ann')).toMatchObject([
    { action: 'auth.login', outcome: 'ok', details: { method: 'sso', role: 'editor' } },
    { action: 'auth.register', details: { issuer: idp.issuer, subject: 'ann' } },
  ])
})

test('each sign-in renews the role, also of older logins, and a new name keeps the account', async () => {
  const first = (await signIn('bob', ['ops'])).body
  expect((await me(first.token)).body.role).toBe('admin')
  const second = (await signIn('bob', ['staff'], { preferred_username: 'robert' })).body
  expect(second.user).toEqual({ ...first.user, role: 'viewer' })
  expect((await me(first.token)).body.role).toBe('viewer')
})

test('a name that is taken never leads into the account that has it', async () => {
  const local = (await send('POST', '/users', { username: 'Root', password, role: 'admin' })).body
  const { user } = (await signIn('mallory', ['staff'], { preferred_username: 'root' })).body
  expect(user).toMatchObject({ username: expect.stringMatching(/^root-\w{6}$/), role: 'viewer' })
  expect((await send('POST', '/auth/login', { username: 'root', password })).body.user).toEqual(local)
})

test('two first sign-ins at once make one account', async () => {
  const [one, other] = await Promise.all([signIn('twin', ['staff']), signIn('twin', ['staff'])])
  expect([one.body.user.username, one.body.user.id]).toEqual(['twin', other.body.user.id])
})

test('a person without a matching group is refused and gets no account', async () => {
  const { status, body } = await signIn('guest', ['chess'])
  expect([status, body.detail]).toEqual([403, expect.stringContaining('none of your groups')])
  expect(await api.store.findUser('guest')).toBeNull()
  const [entry] = (await api.call('GET', '/api/v1/audit')).body.items
  expect(entry).toMatchObject({ action: 'auth.login', outcome: 'failed', target: 'guest' })
})

test('a refusal ends logins, and suspends API tokens until access is granted again', async () => {
  const session = (await signIn('cy', ['science'])).body.token
  const apiToken = await newApiToken(session)
  expect((await me(apiToken)).status).toBe(200)
  expect((await signIn('cy', [])).status).toBe(403)
  expect((await me(apiToken)).body.detail).toContain('suspended until its owner signs in')
  await signIn('cy', ['science'])
  expect([(await me(session)).status, (await me(apiToken)).status]).toEqual([401, 200])
})

test('API tokens stop when their SSO owner has not signed in for too long, but no others do', async () => {
  const ofSsoUser = await newApiToken((await signIn('dee', ['science'])).body.token)
  const { authenticator } = otherScheduler({ ssoTokenMs: 0 })
  await expect(authenticator.callerOf(`Bearer ${ofSsoUser}`)).rejects.toThrow('suspended')
  expect(await authenticator.callerOf(`Bearer ${await newApiToken(token)}`)).toMatchObject({ kind: 'api' })
})

test('neither a renewal nor a console link makes a login last longer', async () => {
  const login = (await signIn('eve', ['staff'])).body
  const accounts = otherScheduler()
  const caller = await accounts.authenticator.callerOf(`Bearer ${login.token}`)
  const linked = await accounts.sessions.openByLink(accounts.sessions.link(caller).link, origin)
  expect((await me(linked)).body.token.expires_at).toBe(login.expires_at)
  expect((await accounts.loginAgain(caller, origin)).expiresAt).toBe(Date.parse(login.expires_at))
})

test('an admin can disable an SSO user, but cannot give one a password or a role', async () => {
  const session = (await signIn('fay', ['staff'])).body.token
  for (const change of [{ password }, { role: 'admin' }])
    expect((await send('PATCH', '/users/fay', change)).body.detail).toContain('fay uses single sign-on')
  expect((await send('POST', '/auth/login', { username: 'fay', password })).status).toBe(401)
  expect((await send('POST', '/auth/password', { current: '', new: password }, session)).status).toBe(403)
  await send('PATCH', '/users/fay', { disabled: true })
  expect((await signIn('fay', ['ops'])).body.detail).toContain('disabled')
  expect((await me(session)).status).toBe(401)
})

test('a response works once, and only with the flow that asked for it', async () => {
  idp.people.set('gus', { groups: ['staff'] })
  const [own, other] = [await visitProvider('gus'), await visitProvider('gus')]
  expect((await finish({ ...own, flow: other.flow })).body.detail).toContain('another sign-in')
  const swapped = new URLSearchParams(own.query)
  swapped.set('code', new URLSearchParams(other.query).get('code')!)
  expect((await finish({ ...own, query: swapped.toString() })).body.detail).toContain('invalid_grant')
  expect([(await finish(own)).status, (await finish(own)).status]).toEqual([200, 400])
})

test('an ID token with another nonce is refused', async () => {
  const { url, flow } = await providerWith().start()
  idp.people.set('gus', { groups: ['staff'] })
  const { search } = await idp.signIn(url.replace('nonce=', 'nonce=x'), 'gus')
  expect((await finish({ flow, query: search })).body.detail).toContain('"nonce"')
})

test('the redirect URI forwards only to the console or to a loopback port', async () => {
  const forward = async (query: string) =>
    (await api.call('GET', `/api/sso/callback?${query}`, { token: null })).headers.get('location')
  expect(await forward('code=1&state=a')).toBe('/sign-in#sso=code%3D1%26state%3Da')
  expect(await forward('code=1&state=a.50000')).toBe('http://127.0.0.1:50000/?code=1&state=a.50000')
  for (const state of ['a.22', 'a.99999', 'a.5000@elsewhere.example', '//elsewhere.example'])
    expect(await forward(`state=${state}`)).toMatch(/^\/sign-in#sso=[\w%.]+$/)
})

test('nested groups are read from the ID token, with Basic credentials or as a public client', async () => {
  const other = await new OwnIdentityProvider().start(redirectUri, 'id_token')
  try {
    other.people.set('ann', { preferred_username: 'ann', realm_access: { roles: ['ops'] } })
    for (const client of [oidcClient, { clientId: 'public', clientSecret: null }]) {
      const provider = providerWith({ ...client, issuer: other.issuer, groupsClaim: 'realm_access.roles' })
      const identity = await provider.finish(await visitProvider('ann', provider, other))
      expect(identity).toMatchObject({ issuer: other.issuer, subject: 'ann', role: 'admin' })
    }
  } finally {
    other.stop()
  }
})

test('while the provider is unreachable, tokens work; afterwards, sign-in does too', async () => {
  const session = (await signIn('hal', ['staff'])).body.token
  const [provider, response] = [providerWith(), await visitProvider('hal')]
  idp.isDown = true
  try {
    await expect(provider.start()).rejects.toMatchObject({ code: 'AUTH_SSO_UNAVAILABLE' })
    const { status, body } = await finish(response)
    expect([status, body.detail]).toEqual([503, expect.stringContaining(`${idp.issuer} is unreachable`)])
    expect((await me(session)).status).toBe(200)
  } finally {
    idp.isDown = false
  }
  expect((await finish(await visitProvider('hal', provider))).status).toBe(200)
})

test('wrong settings and refusals of the provider are named', async () => {
  idp.people.set('ida', { groups: ['staff'] })
  const wrongSecret = providerWith({ clientSecret: 'wrong' })
  await expect(wrongSecret.finish(await visitProvider('ida'))).rejects.toThrow('CELERIAC_OIDC_CLIENT_SECRET')
  await expect(providerWith({ issuer: `${idp.issuer}/realms/none` }).start()).rejects.toThrow(
    'no OpenID Connect metadata (HTTP 404); check CELERIAC_OIDC_ISSUER',
  )
  await expect(
    providerWith({ issuer: `${idp.issuer}/.well-known/openid-configuration` }).start(),
  ).rejects.toThrow(`issuer is ${idp.issuer}; CELERIAC_OIDC_ISSUER must match`)
  expect((await finish(await visitProvider('nobody'))).body.detail).toContain(
    'access_denied: not an employee',
  )
})

test('with password login off, a correct password is refused', async () => {
  await send('POST', '/users', { username: 'joe', password })
  const accounts = otherScheduler({ isPasswordLoginOn: false })
  await expect(accounts.login({ username: 'joe', password }, origin)).rejects.toThrow('celeriac login --sso')
})

test('groups give roles in teams until a sign-in without them, and roles from an admin stay', async () => {
  for (const team of ['risk', 'growth']) await api.call('PUT', `/api/v1/teams/${team}`)
  const teamGroups = ['risk:admin:urn:risk:leads', 'risk:editor:analysts', 'gone:editor:analysts'].map(
    readTeamGroup,
  )
  const accounts = otherScheduler({ identityProvider: providerWith({ teamGroups }) })
  const signInWith = async (...groups: string[]) => {
    idp.people.set('analyst', { preferred_username: 'analyst', groups: ['staff', ...groups] })
    const login = await accounts.loginWithSso(await visitProvider('analyst'), { address: '127.0.0.1' })
    const { role, teams } = (await me(login.token)).body
    return [role, ...teams.map((each) => `${each.team} ${each.role}`)]
  }
  expect(await signInWith('analysts', 'urn:risk:leads')).toEqual([
    'editor',
    'default viewer',
    'growth viewer',
    'risk admin',
  ])
  await send('PUT', '/teams/growth/members/analyst', { role: 'editor' })
  expect(await signInWith()).toEqual(['editor', 'default viewer', 'growth editor', 'risk viewer'])
})
