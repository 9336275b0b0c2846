/** Runs for past due times, drafts and schedules that cannot start, on a whole scheduler. */
import { failed } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { noticeOf } from '../../src/notifications/notice.ts'
import { deploys, documentOf, Installation, patience } from './installation.ts'

const site = new Installation()
beforeAll(() => site.startOnPostgres())
afterAll(() => site.stop())

const daily = { schedule: '0 2 * * *' }
const register = (document: string) => site.call('POST', 'dags', document)
const run = (name: string, body: object = {}) => site.call('POST', `dags/${name}/runs`, body)
const backfill = (name: string, days: number, more: object = {}) =>
  site.call('POST', `dags/${name}/backfill`, {
    from: '2024-01-01',
    to: `2024-01-${String(days).padStart(2, '0')}`,
    ...more,
  })
const idsOf = ({ items }: { items: { run_id: string }[] }) => items.map((item) => item.run_id)
const finish = async (ids: string[], state = 'succeeded') => {
  for (const id of ids) await site.waitFor(id, state)
}
const notified = async (dag: string) =>
  (await site.store.listNotifications({ limit: 200 })).items.filter((each) => each.run.dag === dag)
const champion = async (name: string) => (await site.store.findModel(name))?.aliases['champion']

test('a rerun of an older scheduled run leaves the alias with the later one', async () => {
  await register(documentOf('late'))
  site.scripts.set('late', deploys('late', 'champion'))
  const fire = async () =>
    (await site.waitFor((await site.call('POST', 'schedules/late/trigger')).run_id, 'succeeded')).id
  const [older, later] = [await fire(), await fire()]
  await site.call('POST', `runs/${older}/rerun`, { from: 'late' })
  await vi.waitFor(
    async () =>
      expect((await site.call('GET', `runs/${older}`)).held_versions).toMatchObject([
        { version: 3, reason: 'older_due_time' },
      ]),
    patience,
  )
  expect(await champion('late')).toBe(2)
  await site.call('POST', `runs/${later}/rerun`, { from: 'late' })
  await expect.poll(() => champion('late'), patience).toBe(4)
})

test('a partial run takes the latest due time, however many backfill runs came after it', async () => {
  await register(documentOf('part', daily))
  const today = await site.waitFor((await run('part')).id, 'succeeded')
  await finish(idsOf(await backfill('part', 22, { max_active: 22 })))
  expect((await run('part', { from: 'part' })).reuse).toEqual({
    run_id: today.id,
    due_at: today.context.due_at,
  })
})

test('a partial run with the outputs of a backfill moves no alias unless asked to', async () => {
  await register(documentOf('old', daily))
  site.scripts.set('old', deploys('old', 'champion'))
  await finish(idsOf(await backfill('old', 1)))
  const partial = await run('old', { from: 'old' })
  expect(partial.reuse.due_at).toBe('2024-01-01T02:00:00.000Z')
  await finish([partial.id])
  expect(await champion('old')).toBeUndefined()
  await finish([(await run('old', { from: 'old', move_aliases: true })).id])
  expect(await champion('old')).toBe(3)
})

test('a draft changes neither the newest version nor the schedule, and a submission says that it does', async () => {
  await register(documentOf('tried', daily))
  const edited = documentOf('tried', { schedule: '0 3 * * *' })
  const draft = await site.call('POST', 'runs?draft=true&to=first', edited)
  expect([draft.dag_version, draft.is_draft, draft.changed_schedules]).toEqual([2, true, undefined])
  expect((await site.call('GET', 'schedules/tried')).when.cron).toBe('0 2 * * *')
  const fired = await site.call('POST', 'schedules/tried/trigger')
  expect((await site.waitFor(fired.run_id, 'succeeded')).dag_version).toBe(1)
  expect(await site.call('POST', 'runs?to=first', edited)).toMatchObject({
    dag_version: 2,
    changed_schedules: ['tried'],
  })
  expect((await site.call('GET', 'schedules/tried')).when.cron).toBe('0 3 * * *')
  expect(await register(documentOf('tried', daily))).toMatchObject({
    version: 1,
    is_new: false,
    changed_schedules: ['tried'],
  })
  expect(await register(documentOf('tried', daily))).not.toHaveProperty('changed_schedules')
})

test('a draft of a new DAG creates no schedule, and can be continued', async () => {
  const draft = await site.call('POST', 'runs?draft=true', documentOf('fresh'))
  await finish([draft.id])
  expect(await site.store.findSchedule('fresh')).toBeNull()
  expect((await site.call('POST', 'run-plans?draft=true&from=fresh', documentOf('fresh'))).reuse).toBe(
    draft.id,
  )
  expect(await register(documentOf('fresh'))).toMatchObject({ version: 1, schedule: { change: 'created' } })
})

