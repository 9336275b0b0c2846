import { randomUUID } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { Decimal } from '../../src/index.ts'
import { servedApp } from '../app/served-app.ts'
import { aMeta } from './celery-peer.ts'
import { startDjangoPeer } from './django-peer.ts'

const timeout = 30
const results = 'django_celery_results_taskresult'
let django

beforeAll(async () => {
  django = await startDjangoPeer()
  await django.python.ask('migrate')
})
afterAll(() => django?.close())

const loadRow = async (id) => (await django.sql(`select * from ${results} where task_id = $1`, [id]))[0]

/** Its worker runs on the memory broker, and stores results in Django's tables. */
async function startApp(options = {}) {
  const { app } = await servedApp({ backend: django.url, clock: undefined, ...options })
  return app
}

test('a worker writes the same row as Django does', async () => {
  const app = await startApp({ resultExtended: true })
  const add = app.task('tasks.add', z.tuple([z.number(), z.string()]), () => 'done', { trackStarted: true })
  await app.worker()
  const headers = { periodic_task_name: 'nightly' }
  const ours = await add.applyAsync({ args: [1, 'x'], headers })
  await ours.get({ timeout })
  const row = await loadRow(ours.id)

  const id = randomUUID()
  const request = {
    task: 'tasks.add',
    argsrepr: "(1, 'x')",
    kwargsrepr: '{}',
    hostname: row.worker,
    ...headers,
  }
  await django.python.ask('store', { id, status: 'STARTED', request })
  await django.python.ask('store', { id, result: 'done', request })
  const moment = expect.any(Date)
  expect({ ...row, meta: JSON.parse(row.meta) }).toEqual({
    ...(await loadRow(id)),
    id: row.id,
    task_id: ours.id,
    meta: { ...JSON.parse((await loadRow(id)).meta), celeriac_call: expect.stringMatching(/^[\d.]+ -$/) },
    date_created: moment,
    date_started: moment,
    date_done: moment,
  })
  expect(row.worker).toContain('@')
})

test('arguments are stored only with resultExtended, and only as the caller shows them', async () => {
  for (const [resultExtended, stored] of [
    [false, null],
    [true, '"(hidden)"'],
  ]) {
    const app = await startApp({ resultExtended })
    const login = app.task('tasks.login', z.tuple([z.string()]), () => true)
    await app.worker()
    const result = await app.apply(
      app.signature(login.name, { args: ['hunter2'], options: { argsrepr: '(hidden)' } }),
    )
    await result.get({ timeout })
    expect((await loadRow(result.id)).task_args).toBe(stored)
  }
})

test('Python reads values, errors and children', async () => {
  const backend = await django.connect()
  const success = aMeta({ result: [Decimal.parse('1.50'), 'a\0b'], children: [[['child', null], null]] })
  const error = { exc_type: 'ValueError', exc_message: ['bad'], exc_module: 'builtins' }
  const failure = aMeta({ status: 'FAILURE', result: error, traceback: 'at \0' })
  await backend.store([success, failure].map((meta) => ({ meta, replyTo: null })))
  expect(await django.python.ask('read', { id: success.task_id })).toEqual({
    status: 'SUCCESS',
    repr: "[Decimal('1.50'), 'a\\x00b']",
    children: ['child'],
  })
  expect(await django.python.ask('read', { id: failure.task_id })).toMatchObject({
    repr: "ValueError('bad')",
  })
})

test("a caller waits for Python's values and errors, and reads its children", async () => {
  const app = await startApp()
  const [good, bad] = [app.result(randomUUID()), app.result(randomUUID())]
  await django.python.ask('store', { id: good.id, status: 'STARTED' })
  expect(await good.status()).toBe('STARTED')
  const ends = Promise.allSettled([good.get({ timeout }), bad.get({ timeout })])
  await django.python.ask('store', { id: good.id, result: { total: 3 }, children: ['child'] })
  await django.python.ask('store', { id: bad.id, status: 'FAILURE', result: 'bad' })
  expect(await ends).toMatchObject([
    { value: { total: 3 } },
    { reason: { excType: 'ValueError', message: 'bad' } },
  ])
  expect((await good.children()).map(({ id }) => id)).toEqual(['child'])
})

