import { continueInBackground } from '@celeriac/task-history'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { tokenOf } from '../api/a-token.ts'
import { startApi, type Harness } from '../api/api-harness.ts'

let api: Harness
beforeAll(async () => {
  api = await startApi()
})
afterAll(() => api.close())

const changeOf = async (id: string) =>
  (await api.call('GET', '/api/v1/task-changes')).body.items.find((each) => each.id === id)

test('a change in the background ends at an error, or when its owner or an admin stops it', async () => {
  const first = { items: [], next_cursor: 'more', until: null }
  const start = (changePage) =>
    continueInBackground({ action: 'revoke', owner: 'somebody', startedBy: '', first, changePage }, api.deps)
  let release
  const id = await start(() => new Promise((resolve) => (release = resolve)))
  const token = await tokenOf(api.store, 'editor', {
    kind: 'session',
    role: 'admin',
    scopes: ['read', 'run', 'admin'],
  })
  expect((await api.call('POST', `/api/v1/task-changes/${id}/stop`, { token })).status).toBe(404)
  await api.call('POST', `/api/v1/task-changes/${id}/stop`)
  release(first)
  await expect.poll(() => changeOf(id), { timeout: 60_000 }).toMatchObject({ state: 'stopped' })
  const broken = await start(() => Promise.reject(new Error('gone')))
  await expect.poll(() => changeOf(broken), { timeout: 60_000 }).toMatchObject({ state: 'interrupted' })
})
