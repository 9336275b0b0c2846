import { AppError, type Store } from '@celeriac/core'
import { readdir, rename } from 'node:fs/promises'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { chainDocument, startApi, type Harness } from '../api/api-harness.ts'
import { keepAll } from './keep-all.ts'
import { dayMs, policy, RetentionHarness } from './retention-harness.ts'

let harness: RetentionHarness
let api: Harness
let store: Store
beforeEach(async () => {
  harness = await RetentionHarness.open()
  store = { ...harness.store }
  api = await startApi({ store, artifacts: harness.artifacts })
})
afterEach(async () => {
  await api.close()
  await harness.close()
})

const post = (path: string, type: string, body: string) => api.call('POST', `/api/v1/${path}`, { type, body })
const send = (path: string, document: string) => post(path, 'application/yaml', document)
const upload = (cell: number) => post('datasets?id=1&replace=true', 'text/csv', `a\n${cell}\n`)
const importModel = (query = '') => post(`models/own/versions${query}`, 'application/octet-stream', 'a model')
const edition = (number: number): string => chainDocument([`op${number}`], 'edited')
const nameless = (number: number): string => edition(number).replace(/^name:.*\n/m, '')
const pass = () => harness.retention({ policy: { ...policy, datasetFilesMs: dayMs } }).passOnce({ restMs: 0 })
const column = async (query: string) => (await harness.database.sql(query)).flatMap(Object.values)

async function letYearsPass(): Promise<void> {
  const times = {
    schema_migrations: 'applied_at',
    dags: 'latest_at',
    dag_versions: 'created_at',
    notifications: 'created_at',
    loose_files: 'noted_at',
  }
  for (const [table, at] of Object.entries(times))
    await harness.database.sql(`update ${table} set ${at} = ${at} - interval '2 years'`)
}

/** Counts the files and the rows of every table but the audit log, whose entries cannot be made older. */
async function census(): Promise<Record<string, unknown>> {
  const counts: Record<string, unknown> = { files: (await readdir(harness.root, { recursive: true })).length }
  for (const table of await column(`select tablename from pg_tables where schemaname = current_schema()`))
    if (table !== 'audit_log') [counts[table]] = await column(`select count(*)::int from ${table}`)
  return counts
}

/** A scheduler that cannot tell whether its row was written leaves the same behind as one that dies there. */
async function loseUploads(cell: number): Promise<void> {
  const lost = () => Promise.reject(new AppError('STORE_UNAVAILABLE', 'the database does not answer'))
  Object.assign(store, { createRun: lost, createDataset: lost })
  expect([(await importModel()).status, (await upload(cell)).status]).toEqual([503, 503])
  Object.assign(store, harness.store)
}

test('a second round of edits, runs, uploads and crashes leaves as many rows and files as the first', async () => {
  await store.setNotificationDefaults({ failure: [], success: ['team'], deadline: [], deadlineMs: 3_600_000 })
  const work = async (number: number): Promise<void> => {
    await upload(number)
    await loseUploads(-number)
    await harness.finish((await importModel()).body.run_id, 200)
    for (const document of [edition(number), nameless(number)])
      await harness.finish((await send('runs', document)).body.id, 200)
    for (const each of (await store.listNotifications({ limit: 10 })).items)
      await store.settleNotification(each, { state: 'delivered' })
    await letYearsPass()
  }
  // A data set lists its last 20 files, so the rounds start with a full list.
  for (let cell = 100; cell < 120; cell++) await upload(cell)
  await work(1)
  await pass()
  const before = await census()
  await work(2)
  const grown = await census()
  await harness.retention({ policy: keepAll }).passOnce({ restMs: 0 })
  expect(await census()).toEqual(grown)
  expect(await pass()).toMatchObject({ runs: 3, dagVersions: 2, notifications: 3, filesFailed: 0 })
  expect(await census()).toEqual(before)
})

test('a version stays while it is current, the highest, lately replaced, or named by a run or a schedule', async () => {
  for (const number of [1, 2, 3, 4, 5]) await send(number === 2 ? 'runs' : 'dags', edition(number))
  const schedule = { name: 'pinned', when: { every: '1h' }, target: { dag: 'edited', version: 3 } }
  expect((await post('schedules', 'application/json', JSON.stringify(schedule))).status).toBe(201)
  await letYearsPass()
  for (const number of [6, 4]) await send('dags', edition(number))
  const versions = () => column('select version from dag_versions order by 1')
  expect(await harness.retention().preview()).toMatchObject({ dagVersions: 1 })
  await pass()
  expect(await versions()).toEqual([2, 3, 4, 5, 6])
  await letYearsPass()
  await pass()
  await send('dags', edition(1))
  expect(await versions()).toEqual([2, 3, 4, 6, 7])
})

test('an upgrade deletes no document, and no data file that another installation may use', async () => {
  for (const document of [edition(1), edition(2), nameless(1)]) await send('dags', document)
  for (const cell of [1, 2]) await upload(cell)
  await letYearsPass()
  await harness.database.sql(`update schema_migrations set applied_at = now() - interval '1 year'`)
  const before = await census()
  expect(await harness.retention().passOnce({ restMs: 0 })).toMatchObject({ dagVersions: 0, uploads: 0 })
  expect(await census()).toEqual(before)
})

test('versions are deleted beyond the first batch', async () => {
  for (let number = 0; number < 55; number++) await send('dags', edition(number))
  await letYearsPass()
  expect(await pass()).toMatchObject({ dagVersions: 54 })
})

test("an upload stays while it is young, needed by a run, out of reach or another installation's", async () => {
  const foreign = `${harness.root}/datasets/foreign`
  await harness.write(`${foreign}/data.csv`)
  await upload(1)
  const runId: string = (await importModel('?sample=1')).body.run_id
  await upload(2)
  await loseUploads(3)
  expect(await pass()).toMatchObject({ uploads: 0 })
  await letYearsPass()
  await rename(harness.root, `${harness.root}-away`)
  await pass()
  await rename(`${harness.root}-away`, harness.root)
  expect(await pass()).toMatchObject({ uploads: 2 })
  expect(await readdir(`${harness.root}/runs`)).toEqual([runId])
  expect(await readdir(`${harness.root}/datasets`)).toHaveLength(3)
  await harness.finish(runId, 200)
  await letYearsPass()
  await pass()
  expect(await readdir(`${harness.root}/datasets`)).toHaveLength(2)
  expect(await readdir(foreign)).toEqual(['data.csv'])
})