test('a pickled result is refused, whether it is stored already or arrives later', async () => {
  const app = await startApp()
  const result = app.result(randomUUID())
  const refused = {
    code: 'BROKER_CONTENT_REFUSED',
    message: expect.stringMatching(new RegExp(`${result.id} is pickled.*CELERY_RESULT_SERIALIZER`)),
  }
  const errors = []
  await (
    await django.connect()
  ).watch(
    [result.id],
    () => undefined,
    (error) => errors.push(error),
  )
  await django.python.ask('store', { id: result.id, result: 1, serializer: 'pickle' })
  await expect.poll(() => errors).toMatchObject([refused])
  await expect(result.get({ timeout })).rejects.toMatchObject(refused)
  await expect(result.meta()).rejects.toMatchObject(refused)
})

test('each side restores the groups that the other saves', async () => {
  const backend = await django.connect()
  await django.python.ask('save_group', { id: 'theirs', members: ['a'] })
  expect(await backend.findGroup('theirs')).toEqual([['theirs', null], [[['a', null], null]]])
  await backend.saveGroup('ours', [['ours', null], [[['b', null], null]]])
  expect(await django.python.ask('restore_group', { id: 'ours' })).toEqual(['b'])
})

test('progress reports use up no row ids', async () => {
  const backend = await django.connect()
  const [first, second] = [aMeta({ status: 'PROGRESS' }), aMeta()]
  for (const meta of [first, first, first, second]) await backend.store([{ meta, replyTo: null }])
  expect((await loadRow(second.task_id)).id).toBe((await loadRow(first.task_id)).id + 1)
})

test('a state that does not fit its column is refused with the limit', async () => {
  const stored = (await django.connect()).store([{ meta: aMeta({ status: 'S'.repeat(51) }), replyTo: null }])
  await expect(stored).rejects.toThrow('at most 50 characters of a state')
})

test("Django's rows are deleted only if resultExpires is set", async () => {
  const [old, recent] = [aMeta({ date_done: '2001-01-01T00:00:00Z' }), aMeta({ date_done: null })]
  const backend = await django.connect()
  await backend.store([old, recent].map((meta) => ({ meta, replyTo: null })))
  expect(await backend.removeExpired()).toBe(0)
  expect(await (await django.connect({ resultExpiresMs: 10 * 365 * 86_400_000 })).removeExpired()).toBe(1)
  expect([...(await backend.find([old.task_id, recent.task_id])).keys()]).toEqual([recent.task_id])
})

describe('in a project without USE_TZ that is being migrated', () => {
  test('missing and old tables are named, 2.5 works, and times are right', async () => {
    // Django sets TZ itself when its settings come from a module.
    const other = await startDjangoPeer({ DJANGO_USE_TZ: 'false', TZ: 'Asia/Tokyo' })
    onTestFinished(() => other.close())
    await expect(other.connect()).rejects.toThrow(/INSTALLED_APPS and run "python manage.py migrate"/)
    await other.python.ask('migrate', { to: '0010' })
    await expect(other.connect()).rejects.toThrow(/too old: install version 2.5/)

    // Version 2.5 ends with this migration, and has no date_started.
    await other.python.ask('migrate', { to: '0011' })
    const backend = await other.connect()
    const meta = aMeta({ date_done: new Date().toISOString() })
    await backend.store([{ meta: { ...meta, status: 'STARTED' }, replyTo: null }])
    await other.python.ask('migrate')
    await backend.store([{ meta, replyTo: null }])

    // A wrong zone would be nine hours off.
    const age = await other.python.ask('age_seconds', { id: meta.task_id })
    expect([age.is_naive, Math.abs(Math.round(age.seconds / 3_600))]).toEqual([true, 0])
    await other.python.ask('store', { id: 'theirs' })
    const { date_done } = (await backend.find(['theirs'])).get('theirs')
    expect(Math.abs(Math.round((Date.now() - Date.parse(date_done)) / 3_600_000))).toBe(0)
  })
})
