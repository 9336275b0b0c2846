/** The failures of the attention list are read from indexes, and only as many as asked for. */
import { createTestDatabase, fillHistory, largeHistory } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test } from 'vitest'
import * as exported from '../../src/operations/failure-groups.ts'
import { findOutputHistory, listUnjudgedRuns, recordJudgement } from '../../src/operations/verdicts.ts'
import { ExplainedDatabase } from './explained-database.ts'

let database, explained
const operations = { ...exported }

beforeAll(async () => {
  database = await createTestDatabase()
  const size = { finishedRuns: 10_000, tasksPerRun: 1, dags: 20, datasets: 1, modelVersions: 10 }
  await fillHistory((text, params) => database.sql(text, params), { ...largeHistory, ...size })
  await database.sql(`
    update runs set context = jsonb_build_object('due_at', created_at, 'interval_start', created_at, 'parameters', id);
    insert into task_calls (task_id, changed_at, state, has_ended, name, reports)
    select 't' || n, now() - n * interval '1 s', case when n % 50 = 0 then 'failed' else 'succeeded' end, true, 'task', '[]'
    from generate_series(1, 10000) n;
    insert into notifications (id, run_id, event, target, run, state, attempts, error, created_at)
    select md5('n' || n)::uuid, md5('r' || n)::uuid, 'failure', 'hook', '{}',
      case when n % 50 = 0 then 'failed' else 'delivered' end, 1, 'refused', now() - n * interval '1 s'
    from generate_series(1, 10000) n;
    update operator_tasks set result = result || '{"warnings": [{"code": "items_failed", "message": "1 of 2"}]}'
    where state = 'succeeded';
    insert into item_failures select id, 0, finished_at from runs where state = 'succeeded';
    insert into doubtful_runs select id, id, finished_at, 'read', 'fewer_rows', '' from runs where state = 'succeeded';
    delete from doubtful_runs where run_id = md5('run1')::uuid;
    insert into unjudged_runs select id, created_at from runs where state = 'succeeded';
    insert into output_histories select id, 's' || n, 1, '{}' from dags, generate_series(1, 200) n;
    analyze`)
  explained = await ExplainedDatabase.open(database.url)
})
afterAll(async () => {
  await explained?.close()
  await database?.drop()
})

test.each([
  // It reads twice as many pages if another transaction keeps PostgreSQL from pruning the rows updated above.
  ['groupFailedRuns', 'runs_failed', 1_200],
  ['groupFailedItems', 'item_failures_finished', 1_200],
  ['groupDoubtfulRuns', 'doubtful_runs_finished', 300],
  ['groupFailedCalls', 'task_calls_failed', 40],
  ['groupUndeliveredNotifications', 'notifications_list_by_state', 40],
])('%s reads the latest failures from %s, and reports the cut', async (name, index, maxPages) => {
  let answer
  const statements = await explained.explain(async (db) => {
    answer = await operations[name](db, { since: 0, limit: 20 })
  })
  expect(answer.isCut).toBe(true)
  expect(answer.groups.reduce((sum, { count }) => sum + count, 0)).toBe(20)
  const { nodes, pages } = statements.at(-1)
  expect(nodes.map((node) => node['Index Name'])).toContain(index)
  expect(pages).toBeLessThan(maxPages)
})

test('judging a run reads neither the whole queue nor other histories', async () => {
  const added = [{ ordinal: 0, operatorId: 'read', attempt: 1, code: 'fewer_rows', message: 'few' }]
  const statements = await explained.explain(async (db) => {
    const [run] = await listUnjudgedRuns(db, 5)
    const { version } = await findOutputHistory(db, run)
    const judgement = {
      key: 'k',
      historyVersion: version,
      history: { at: 0, tables: [] },
      added,
      reported: added,
    }
    expect(await recordJudgement(db, run, judgement)).toBe(true)
  })
  for (const { text, nodes, pages } of statements) {
    expect(nodes.map((node) => node['Node Type']).join(), text).not.toMatch(/Seq Scan|Sort/)
    expect(pages, text).toBeLessThan(150)
  }
})
