import { afterAll, beforeAll, expect, test } from 'vitest'
import { tokenOf } from '../api/a-token.ts'
import { startApi, type Harness } from '../api/api-harness.ts'

let api: Harness
beforeAll(async () => void (api = await startApi()))
afterAll(() => api.close())

const json = (body: object) => ({ type: 'application/json', body: JSON.stringify(body) })
const get = async (path: string, options = {}) => (await api.call('GET', `/api/v1/${path}`, options)).body
const post = async (path: string, body: object) =>
  (await api.call('POST', `/api/v1/${path}`, json(body))).body
const record = (...reports: object[]) => api.deps.history.recordCalls(reports)
const ended = { source: 'record', attempt: 0, state: 'failed', queue: 'celery', worker: 'w@1', args: '(1,)' }
const failure = (taskId: string, name: string, fields = {}) => ({
  ...ended,
  taskId,
  name,
  at: Date.now() - 60_000,
  ...fields,
})

test('tags are shown and searched only by those who may read the arguments', async () => {
  const tags = ['customer:42']
  await record(
    failure('mine', 'bill', { tags }),
    failure('untagged', 'bill'),
    failure('theirs', 'bill', { tags: [...tags, 'customer:7'], queue: 'vault' }),
  )
  await api.call('PUT', '/api/v1/teams/vault', json({ private: true }))
  await post('teams/vault/moves', { objects: [{ kind: 'queue', name: 'vault' }] })
  const grant = { kind: 'session', role: 'admin', scopes: ['read', 'run', 'admin'] }
  const [viewer, editor] = [
    await tokenOf(api.store, 'viewer', grant),
    await tokenOf(api.store, 'editor', grant),
  ]
  expect((await get('task-calls?tag=customer:42')).items).toHaveLength(2)
  expect((await get('task-calls?tag=customer:42', { token: editor })).items).toMatchObject([
    { id: 'mine', tags },
  ])
  const change = async (path: string, tag: string, token: string, more = {}) =>
    (
      await api.call('POST', `/api/v1/${path}`, {
        ...json({ filter: { tag, state: ['failed'] }, ...more }),
        token,
      })
    ).body
  for (const path of ['task-retries', 'task-revocations']) {
    expect(await change(path, 'customer:7', editor, { dry_run: true })).toMatchObject({
      matched: 0,
      items: [],
    })
    expect((await change(path, 'customer:42', viewer, { dry_run: true })).status).toBe(403)
  }
  expect((await change('task-retries', 'customer:42', editor, { background: true })).items).toMatchObject([
    { id: 'mine' },
  ])
  expect((await get('task-calls?tag=customer:42', { token: viewer })).status).toBe(403)
  expect((await get('task-stats?tag=customer:42', { token: viewer })).status).toBe(400)
  expect((await get('task-calls?search=customer', { token: viewer })).items).toEqual([])
  for (const path of [
    'task-calls',
    'task-calls/mine',
    'tasks/mine',
    'task-stats',
    'task-changes',
    'attention',
  ])
    expect(JSON.stringify(await get(path, { token: viewer })), path).not.toContain('customer')
  for (const path of ['task-calls', 'task-calls/theirs'])
    expect(JSON.stringify(await get(path, { token: editor })), path).not.toContain('customer:7')
  expect(JSON.stringify(await get('audit?limit=200'))).not.toContain('customer')
})

test('without a worker to ask, the history tells that the arguments of a schedule are sensitive', async () => {
  await post('schedules', {
    name: 'reset',
    when: { every: '1h' },
    target: { task: 'reset', args: ['hunter2'] },
  })
  const token = await tokenOf(api.store, 'editor', {
    kind: 'session',
    role: 'admin',
    scopes: ['read', 'run'],
  })
  expect((await get('schedules/reset', { token })).target.args).toEqual(['hunter2'])
  await record(failure('reset', 'reset', { args: '(...)' }))
  expect((await get('schedules/reset', { token })).target.args).toEqual(['***'])
})