test('a partial run takes outputs and values from a draft only if it is a draft or names one', async () => {
  await register(documentOf('mixed', { parameters: { region: 'eu' } }))
  const real = await site.waitFor((await run('mixed')).id, 'succeeded')
  let draft = real.id
  for (let count = 0; count < 21; count++)
    draft = (await run('mixed', { draft: true, parameters: { region: 'test' } })).id
  await finish([draft])
  const plan = (more: object) => site.call('POST', 'dags/mixed/run-plans', { from: 'mixed', ...more })
  expect(await plan({})).toMatchObject({ reuse: real.id, context: { parameters: { region: 'eu' } } })
  for (const more of [{ draft: true }, { reuse: draft }])
    expect((await plan(more)).context.parameters).toEqual({ region: 'test' })
})

test.each([
  ['default', { ...daily, parameters: { region: 'us' } }],
  ['cron', { schedule: '0 3 * * *' }],
  ['removal', { schedule: undefined }],
])('a backfill is cancelled after a change of the document: %s', async (change, edit) => {
  const name = `cancel-${change}`
  await site.call('PATCH', 'pools/paused', { max_running: 0 })
  await register(documentOf(name, { ...daily, pool: 'paused', parameters: { region: 'eu' } }))
  const ids = idsOf(await backfill(name, 4, { max_active: 2 }))
  await register(documentOf(name, edit))
  expect((await backfill(name, 3, { cancel: true, parameters: { region: 'asia' } })).cancelled).toBe(0)
  expect((await backfill(name, 3, { cancel: true })).cancelled).toBe(3)
  await finish(ids.slice(0, 3), 'cancelled')
  await site.waitFor(ids[3]!, 'running')
})

test('a backfill without the cache is still safe to repeat', async () => {
  await register(documentOf('again', daily))
  const ids = idsOf(await backfill('again', 2, { cache: false }))
  expect((await backfill('again', 2)).items).toMatchObject(ids.map((id) => ({ action: 'keep', run_id: id })))
})

test('a failing backfill notifies once, and so does each later backfill and rerun', async () => {
  await register(documentOf('noisy', { ...daily, notify: { on_failure: 'on-call' } }))
  site.scripts.set('noisy', () => failed(false))
  const ids = idsOf(await backfill('noisy', 30, { max_active: 10 }))
  await finish(ids, 'failed')
  expect((await notified('noisy')).map((each) => noticeOf(each, null))).toMatchObject([
    { subject: 'a backfill of noisy failed', payload: { data: { is_backfill: true } } },
  ])
  await site.call('POST', `runs/${ids[0]}/rerun`)
  await expect.poll(() => notified('noisy'), patience).toHaveLength(2)
  await finish(idsOf(await backfill('noisy', 3, { reprocess: 'failed' })), 'failed')
  expect(await notified('noisy')).toHaveLength(3)
})

// At any time of day, at least one of these zones has another date than UTC.
test.each(['Pacific/Kiritimati', 'Pacific/Pago_Pago'])(
  'a run by hand has the date of %s',
  async (timezone) => {
    const name = timezone.replace('/', '-')
    const { context } = await site.waitFor(
      (await site.call('POST', 'runs', documentOf(name, { schedule: { cron: '0 2 1 1 *', timezone } }))).id,
      'succeeded',
    )
    const date = new Intl.DateTimeFormat('sv-SE', { timeZone: timezone }).format(new Date(context.due_at))
    expect(context).toMatchObject({ due_date: date, interval_date: date })
  },
)

test('a misspelt pool is refused when a document is validated, registered or run', async () => {
  await site.call('PATCH', 'pools/warehouse', { max_running: 2 })
  const document = documentOf('typo', { pool: 'warehouse' }, { pool: 'warehose' })
  const problem = { code: 'invalid_value', path: 'dag.operator_details.typo.pool', suggestion: 'warehouse' }
  expect(await site.call('POST', 'dags/validate', document)).toMatchObject({
    valid: false,
    problems: [problem],
  })
  for (const path of ['dags', 'runs'])
    await expect(site.call('POST', path, document)).rejects.toThrow('did you mean warehouse?')
})

test('a pool that is not set up here only gets a warning, even beside a similar one', async () => {
  for (const [defined, pool] of [
    ['nightly-exports', 'nightly-reports'],
    ['cpu', 'gpu'],
    ['loads-1', 'loads-2'],
  ]) {
    await site.call('PATCH', `pools/${defined}`, { weight: 2 })
    const { warnings } = await register(documentOf('elsewhere', { pool }))
    expect(warnings).toMatchObject([{ code: 'unknown_pool', path: 'pool' }])
  }
})

