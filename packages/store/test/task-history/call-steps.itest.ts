import { createTestDatabase } from '@celeriac/testkit'
import { drizzle } from 'drizzle-orm/node-postgres'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { PgDatabase } from '../../src/pg-database.ts'
import { bindTaskHistoryStore } from '../../src/task-history-store.ts'
import { boom, record, t0 } from './call-reports.ts'

let server, database, history
beforeAll(async () => {
  server = await createTestDatabase()
  database = new PgDatabase({ url: server.url }, drizzle)
  await database.open()
  history = bindTaskHistoryStore(database)
})
beforeEach(() => server.sql('delete from task_calls'))
afterAll(async () => {
  await database?.close()
  await server?.drop()
})

const find = async (id) => (await history.findCalls([id]))[0]
const ids = async () => (await history.listCalls({ limit: 9 })).items.map(({ taskId }) => taskId)
const steps = (at, state, dueAt = null) => ({ at, count: 1, items: [{ name: 'form', state, dueAt }] })

test("a call keeps its latest steps by the journal's clock, and its waits displace no attempt", async () => {
  const waits = (attempt, from) =>
    Array.from({ length: 100 }, (_wait, n) =>
      record('a', 'waiting', from + n, { attempt, steps: steps(from + n, 'waiting') }),
    )
  await history.recordCalls([...waits(0, 0), record('a', 'retrying', 150, { error: boom }), ...waits(1, 200)])
  await history.recordCalls([record('a', 'succeeded', 160, { attempt: 1, steps: steps(299, 'abandoned') })])
  await history.recordCalls(waits(1, 200))
  expect(await find('a')).toMatchObject({
    steps: steps(299, 'abandoned'),
    attempts: [{ error: boom }, { state: 'succeeded' }],
  })
})

test('neither sampling nor retention deletes a durable or revoked call while it waits', async () => {
  const waiting = { steps: steps(1, 'waiting') }
  await history.recordCalls([
    record('waits', 'waiting', 2, waiting),
    record('retries', 'waiting', 1, { ...waiting, attempt: 1 }),
    record('revoked', 'waiting', 0, waiting),
    record('lost', 'waiting', 0, { steps: steps(1, 'waiting', t0 - 8 * 86_400_000) }),
    record('failed', 'failed', 0),
  ])
  await history.revokeCalls(['revoked'])
  const sampled = { batchId: 'b', at: t0 + 9, name: 'add', queue: 'celery', worker: 'w1', count: 1 }
  await history.addUnrecordedCalls([sampled])
  expect(await history.resolveWaitingCalls({ quietMs: 0, limit: 9 })).toBe(0)
  const limits = { succeededBefore: null, othersBefore: null }
  expect(await history.findCallExpiry({ ...limits, maxCalls: 3 })).toEqual(limits)
  await history.deleteExpiredCalls({ ...limits, othersBefore: Date.now() + 60_000, from: 0, limit: 9 })
  expect(await ids()).toEqual(['revoked', 'waits', 'retries'])
  await history.recordCalls([record('revoked', 'revoked', 3)])
  await history.deleteExpiredCalls({ ...limits, othersBefore: Date.now() + 60_000, from: 0, limit: 9 })
  expect(await ids()).toEqual(['waits', 'retries'])
})

test('calls are found by any text as a tag, unless their worker has hidden the arguments', async () => {
  const odd = `'"{%_\\,} NULL 😀`.repeat(8)
  await history.recordCalls([
    record('a', 'waiting', 0, { worker: undefined, args: '(1,)', tags: [odd, 'NULL'] }),
    record('b', 'waiting', 0, { worker: undefined, args: '(1,)', tags: [odd] }),
    record('c', 'failed', 0),
  ])
  await history.recordCalls([
    record('a', 'failed', 5, { args: '(1,)' }),
    record('b', 'failed', 5, { args: '(...)' }),
  ])
  for (const tag of [odd, 'NULL'])
    expect((await history.listCalls({ tag, limit: 9 })).items).toMatchObject([
      { taskId: 'a', tags: [odd, 'NULL'] },
    ])
  expect([await history.countCalls({ tag: '%' }), (await find('b')).tags]).toEqual([0, undefined])
})
