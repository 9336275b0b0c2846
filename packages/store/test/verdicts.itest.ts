/** Judges race on separate connections of PostgreSQL, which the embedded database cannot show. */
import { createPgStores } from '@celeriac/store'
import { createTestDatabase, fillHistory, largeHistory } from '@celeriac/testkit'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'

let database, stores, verdicts, runs

beforeAll(async () => {
  database = await createTestDatabase()
  const size = {
    finishedRuns: 6,
    runningRuns: 0,
    queuedRuns: 0,
    tasksPerRun: 1,
    dags: 1,
    datasets: 1,
    modelVersions: 0,
  }
  await fillHistory(database.sql, { ...largeHistory, ...size })
  await database.sql(`update dag_versions set notify = '{"doubt": ["on-call"]}'`)
  stores = createPgStores({ url: database.url })
  verdicts = stores.attentionStore
  await stores.store.start()
})
afterAll(async () => {
  await stores?.store.stop()
  await database?.drop()
})
beforeEach(async () => {
  await database.sql(`
    delete from output_histories;
    delete from notifications;
    update operator_tasks set result = result - 'warnings';
    update runs set submitted_by = 'schedule:daily'`)
  await rerunAll()
  runs = await verdicts.listUnjudgedRuns(10)
})

const rerunAll = () =>
  database.sql(`
    update runs set state = 'running', finished_at = null, version = version + 1;
    update runs set state = 'succeeded', finished_at = now(), version = version + 1`)

const added = [{ ordinal: 0, operatorId: 'read', attempt: 1, code: 'fewer_rows', message: 'few' }]
const judge = (run, historyVersion, history = { at: run.createdAt, tables: [] }) =>
  verdicts.recordJudgement(run, { key: run.runId, historyVersion, history, added, reported: added })

async function expectJudged(count) {
  const [found] = await database.sql(`select
    (select count(*)::int from doubtful_runs) as listed,
    (select count(*)::int from notifications) as notified,
    (select count(*)::int from operator_tasks, jsonb_array_elements(result -> 'warnings')) as warned`)
  expect(found).toEqual({ listed: count, notified: count, warned: count })
  expect(await verdicts.listUnjudgedRuns(10)).toHaveLength(6 - count)
}

test('the queue starts with the oldest run', async () => {
  expect(runs).toEqual(runs.toSorted((a, b) => a.createdAt - b.createdAt))
  expect(await verdicts.listUnjudgedRuns(1)).toMatchObject([{ runId: runs[0].runId, schedule: 'daily' }])
})

test('one of the judges of a run wins, even without a history to compete for', async () => {
  for (const run of runs) {
    const answers = await Promise.all([1, 2, 3, 4].map(() => judge(run, 0, null)))
    expect(answers.filter(Boolean)).toHaveLength(1)
    expect(await judge(run, 0, null)).toBe(false)
  }
  await expectJudged(6)
  expect(await verdicts.findOutputHistory(runs[0])).toEqual({ version: 0, history: null })
})

test('of the runs that were compared with one version of the history, one is recorded', async () => {
  for (const version of [0, 1, 2]) {
    const winner = runs[(await Promise.all(runs.map((run) => judge(run, version)))).indexOf(true)]
    await expectJudged(version + 1)
    expect(await verdicts.findOutputHistory(winner)).toMatchObject({
      version: version + 1,
      history: { at: winner.createdAt },
    })
  }
})

test('a judgement is refused during a rerun and after it', async () => {
  await database.sql('begin')
  await rerunAll()
  expect(await judge(runs[0], 0)).toBe(false)
  await database.sql('commit')
  expect(await judge(runs[0], 0)).toBe(false)
  await expectJudged(0)
})
