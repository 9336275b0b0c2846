import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { setImmediate as settle } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { Authenticator } from '../../src/accounts/authenticator.ts'
import { outlivesDatabase } from '../../src/accounts/gate.ts'
import { TokenCache } from '../../src/accounts/token-cache.ts'
import { newToken } from '../../src/accounts/token-text.ts'
import { routes } from '../../src/api/route-table.ts'

const hang = () => new Promise(() => {})
const refuse = () => Promise.reject(new Error('connection refused'))

const tokenOf = (id: string, more = {}) => ({
  ...newToken('api'),
  token: { id, kind: 'api', role: 'viewer', scopes: ['read'] },
  user: { id: `owner of ${id}`, role: 'viewer' },
  remainingMs: null,
  ssoAgeMs: null,
  ...more,
})
const [one, other] = [tokenOf('one'), tokenOf('other')]

async function setup(tokens = [one, other]) {
  const clock = new FakeClock()
  const cache = new TokenCache(clock)
  const database = { tokens, touched: [], answer: async () => {} }
  const store = {
    touchToken: async (id) => void database.touched.push(id),
    findToken: async (digest) => database.tokens.find((each) => each.digest === digest) ?? null,
    async listUsableTokens({ unless }) {
      const read = database.tokens
      await database.answer()
      const fingerprint = JSON.stringify(read)
      return { fingerprint, tokens: fingerprint === unless ? null : read }
    },
  }
  const authenticator = new Authenticator({
    store,
    cache,
    clock,
    logger: silentLogger(),
    token: 'admin',
    ssoTokenMs: 90_000,
  })
  await authenticator.start()
  const pass = async (ms: number) => {
    clock.advance(ms)
    await settle()
  }
  const accepts = ({ text }) => authenticator.recentCaller(`Bearer ${text}`) !== null
  return { authenticator, cache, database, pass, accepts }
}

test.each([
  ['an hour', {}, 3_600_000],
  ['its expiry', { remainingMs: 20_000 }, 20_000],
  ["its owner's suspension", { ssoAgeMs: 60_000 }, 30_000],
])('without the database, a token that was never used here lasts until %s', async (_, more, lastsMs) => {
  for (const answer of [hang, refuse]) {
    const token = tokenOf('one', more)
    const { database, pass, accepts } = await setup([token])
    database.answer = answer
    await pass(lastsMs - 1)
    expect([token, other].map(accepts)).toEqual([true, false])
    await pass(1)
    expect(accepts(token)).toBe(false)
  }
})

test('a revocation elsewhere is learned without any request', async () => {
  const { authenticator, database, pass, accepts } = await setup()
  await authenticator.callerOf(`Bearer ${one.text}`)
  database.tokens = [other]
  await pass(2_000)
  expect([one, other].map(accepts)).toEqual([false, true])
})

test.each([
  ['is revoked here', ({ cache }) => cache.forgetToken('one')],
  ['loses its owner here', ({ cache }) => cache.forgetUser('owner of one')],
  ['fails a lookup', ({ authenticator }) => authenticator.callerOf(`Bearer ${one.text}`).catch(() => {})],
])('a token that %s is not brought back by an older list, and the others stay', async (_, end) => {
  const scheduler = await setup()
  const { database, pass, accepts } = scheduler
  let deliver
  database.answer = () => new Promise((resolve) => (deliver = resolve))
  await pass(60_000)
  database.tokens = [other]
  await end(scheduler)
  expect(accepts(one)).toBe(false)
  deliver()
  await settle()
  expect([one, other].map(accepts)).toEqual([false, true])
})

test('tokens that were forgotten but are still valid return with the next list', async () => {
  const { cache, pass, accepts } = await setup()
  cache.clear()
  await pass(2_000)
  expect(accepts(one)).toBe(true)
})

test('a token that is newer than the list lasts if it was used', async () => {
  const { authenticator, database, pass, accepts } = await setup([])
  database.tokens = [one]
  await authenticator.callerOf(`Bearer ${one.text}`)
  database.answer = hang
  await pass(600_000)
  expect(accepts(one)).toBe(true)
})

test('the use of a listed token is noted once a minute', async () => {
  const { database, pass, accepts } = await setup()
  for (const ms of [0, 2_000, 58_000, 2_000]) {
    await pass(ms)
    accepts(one)
  }
  expect(database.touched).toEqual(['one', 'one'])
})

test('only predictions, their metadata and scrapes accept a token without the database', () => {
  expect(routes.filter(outlivesDatabase).map(({ method, path }) => `${method} ${path}`))
    .toMatchInlineSnapshot(`
    [
      "post /api/v1/models/{name}/predict",
      "get /v2",
      "get /v2/models/{name}",
      "get /v2/models/{name}/versions/{version}",
      "get /v2/models/{name}/ready",
      "get /v2/models/{name}/versions/{version}/ready",
      "post /v2/models/{name}/infer",
      "post /v2/models/{name}/versions/{version}/infer",
      "post /invocations",
      "post /api/v1/models/{name}/invocations",
      "post /api/predict",
      "get /metrics",
    ]
  `)
})
