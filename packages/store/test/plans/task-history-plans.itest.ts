/** How PostgreSQL carries out the operations on the task history, on a table that has grown. */
import { createTestDatabase } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test } from 'vitest'
import * as exported from '../../src/operations/task-history/index.ts'
import { record } from '../task-history/call-reports.ts'
import { ExplainedDatabase } from './explained-database.ts'

let database, explained, indexPages
const operations = { ...exported }
const now = Date.now()

beforeAll(async () => {
  database = await createTestDatabase()
  // Each name and worker is common, but `task0` never runs on `worker1`. Half of the calls failed.
  await database.sql(`
    insert into task_calls (task_id, changed_at, state, has_ended, name, queue, worker, error_text, root_id, parent_id, tags, reports)
    select 't' || n, now() - n * interval '1 s', case when n % 4 < 2 then 'failed' else 'succeeded' end, true,
      'task' || n % 2, 'celery', 'worker' || n % 2, 'error: boom', 't' || n / 10, 't' || n - 1, array['c' || n % 1000, 'all'],
      '[{"source":"record","state":"failed","at":1,"args":"' || repeat('x', 900) || '"}]'
    from generate_series(1, 20000) n`)
  await database.sql(`
    insert into unrecorded_task_calls
    select now() - n * interval '1 hour', now() - n * interval '1 hour', 1, 'task0', 'celery', 'worker0', '{1}'
    from generate_series(1, 10000) n`)
  await database.sql(`
    insert into call_changes select 'c' || n, 'o', '{}', false, now() - n * interval '1 s' from generate_series(1, 5000) n`)
  await database.sql('vacuum analyze call_changes, task_calls, unrecorded_task_calls')
  ;[{ relpages: indexPages }] = await database.sql(
    `select relpages from pg_class where relname = 'task_calls_search'`,
  )
  explained = await ExplainedDatabase.open(database.url)
})
afterAll(async () => {
  await explained?.close()
  await database?.drop()
})

const expiry = { succeededBefore: now - 1_000_000, othersBefore: null }

/** `index`: it may read the whole search index, which has a tenth of the table's pages. */
const cases = [
  ['listCalls', 250, { limit: 50 }],
  ['listCalls', 250, { limit: 50, until: now - 15_000_000, name: 'task1', states: ['failed', 'revoked'] }],
  ['listCalls', 'index', { limit: 50, name: 'task0', worker: 'worker1' }],
  ['listCalls', 'index', { limit: 50, name: 'unheard of' }],
  ['listCalls', 'index', { limit: 50, states: ['waiting', 'running'], isRetried: false }],
  ['listCalls', 'index', { limit: 50, errorText: 'nowhere' }],
  ['listCalls', 'index', { limit: 50, searchText: 'nowhere' }],
  ['hasUnrecordedCalls', 20, { since: now - 86_400_000, name: 'task1' }],
  ['hasUnrecordedCalls', 0, { states: ['failed'] }],
  ['listCalls', 100, { limit: 50, rootId: 't1900', name: 'task0' }],
  ['listCalls', 100, { limit: 50, parentId: 't19000' }],
  ['listCalls', 100, { limit: 50, groupId: 'g' }],
  ['listCalls', 150, { limit: 50, tag: 'c7', states: ['succeeded'] }],
  ['listCalls', 20, { limit: 50, tag: 'nobody' }],
  ['listCalls', 800, { limit: 50, tag: 'all' }],
  ['countCalls', 50, { tag: 'c7' }],
  ['countCalls', 'index', { states: ['failed'] }],
  ['measureCalls', 'index', { since: now - 86_400_000, intervalMs: 3_600_000 }],
  ['findCalls', 20, ['t1', 't2']],
  ['recordCalls', 100, [record('new', 'failed', 0), record('t5', 'failed', 0)]],
  ['recordCalls', 100, [record('retry', 'waiting', 0, { retryOf: 't8' })]],
  ['addUnrecordedCalls', 30, [{ batchId: 'b', at: now, name: 'n', queue: 'q', worker: 'w', count: 1 }]],
  ['resolveWaitingCalls', 50, { quietMs: 1, limit: 2_000 }],
  ['claimCallRetries', 60, { retries: [{ taskId: 't1', retryId: 'r' }], leaseMs: 1 }],
  ['settleCallRetries', 60, { sent: ['t1'], released: ['t2'] }],
  ['revokeCalls', 60, ['t1']],
  ['saveCallChange', 30, { id: 'c1', owner: 'o', report: {} }],
  ['listCallChanges', 30, 20],
  ['stopCallChange', 30, { id: 'c1', owner: 'o' }],
  ['listRevocations', 10, 50_000],
  ['findCallExpiry', 'index', { ...expiry, maxCalls: 15_000 }],
  ['countExpiredCalls', 'index', expiry],
  ['deleteExpiredCalls', 200, { ...expiry, from: now - 5_000_000, limit: 10 }],
  ['deleteUnrecordedCalls', 60, { before: now - 86_400_000, limit: 10 }],
]

test.each(cases)('%s reads no more pages than %s for %j', async (name, maxPages, argument) => {
  const statements = await explained.explain((db) => operations[name](db, argument))
  expect(statements.length).toBeGreaterThan(0)
  for (const { nodes, pages } of statements) {
    expect(nodes.filter((node) => node['Node Type'] === 'Seq Scan')).toEqual([])
    expect(pages).toBeLessThanOrEqual(maxPages === 'index' ? indexPages + 50 : maxPages)
  }
})

test('every operation on the history has a case', () => {
  expect(new Set(cases.map(([name]) => name))).toEqual(new Set(Object.keys(operations)))
})
