import { hash } from 'node:crypto'
import { createPgStore } from '@celeriac/store'
import { createTestDatabase } from '@celeriac/testkit'
import { beforeAll, expect, test } from 'vitest'
import { startApi } from '../api/api-harness.ts'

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
  let stored = ''
  for (const { tablename } of await database.sql(
    "select tablename from pg_tables where schemaname = 'public'",
  ))
    stored += JSON.stringify(await database.sql(`select t::text from ${tablename} t`))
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
