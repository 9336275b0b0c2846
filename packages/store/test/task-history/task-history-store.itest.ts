import { copyEmbeddedDatabase, createTestDatabase } from '@celeriac/testkit'
import { drizzle } from 'drizzle-orm/node-postgres'
import fc from 'fast-check'
import { randomBytes, randomUUID } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { PgDatabase } from '../../src/pg-database.ts'
import { PgliteDatabase } from '../../src/pglite-database.ts'
import { bindTaskHistoryStore } from '../../src/task-history-store.ts'
import { boom, event, record, t0 } from './call-reports.ts'

const drivers = {
  async PostgreSQL() {
    const server = await createTestDatabase()
    return { database: new PgDatabase({ url: server.url }, drizzle), remove: () => server.drop() }
  },
  async PGlite() {
    const folder = await mkdtemp(join(tmpdir(), 'task-history-'))
    await copyEmbeddedDatabase(join(folder, 'db'))
    return { database: new PgliteDatabase(join(folder, 'db')), remove: () => rm(folder, { recursive: true }) }
  },
}

describe.each(Object.entries(drivers))('the task history on %s', (_, open) => {
  let database, remove, history
  beforeAll(async () => {
    ;({ database, remove } = await open())
    await database.open()
    history = bindTaskHistoryStore(database)
  })
  beforeEach(() => database.script((run) => run('delete from task_calls; delete from unrecorded_task_calls')))
  afterAll(async () => {
    await database?.close()
    await remove?.()
  })

  const find = async (id) => (await history.findCalls([id]))[0]
  const ids = async (filter = {}) =>
    (await history.listCalls({ ...filter, limit: 1_000 })).items.map(({ taskId }) => taskId)

  test('the first recorded retry marks its original', async () => {
    await history.recordCalls([record('b', 'waiting', 1, { retryOf: 'a' }), record('a', 'failed', 0)])
    await history.recordCalls([record('c', 'waiting', 2, { retryOf: 'a' })])
    expect(await find('a')).toMatchObject({ retriedAs: 'b' })
  })

  test('the message of a running call is kept if the call is lost, and not if it succeeds', async () => {
    await history.recordCalls(['lost', 'done'].map((id) => record(id, 'running', 0, { message: '{}' })))
    await history.recordCalls([
      record('lost', 'failed', 9, { reason: 'worker_silent', inferredFrom: 'running' }),
      record('done', 'succeeded', 9),
    ])
    expect([(await find('lost')).message, (await find('done')).message]).toEqual(['{}', ''])
  })

  test('an inferred end can be revoked, and gives way to what a worker reports', async () => {
    const inferred = (taskId) =>
      event(taskId, 'failed', 900, { worker: undefined, reason: 'worker_silent', inferredFrom: 'running' })
    const all = ['revoked', 'late', 'redelivered', 'ended']
    await history.recordCalls([...all.map((id) => event(id, 'running', 0)), event('ended', 'succeeded', 5)])
    await history.recordCalls([...all, 'deleted'].map(inferred))
    expect(await find('late')).toMatchObject({ state: 'failed', reason: 'worker_silent', worker: 'py' })
    expect(await history.revokeCalls(['revoked'])).toEqual(['revoked'])
    await history.recordCalls([
      event('late', 'succeeded', 5),
      event('redelivered', 'running', 6, { worker: 'other' }),
    ])
    const calls = await Promise.all([...all, 'deleted'].map(find))
    expect(calls.map((call) => call?.state)).toEqual([
      'revoked',
      'succeeded',
      'running',
      'succeeded',
      undefined,
    ])
  })

  /** Records the reports in random orders and batches, with duplicates, and expects the same call each time. */
  async function expectInAnyOrder(reports, expected) {
    const orders = fc.shuffledSubarray([...reports, ...reports], { minLength: 2 * reports.length })
    const calls = []
    for (const [index, order] of [reports, ...fc.sample(orders, 6)].entries()) {
      const taskId = randomUUID()
      const size = 1 + (index % 3)
      for (let start = 0; start < order.length; start += size)
        await history.recordCalls(order.slice(start, start + size).map((report) => ({ ...report, taskId })))
      calls.push({ ...(await find(taskId)), taskId: null })
    }
    expect(calls[0]).toMatchObject(expected)
    for (const call of calls) expect(call).toEqual(calls[0])
    expect(await history.countCalls({ states: [calls[0].state], name: calls[0].name })).toBe(calls.length)
  }

  test('records give the same call in any order, even if the caller’s clock is ahead', () =>
    expectInAnyOrder(
      [
        record('', 'waiting', 900, { worker: undefined, sentAt: t0, args: '(1,)' }),
        record('', 'retrying', 20, { startedAt: t0 + 10, error: boom, message: '{"first":1}' }),
        record('', 'waiting', 20, { attempt: 1, worker: undefined, eta: t0 + 30 }),
        record('', 'running', 40, { attempt: 1, worker: 'w2', startedAt: t0 + 40 }),
        record('', 'failed', 70, {
          attempt: 1,
          worker: 'w2',
          args: '(2,)',
          error: boom,
          message: '{"second":2}',
        }),
      ],
      {
        state: 'failed',
        worker: 'w2',
        sentAt: t0,
        args: '(2,)',
        message: '{"second":2}',
        attempts: [
          { attempt: 0, state: 'retrying', worker: 'w1', error: boom },
          { attempt: 1, state: 'failed', eta: t0 + 30, runtimeMs: 30 },
        ],
      },
    ))

  test('events find their attempts, although a retry is reported after the next attempt has started', () =>
    expectInAnyOrder(
      [
        event('', 'waiting', 0, { attempt: 0, name: 'add', args: '(1,)' }),
        event('', 'running', 1, { startedAt: t0 + 1 }),
        event('', 'waiting', 5, { attempt: 1, name: 'add', args: '(1,)' }),
        event('', 'running', 6, { startedAt: t0 + 6 }),
        event('', 'retrying', 7, { error: boom }),
        event('', 'retrying', 9, { error: { ...boom, type: 'Second' } }),
        event('', 'waiting', -500, { attempt: 2, name: 'add', worker: 'behind' }),
        event('', 'succeeded', -400, { worker: 'behind', result: '3' }),
      ],
      {
        state: 'succeeded',
        source: 'event',
        result: '3',
        error: null,
        attempts: [
          { state: 'retrying', startedAt: t0 + 1, error: boom },
          { state: 'retrying', startedAt: t0 + 6, error: { type: 'Second' } },
          { state: 'succeeded', worker: 'behind' },
        ],
      },
    ))

  test('a record takes precedence over events, and the arguments that it hides are not stored', async () => {
    await expectInAnyOrder(
      [
        event('', 'waiting', 0, { attempt: 0, name: 'add', args: "('hunter2',)" }),
        event('', 'failed', 11, { error: { ...boom, type: 'FromEvent' } }),
        record('', 'failed', 10, { worker: 'py', error: boom, message: 'redacted' }),
      ],
      { source: 'record', args: null, message: 'redacted', attempts: [{ error: boom }] },
    )
    expect(JSON.stringify(await database.script((run) => run('select * from task_calls')))).not.toContain(
      'hunter2',
    )
  })

  test('events supply the arguments that a caller’s record lacks', () =>
    expectInAnyOrder(
      [
        record('', 'waiting', 0, { worker: undefined }),
        event('', 'waiting', 1, { attempt: 0, name: 'add', args: '(1,)' }),
        event('', 'failed', 2, { error: boom }),
      ],
      { source: 'event', state: 'failed', queue: 'celery', args: '(1,)' },
    ))

  test('a replacement decides the state, although it counts its retries from 0', () =>
    expectInAnyOrder(
      [record('', 'replaced', 5, { attempt: 3 }), record('', 'succeeded', 9, { nesting: 1, name: 'sum' })],
      { state: 'succeeded', name: 'sum', attempts: [{ attempt: 3 }, { attempt: 0 }] },
    ))

  test('concurrent writers of the same calls neither deadlock nor lose a report, and each report is new once', async () => {
    const taskIds = Array.from({ length: 100 }, (_, index) => `t${index}`)
    const write = (attempt, order) =>
      history.recordCalls(order.map((id) => record(id, 'retrying', attempt, { attempt })))
    const added = await Promise.all(
      [0, 1, 2].flatMap((attempt) => [write(attempt, taskIds), write(attempt, taskIds.toReversed())]),
    )
    expect(added.flat()).toHaveLength(300)
    expect((await history.findCalls(taskIds)).map(({ attempts }) => attempts.length)).toEqual(
      taskIds.map(() => 3),
    )
  })

  test('a task that retries for ever keeps its first and latest attempts', async () => {
    for (const start of [0, 150])
      await history.recordCalls(
        Array.from({ length: 150 }, (_, n) =>
          record('a', 'retrying', start + n, { attempt: start + n, error: boom }),
        ),
      )
    const { attempts } = await find('a')
    expect([attempts.length, attempts[0].attempt, attempts.at(-1).attempt]).toEqual([100, 0, 299])
    expect(attempts.filter(({ error }) => error.traceback !== null)).toHaveLength(10)
  })

  test('unstorable text, long names and wrong clocks spoil no batch', async () => {
    const long = () => randomBytes(3_000).toString('base64')
    const [id, name, odd] = [long(), long(), 'a\0b\ud800']
    const error = { type: long(), message: long(), traceback: odd }
    await history.recordCalls([
      record(id, 'failed', 0, { name, queue: long(), worker: long(), rootId: long(), error }),
      record(`${id}x`, 'failed', 0),
      record(odd, 'failed', 0, { name: odd, args: odd, message: odd, error: { ...boom, message: odd } }),
      record('future', 'succeeded', 1e300, { eta: 1e300, runtimeMs: Infinity, startedAt: NaN }),
      record('past', 'waiting', -1e300, { expiresAt: 1e300 }),
      record('', 'failed', 0),
    ])
    expect(await history.countCalls({})).toBe(5)
    expect(await find(id)).toMatchObject({ name })
    expect(await find(odd)).toMatchObject({ args: odd })
    for (const filter of [{ name }, { name: odd }, { errorText: odd }])
      expect(await ids(filter)).toHaveLength(1)
    expect((await ids({ since: t0 + 1, until: Date.now() + 60_000 })).toSorted()).toEqual(['future', 'past'])
    expect(await history.measureCalls({ since: 0, until: 1e18, intervalMs: 1e15 })).toHaveLength(3)
  })

  test('each filter selects its calls, latest first, and pages neither repeat nor skip', async () => {
    await history.recordCalls([
      record('root', 'succeeded', 1, { rootId: 'root', groupId: 'g' }),
      record('b', 'failed', 2, { rootId: 'root', parentId: 'root', error: boom, queue: 'mail' }),
      record('c', 'failed', 2, {
        rootId: 'root',
        parentId: 'b',
        error: { ...boom, type: 'Größe', message: '' },
      }),
      record('d', 'running', 3, { name: 'mul', worker: 'w2' }),
    ])
    for (const [filter, expected] of [
      [{}, 'd c b root'],
      [{ name: 'mul' }, 'd'],
      [{ states: ['running', 'succeeded'] }, 'd root'],
      [{ states: [] }, ''],
      [{ queue: 'mail' }, 'b'],
      [{ worker: 'w1', states: ['failed'] }, 'c b'],
      [{ since: t0 + 2, until: t0 + 3 }, 'c b'],
      [{ rootId: 'root' }, 'c b root'],
      [{ parentId: 'b' }, 'c'],
      [{ groupId: 'g' }, 'c b root'],
      [{ groupId: 'other' }, ''],
      [{ errorType: 'TypeError' }, 'b'],
      [{ errorText: 'READ 100%' }, 'b'],
      [{ errorText: 'GRÖ' }, 'c'],
      [{ errorText: 'c_nnot' }, ''],
      [{ searchText: 'UL' }, 'd'],
      [{ searchText: 'roo' }, 'root'],
      [{ searchText: 'oot' }, ''],
      [{ searchText: 'GRÖ' }, 'c'],
    ])
      expect((await ids(filter)).join(' '), JSON.stringify(filter)).toBe(expected)
    const first = await history.listCalls({ limit: 2 })
    const second = await history.listCalls({ limit: 2, cursor: first.cursor })
    expect([second.items.map(({ taskId }) => taskId), second.cursor]).toEqual([['b', 'root'], null])
    await expect(history.listCalls({ limit: 2, cursor: 'x' })).rejects.toMatchObject({
      code: 'VALIDATION_BODY_INVALID',
    })
  })

  test('statistics give latency per task and interval, and count unrecorded successes once', async () => {
    await history.recordCalls([
      ...Array.from({ length: 100 }, (_, n) =>
        record(`s${n}`, 'succeeded', n, { runtimeMs: n + 1, sentAt: t0 - 8, startedAt: t0 }),
      ),
      record('f', 'failed', 60_000),
      record('m', 'waiting', 0, { name: 'mul' }),
    ])
    const counts = ['b1', 'b2', 'b1'].map((batchId) => ({
      batchId,
      at: t0 + 5,
      name: 'add',
      queue: 'celery',
      worker: 'w1',
      count: 500,
    }))
    await history.addUnrecordedCalls(counts)
    await history.addUnrecordedCalls(counts)
    const query = { since: t0, intervalMs: 60_000 }
    const [add, ...others] = await history.measureCalls(query)
    expect(add).toMatchObject({
      name: 'add',
      from: t0,
      counts: { succeeded: 1_100 },
      runtimeMs: { max: 100 },
      meanWaitMs: 8,
    })
    expect(add.runtimeMs.p50 / 50).toBeCloseTo(1, 1)
    expect(Math.abs(add.runtimeMs.p95 / 95 - 1)).toBeLessThan(0.05)
    expect(others).toEqual([
      { name: 'add', from: t0 + 60_000, counts: { failed: 1 }, runtimeMs: null, meanWaitMs: null },
      { name: 'mul', from: t0, counts: { waiting: 1 }, runtimeMs: null, meanWaitMs: null },
    ])
    expect(await history.measureCalls({ ...query, worker: 'w2' })).toEqual([])
    for (const filter of [{}, { searchText: 'AD', since: t0 }])
      expect(await history.hasUnrecordedCalls(filter)).toBe(true)
    for (const filter of [{ name: 'mul' }, { states: ['failed'] }, { since: t0 + 60_000 }])
      expect(await history.hasUnrecordedCalls(filter)).toBe(false)
    expect(await history.deleteUnrecordedCalls({ before: t0, limit: 10 })).toBe(0)
    expect(await history.deleteUnrecordedCalls({ before: t0 + 60_000, limit: 10 })).toBe(1)
  })

  test('a call does not look waiting for ever when its success was sampled out, or its message expired', async () => {
    const sent = (id, fields = {}) => record(id, 'waiting', 0, { worker: undefined, ...fields })
    await history.recordCalls([
      sent('sampled'),
      sent('no-queue', { queue: undefined }),
      sent('other-queue', { queue: 'mail' }),
      sent('other-task', { name: 'mul' }),
      sent('not-due', { eta: t0 + 60_000 }),
      sent('retry', { retryOf: 'x' }),
      sent('expired', { name: 'mul', expiresAt: t0 + 1 }),
    ])
    await history.addUnrecordedCalls([
      { batchId: 'b', at: t0 + 5, name: 'add', queue: 'celery', worker: 'w1', count: 2 },
    ])
    while ((await history.resolveWaitingCalls({ quietMs: 30_000, limit: 1 })) > 0);
    expect(await ids({ states: ['waiting'] })).toEqual(['retry', 'other-task', 'other-queue', 'not-due'])
    expect(await history.findCalls(['sampled', 'no-queue', 'expired'])).toMatchObject([
      { state: 'revoked', reason: 'expired' },
    ])
    await history.recordCalls([record('expired', 'running', 1)])
    expect(await find('expired')).toMatchObject({ state: 'running', reason: null })
  })

  test('of concurrent retries one wins, and a retry that was not confirmed is repeated under its id', async () => {
    await history.recordCalls([record('a', 'failed', 0)])
    const claim = async (retryId, leaseMs = 60_000) =>
      history.claimCallRetries({ retries: ['a', 'unknown'].map((taskId) => ({ taskId, retryId })), leaseMs })
    const claims = (await Promise.all([claim('r1'), claim('r2'), claim('r3')])).flat()
    expect([claims.length, claims.filter(({ outcome }) => outcome === 'claimed').length]).toEqual([3, 1])
    const again = [{ taskId: 'a', retryId: claims[0].retryId, outcome: 'claimed' }]
    await history.settleCallRetries({ sent: [], released: ['a'] })
    expect(await claim('r4', -1_000)).toEqual(again)
    expect(await claim('r5', -1_000)).toEqual(again)
    expect([(await find('a')).retriedAs, await ids({ isRetried: false })]).toEqual([null, ['a']])
    await history.settleCallRetries({ sent: ['a'], released: [] })
    await history.recordCalls([record('a', 'running', -1)])
    expect(await claim('r6')).toMatchObject([{ outcome: 'taken' }])
    expect([(await find('a')).retriedAs, await ids({ isRetried: false })]).toEqual([claims[0].retryId, []])
  })

  test('a revoked call shows so until a worker reports otherwise', async () => {
    const states = ['waiting', 'retrying', 'running', 'failed']
    await history.recordCalls(states.map((state) => record(state, state, 0)))
    expect((await history.revokeCalls([...states, 'unknown'])).toSorted()).toEqual([
      'retrying',
      'running',
      'waiting',
    ])
    await history.recordCalls([
      record('retrying', 'waiting', 1, { attempt: 1 }),
      record('waiting', 'succeeded', 1),
    ])
    expect(await ids({ states: ['revoked'] })).toEqual(['retrying'])
    expect(await find('waiting')).toMatchObject({ state: 'succeeded', revokedAt: expect.any(Number) })
    expect((await history.listRevocations(10)).toSorted()).toEqual(['retrying', 'running'])
  })

  test('the revocation of an operator outlasts its termination, because the engine may send it again', async () => {
    const calls = {
      operator: { rootId: 'run' },
      alone: { rootId: 'alone' },
      step: { rootId: 'run', parentId: 'p' },
    }
    await history.recordCalls(Object.entries(calls).map(([id, fields]) => record(id, 'running', 0, fields)))
    await history.revokeCalls(Object.keys(calls))
    await history.recordCalls(Object.keys(calls).map((id) => record(id, 'revoked', 1)))
    expect(await history.listRevocations(10)).toEqual(['operator'])
  })

  test.each([
    [{ succeededBefore: t0 + 7, othersBefore: t0 + 2 }, '9 8 7 6 4 2'],
    [{ maxCalls: 7 }, '9 8 7 6 4 2 0'],
    [{ maxCalls: 3 }, '8 6 4'],
    [{ maxCalls: 4, othersBefore: t0 + 5 }, '9 8 7 6'],
    [{ maxCalls: 10 }, '9 8 7 6 5 4 3 2 1 0'],
  ])('failures outlive successes under the limits %o', async (limits, kept) => {
    await history.recordCalls(
      Array.from({ length: 10 }, (_, n) => record(`${n}`, n % 2 ? 'succeeded' : 'failed', n)),
    )
    const expiry = await history.findCallExpiry({
      succeededBefore: null,
      othersBefore: null,
      maxCalls: null,
      ...limits,
    })
    expect(await history.countExpiredCalls(expiry)).toBe(10 - kept.split(' ').length)
    for (let from = 0; from !== null;)
      from = (await history.deleteExpiredCalls({ ...expiry, from, limit: 2 })).next
    expect((await ids()).join(' ')).toBe(kept)
  })
})
