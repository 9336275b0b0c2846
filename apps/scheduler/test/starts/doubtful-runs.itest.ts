/** The verdicts of scheduled runs reach the run, the attention list and notifications exactly once. */
import { artifactLayout, fileUrlOf } from '@celeriac/artifacts'
import { AppError } from '@celeriac/core'
import { silentLogger, systemClock } from '@celeriac/runtime'
import { RunJudge } from '@celeriac/workflows'
import { randomUUID } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { callerOf, documentOf, Installation, patience } from './installation.ts'

const root = mkdtempSync(join(tmpdir(), 'celeriac-doubts-'))
const artifacts = artifactLayout(fileUrlOf(root))
const site = new Installation({}, { artifacts })
/** Each run of a schedule is judged as if it came a week after the last. */
const weeks = new Map()
let listQueue
let isPaused = false

beforeAll(async () => {
  await site.startOnPostgres()
  const listUnjudgedRuns = site.attentionStore.listUnjudgedRuns.bind(site.attentionStore)
  listQueue = async (limit) =>
    (await listUnjudgedRuns(limit)).map((run) => {
      if (!weeks.has(run.runId)) weeks.set(run.runId, weeks.size)
      return { ...run, createdAt: weeks.get(run.runId) * 7 * 86_400_000 }
    })
  site.attentionStore.listUnjudgedRuns = async (limit) => (isPaused ? [] : listQueue(limit))
})
afterAll(async () => {
  await site.stop()
  rmSync(root, { recursive: true })
})

function giveTable(operator, { rows = 1_000, nulls = 0, ...more } = {}) {
  const folder = join(root, randomUUID())
  mkdirSync(folder)
  writeFileSync(join(folder, 'sidecar.json'), JSON.stringify({ columns: [{ name: 'city', nulls }] }))
  const outputs = { 0: { type: 'Table', uri: fileUrlOf(folder), rows } }
  site.scripts.set(operator, () => ({
    status: 'succeeded',
    result: { outputs, metrics: {}, compat: [], ...more },
  }))
}

const notify = { on_doubt: 'on-call' }
const unmatched = { code: 'join_matched_nothing', message: 'no row has a match' }
const fire = async (name) =>
  site.waitFor((await site.call('POST', `schedules/${name}/trigger`)).run_id, 'succeeded')
const codesOf = (run) => run.operators.flatMap(({ warnings = [] }) => warnings.map(({ code }) => code))
const listed = async (name) =>
  (await site.call('GET', 'attention')).items.filter(({ subject }) => subject === name)
const notified = async (runId) => (await site.store.listNotifications({ runId, limit: 10 })).items

async function publishReader(name, id, settings = {}) {
  await site.call('POST', `datasets?id=${id}&name=${name}`, 'a\n1\n', 'text/csv')
  await site.call(
    'POST',
    'dags',
    callerOf(name, { algo_name: 'read_file', params: { data_id: id }, ...settings }, { notify }),
  )
  giveTable('call')
}

test("an operator's verdict is listed and notified for a scheduled run, until a rerun clears it", async () => {
  await site.call('POST', 'dags', documentOf('joined', { notify }))
  giveTable('joined', { warnings: [unmatched] })
  await site.waitFor((await site.call('POST', 'dags/joined/runs', {})).id, 'succeeded')
  const { id } = await fire('joined')
  expect(await listed('joined')).toMatchObject([
    { kind: 'doubtful_runs', count: 1, run_id: id, operator_id: 'joined', ...unmatched },
  ])
  expect(await notified(id)).toMatchObject([
    { event: 'doubt', run: { operators: [{ id: 'joined', ...unmatched }] } },
  ])
  expect((await site.call('GET', 'notifications')).items).toMatchObject([{ event: 'doubt' }])
  expect((await site.call('GET', 'schedules/joined/firings')).items).toMatchObject([
    { run_state: 'succeeded', is_doubtful: true },
  ])
  giveTable('joined')
  await site.call('POST', `runs/${id}/rerun`, { from: 'joined' })
  await expect.poll(() => site.attempts(id, 'joined').length, patience).toBe(2)
  await site.waitFor(id, 'succeeded')
  expect(await listed('joined')).toEqual([])
})

test("a child run's verdict is listed for its parent, until a replacement clears it", async () => {
  await site.call('POST', 'dags', documentOf('child'))
  await site.call('POST', 'dags', callerOf('parent', { run: { dag: 'child' } }))
  giveTable('child', { warnings: [unmatched] })
  const { id } = await fire('parent')
  expect(await listed('parent')).toMatchObject([{ operator_id: 'call', ...unmatched }])
  giveTable('child')
  await site.waitFor((await site.call('POST', 'dags/parent/runs', { replaces: id })).id, 'succeeded')
  expect(await listed('parent')).toEqual([])
})