test('a pool or priority over nothing but tasks is refused unless the pool has a limit', async () => {
  await site.call('PATCH', 'pools/weighted', { weight: 3 })
  await site.call('PATCH', 'pools/limited', { max_running: 3 })
  const isValid = async (top: object, own: object, others = {}) => {
    const dag = { operator_details: { a: { task: 'db.load', ...own }, ...others } }
    return (await site.call('POST', 'dags/validate', JSON.stringify({ ...top, dag }))).valid
  }
  for (const setting of [{ pool: 'weighted' }, { pool: 'nowhere' }, { priority: 5 }]) {
    expect([await isValid(setting, {}), await isValid({}, setting)]).toEqual([false, false])
    expect(await isValid(setting, {}, { pause: { wait: '1m' } })).toBe(false)
    expect(await isValid(setting, {}, { b: { algo_name: 'pass_through' } })).toBe(true)
  }
  expect(await isValid({ pool: 'limited' }, { priority: 5 })).toBe(true)
  expect(await isValid({ pool: 'weighted' }, { pool: 'limited' })).toBe(true)
})

test('a plain task waits in a paused pool, and its time limit starts when it is sent', async () => {
  await site.call('PATCH', 'pools/tasks', { max_running: 0 })
  const dag = {
    operator_list: ['a', 'b'],
    operator_rels: {},
    operator_details: { a: { task: 'db.load' }, b: { task: 'db.load' } },
  }
  const { id } = await site.call('POST', 'runs', JSON.stringify({ pool: 'tasks', dag }))
  const tasks = async () => (await site.store.findRun(id))!.tasks
  await site.waitForReason(id, 'pool_limit')
  const [held] = await tasks()
  expect((await tasks()).map(({ state }) => state)).toEqual(['ready', 'ready'])
  await site.call('PATCH', 'pools/tasks', { max_running: 1 })
  await expect
    .poll(async () => (await tasks()).map(({ state }) => state), patience)
    .toEqual(['queued', 'ready'])
  expect((await tasks())[0]!.readyAt).toBeGreaterThan(held!.readyAt!)
})

test('a new required parameter warns about the schedules that lack it', async () => {
  await register(documentOf('needy', { schedule: undefined }))
  await site.call('POST', 'schedules', {
    name: 'nightly',
    when: { cron: '0 2 1 1 *' },
    target: { dag: 'needy' },
  })
  const top = { schedule: undefined, parameters: { n: { type: 'integer' } } }
  const { warnings } = await register(
    documentOf('needy', top, { params: { query: 'SELECT ${{ parameters.n }}' } }),
  )
  expect(warnings).toMatchObject([
    { code: 'failing_schedule', message: expect.stringMatching(/nightly.* n \(integer\)/) },
  ])
})

test('removing the data set of a schedule warns, and the failed firing is notified and shown', async () => {
  await site.call('POST', 'datasets?id=9', 'x\n1\n', 'text/csv')
  const dag = {
    operator_list: ['read'],
    operator_rels: {},
    operator_details: { read: { algo_name: 'algo_local_read_file', params: { data_id: 9 } } },
  }
  await register(
    JSON.stringify({ name: 'gone', schedule: { every: '1s' }, notify: { on_failure: 'on-call' }, dag }),
  )
  expect((await site.call('DELETE', 'datasets/9')).failing_schedules).toEqual(['gone'])
  const failure = { code: 'VALIDATION_DATASET_MISSING', message: expect.stringContaining('data set 9') }
  await expect.poll(() => site.call('GET', 'schedules/gone'), patience).toMatchObject({ failure })
  await site.call('PATCH', 'schedules/gone', { enabled: false })
  expect((await site.call('GET', 'schedules')).items).toContainEqual(
    expect.objectContaining({ name: 'gone', failure: expect.anything() }),
  )
  expect(noticeOf((await notified('gone'))[0]!, null).payload).toMatchObject({
    type: 'schedule.failed',
    data: { schedule: 'gone', error: failure },
  })
})

// This test comes last, because it deletes the finished runs of all the others.
test('after retention a backfill keeps what its schedule has covered, and says which other due times it cannot know about', async () => {
  await register(documentOf('pruned', daily))
  await finish(idsOf(await backfill('pruned', 3, { from: '2024-01-02' })))
  await site.store.retireRuns({
    finishedBefore: Date.now() + 60_000,
    after: null,
    maxRuns: 1_000,
    maxTasks: 10_000,
  })
  const plan = async (more: object = {}) =>
    (await backfill('pruned', 4, { dry_run: true, ...more })).items.map(
      (item: { action: string; is_unknown?: true }) => (item.is_unknown ? 'unknown' : item.action),
    )
  expect(await plan()).toEqual(['run', 'keep', 'keep', 'run'])
  const when = { cron: daily.schedule }
  expect(await plan({ when })).toEqual(['run', 'unknown', 'unknown', 'run'])
  expect(await plan({ when, reprocess: 'unknown' })).toEqual(['run', 'run', 'run', 'run'])
})