test('a run that differs from the last seven days is flagged, until that is acknowledged', async () => {
  await site.call('POST', 'dags', documentOf('sales'))
  giveTable('sales', { metrics: { matched_share: 0.9 } })
  for (let day = 0; day < 7; day++) expect(codesOf(await fire('sales'))).toEqual([])
  giveTable('sales', { rows: 300, nulls: 300, metrics: { matched_share: 0.2 } })
  const original = await fire('sales')
  expect(codesOf(original)).toEqual(['fewer_matches', 'fewer_rows', 'column_emptied'])
  // The next due time has passed by the time of the replacement, as it has for a run that catches up.
  const findRunOutline = site.store.findRunOutline.bind(site.store)
  const spy = vi.spyOn(site.store, 'findRunOutline').mockImplementation(async (id) => {
    const run = await findRunOutline(id)
    return id === original.id
      ? run
      : { ...run, head: { ...run.head, createdAt: Date.now() + 400 * 86_400_000 } }
  })
  const { id } = await site.call('POST', 'dags/sales/runs', { replaces: original.id })
  expect(codesOf(await site.waitFor(id, 'succeeded'))).toEqual(codesOf(original))
  spy.mockRestore()
  expect(codesOf(await fire('sales'))).toEqual(codesOf(original))
  const [item] = await listed('sales')
  await site.call('PUT', `attention/${item.id}/acknowledgement`, {})
  expect(codesOf(await fire('sales'))).toEqual([])
})

test('a data set without a new file is named, and lists its files', async () => {
  await publishReader('orders', 1)
  expect(codesOf(await fire('orders'))).toEqual([])
  expect(codesOf(await fire('orders'))).toEqual(['input_unchanged'])
  const { server, token } = site.access
  const headers = {
    authorization: `Bearer ${token}`,
    'content-type': 'text/csv',
    'x-celeriac-file': 'week%202.csv',
  }
  await fetch(`${server}/api/v1/datasets?id=orders&replace=true`, {
    method: 'POST',
    headers,
    body: 'a\n1\n2\n',
  })
  expect(codesOf(await fire('orders'))).toEqual([])
  expect((await site.call('GET', 'datasets/1')).files).toMatchObject([
    { name: 'week 2.csv', rows: 2 },
    { name: 'orders', rows: 1 },
  ])
})

test('silence covers the verdicts of workers and of comparisons, but no other warning', async () => {
  await publishReader('quiet', 2, { silence: ['input_unchanged', unmatched.code] })
  giveTable('call', { warnings: [unmatched, { code: 'empty_file', message: '' }] })
  await fire('quiet')
  expect(codesOf(await fire('quiet'))).toEqual(['empty_file'])
  expect(await listed('quiet')).toEqual([])
})

test('a sensitive operator is not compared, and the text of its own verdict stays hidden', async () => {
  await publishReader('secret', 3, { sensitive: true })
  giveTable('call', { warnings: [unmatched] })
  await fire('secret')
  const run = await fire('secret')
  expect(codesOf(run)).toEqual([unmatched.code])
  expect(JSON.stringify([await listed('secret'), await notified(run.id)])).not.toContain(unmatched.message)
})

test('each run is judged once and in order, although schedulers race and fail around their commits', async () => {
  isPaused = true
  onTestFinished(() => void (isPaused = false))
  await publishReader('raced', 4)
  const runs = [await fire('raced'), await fire('raced'), await fire('raced')]
  let commits = 0
  const recordJudgement = async (...args) => {
    const turn = commits++
    const isRecorded = turn > 0 && (await site.attentionStore.recordJudgement(...args))
    if (turn < 2) throw new AppError('STORE_UNAVAILABLE', 'the connection was lost')
    return isRecorded
  }
  const attentionStore = { ...site.attentionStore, listUnjudgedRuns: listQueue, recordJudgement }
  const deps = { store: site.store, attentionStore, artifacts, clock: systemClock, logger: silentLogger() }
  for (const _ of runs) await Promise.allSettled([1, 2, 3].map(() => new RunJudge(deps).runOnce()))
  const outcomes = runs.map(async ({ id }) => [
    (await site.call('GET', `runs/${id}`)).operators[0].warnings?.map(({ message }) => message),
    (await notified(id)).length,
  ])
  expect(await Promise.all(outcomes)).toEqual([
    [undefined, 0],
    [[expect.stringContaining('the previous run.')], 1],
    [[expect.stringContaining('the previous 2 runs.')], 1],
  ])
})
