/** The grid of a DAG and changes of many runs, on a whole scheduler. */
import { randomUUID } from 'node:crypto'
import { failed, succeeded } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { documentOf, Installation, patience } from './installation.ts'

const site = new Installation()
beforeAll(() => site.startOnPostgres())
afterAll(() => site.stop())

const register = (name: string, top: object = {}, operator: object = {}) =>
  site.call('POST', 'dags', documentOf(name, { schedule: '0 2 * * *', ...top }, { retries: 0, ...operator }))
const grid = (name: string, query = '') => site.call('GET', `dags/${name}/grid?${query}`)
const change = async (action: string, runs: string[], more: object = {}) =>
  (await site.call('POST', 'run-changes', { action, runs, ...more })).items
const fail = (operator: string) => site.scripts.set(operator, () => failed())

/** Backfills days of January 2024, and returns the ids of the new runs once they are in `state`. */
async function backfill(name: string, [from, to]: number[], state: string | null, more: object = {}) {
  const range = { from: `2024-01-0${from}`, to: `2024-01-0${to}` }
  const { items } = await site.call('POST', `dags/${name}/backfill`, { ...range, ...more })
  const ids: string[] = items.map((item) => item.run_id)
  if (state !== null) for (const id of ids) await site.waitFor(id, state)
  return ids
}

test('the grid pages through runs by due time, whenever they were submitted', async () => {
  await register('paged', { parameters: undefined })
  const { id: manual } = await site.call('POST', 'dags/paged/runs', {})
  const { id: trial } = await site.call('POST', 'dags/paged/runs', { draft: true })
  const later = await backfill('paged', [3, 4], 'succeeded')
  fail('paged')
  const earlier = await backfill('paged', [1, 2], 'failed')
  const seen: string[] = []
  for (let cursor = ''; ;) {
    const page = await grid('paged', `limit=2${cursor}`)
    seen.push(...page.items.map(({ id }) => id))
    if (page.next_cursor === null) break
    cursor = `&cursor=${page.next_cursor}`
  }
  expect(seen).toEqual([...earlier, ...later, manual].toReversed())
  expect((await grid('paged', 'drafts=true')).items[0]).toMatchObject({ id: trial, is_draft: true })
  const range = await grid('paged', 'from=2024-01-02T02:00:00.000Z&until=2024-01-04T02:00:00.000Z')
  expect(range.items).toMatchObject([
    { id: later[0], cells: { states: 'ss' } },
    { id: earlier[1], cells: { states: 'sf' } },
  ])
  expect(range.versions).toEqual([{ version: 1, operators: ['first', 'paged'] }])
  const polled = await grid('paged', 'state=failed&cells_since=2999-01-01T00:00:00.000Z')
  expect(polled.items.map(({ id, cells }) => [id, cells])).toEqual(
    earlier.toReversed().map((id) => [id, undefined]),
  )

  const [listed] = (await site.call('GET', 'dags?search=paged&recent=3')).items
  expect(listed.recent_runs.map(({ id }) => id)).toEqual(seen.slice(0, 3))
  expect(listed.schedules).toMatchObject([{ name: 'paged', dag_name: 'paged', enabled: true }])
})

test('a bulk rerun goes in order of due time, and skips a day that a later run with the same values has done', async () => {
  await register('days', { parameters: { region: 'eu' }, max_active_runs: 1 })
  const [good] = await backfill('days', [4, 4], 'succeeded')
  fail('days')
  const [first, second, third] = await backfill('days', [1, 3], 'failed')
  const order: string[] = []
  site.scripts.set('days', (attempt) => (order.push(attempt.runId), succeeded(attempt)))
  const [redone] = await backfill('days', [2, 2], 'succeeded', { reprocess: 'failed' })
  await backfill('days', [3, 3], 'succeeded', { parameters: { region: 'us' } })
  const unknown = randomUUID()
  const runs = [unknown, good, third, second, first, first]
  const outcomes = [
    { run_id: first, outcome: 'rerun' },
    { run_id: second, outcome: 'skipped', reason: 'superseded', other_run_id: redone },
    { run_id: third, outcome: 'rerun' },
    { run_id: good, outcome: 'skipped', reason: 'succeeded' },
    { run_id: unknown, outcome: 'refused', error: { code: 'NOT_FOUND_RUN' } },
  ]
  expect(await change('rerun', runs, { dry_run: true })).toMatchObject(outcomes)
  expect((await grid('days', 'state=failed')).items.map((run) => run.superseded_by)).toEqual([
    undefined,
    redone,
    undefined,
  ])

  order.length = 0
  expect(await change('rerun', runs)).toMatchObject(outcomes)
  await site.waitFor(third, 'succeeded')
  expect(order).toEqual([first, third])
  expect(await change('rerun', [second], { superseded: true })).toMatchObject([{ outcome: 'rerun' }])
  await site.waitFor(second, 'succeeded')
  const { items: audit } = await site.call('GET', 'audit')
  expect(
    audit.filter(({ action }) => action === 'run.change_many').map(({ details }) => details.rerun),
  ).toEqual([[second], [first, third]])
})

test('a rerun on the newest version keeps the due time and the values, and happens once', async () => {
  await register('fixed', { parameters: { region: 'eu' } })
  fail('fixed')
  const [old] = await backfill('fixed', [1, 1], 'failed', { parameters: { region: 'us' } })
  await register(
    'fixed',
    { schedule: undefined, parameters: { region: 'eu', shop: { type: 'string' } } },
    { params: { query: 'SELECT ${{ parameters.shop }}' } },
  )
  expect(await change('rerun', [old], { newest: true, dry_run: true })).toMatchObject([
    { outcome: 'refused', is_outdated: true, error: { message: expect.stringContaining('shop') } },
  ])
  await register('fixed', { parameters: { region: 'eu' } }, { params: { query: 'SELECT 2' } })
  site.scripts.delete('fixed')
  const [{ outcome, other_run_id: id }] = await change('rerun', [old], { newest: true })
  expect(outcome).toBe('replaced')
  expect(await site.waitFor(id, 'succeeded')).toMatchObject({
    dag_version: 3,
    trigger: 'backfill',
    context: { due_at: '2024-01-01T02:00:00.000Z', parameters: { region: 'us' } },
  })
  expect(await change('rerun', [old], { newest: true, superseded: true })).toMatchObject([
    { outcome: 'skipped', other_run_id: id },
  ])
})

/** Registers a version whose second operator works. */
async function fix(name: string, top: object = {}, operator: object = {}): Promise<void> {
  await register(name, top, { params: { query: 'SELECT 2' }, ...operator })
  site.scripts.delete(name)
}
const replace = async (name: string, replaces: string, more: object = {}): Promise<string> =>
  (await site.call('POST', `dags/${name}/runs`, { replaces, ...more })).id

/** Whether each view of the history still asks for the failed run of January 1 to be done. */
async function stillOpen(name: string, id: string) {
  const range = { from: '2024-01-01', to: '2024-01-01', reprocess: 'failed', dry_run: true }
  const find = async (path: string) => (await site.call('GET', path)).items.find((run) => run.id === id)
  const { groups } = await site.attentionStore.groupFailedRuns({ since: 0, limit: 100 })
  return [
    (await find(`dags/${name}/grid`)).superseded_by === undefined,
    (await find(`runs?dag=${name}&counts=true`)).superseded_by === undefined,
    (await change('rerun', [id], { dry_run: true }))[0].outcome === 'rerun',
    (await site.call('POST', `dags/${name}/backfill`, range)).items[0].action === 'run',
    groups.some(({ subject }) => subject === name),
  ]
}

test('the replacement of a backfill run is a backfill run, and covers it unless it leaves an operator out', async () => {
  const top = { parameters: { region: 'us' } }
  await register('mail', top)
  fail('mail')
  const [old] = await backfill('mail', [1, 1], 'failed')
  await fix(
    'mail',
    { parameters: { region: 'us', added: 1 } },
    { params: { query: 'SELECT ${{ run.is_backfill }}' } },
  )
  await site.waitFor(await replace('mail', old, { only: ['first'] }), 'succeeded')
  expect(await stillOpen('mail', old)).toEqual([true, true, true, true, true])
  const id = await replace('mail', old, { from: ['mail'], parameters: { region: 'jp' } })
  expect(await site.waitFor(id, 'succeeded')).toMatchObject({ trigger: 'backfill', pool: 'backfill' })
  expect(site.attempts(id, 'mail')).toMatchObject([{ params: { query: expect.stringMatching(/true/i) } }])
  expect(await stillOpen('mail', old)).toEqual([false, false, false, false, false])
  await expect(replace('mail', old, { draft: true })).rejects.toThrow('a trial run')
  await expect(replace('mail', old, { reuse: id })).rejects.toThrow('the same run')
  await register('other')
  await expect(replace('other', old)).rejects.toThrow('another DAG')
})

test('a backfill covers a failed run although its version has another parameter', async () => {
  await register('grown')
  fail('grown')
  const [old] = await backfill('grown', [1, 1], 'failed')
  await fix('grown', { parameters: { added: 1 } })
  await backfill('grown', [1, 1], 'succeeded', { reprocess: 'failed' })
  expect(await stillOpen('grown', old)).toEqual([false, false, false, false, false])
})

test('a replacement takes the branches beside the operators that it runs', async () => {
  const step = { algo_name: 'algo_local_pass_through', retries: 0 }
  const dag = { operator_details: { beside: step, forked: step } }
  await site.call('POST', 'dags', JSON.stringify({ name: 'forked', schedule: '0 2 * * *', dag }))
  fail('forked')
  const [old] = await backfill('forked', [1, 1], 'failed')
  site.scripts.delete('forked')
  const id = await replace('forked', old, { from: ['forked'] })
  await site.waitFor(id, 'succeeded')
  expect(site.attempts(id, 'beside')).toEqual([])
  expect(await stillOpen('forked', old)).toEqual([false, false, false, false, false])
})

test.each([
  ['continued', (name: string, id: string) => replace(name, id, { from: [name] })],
  [
    'bulk',
    async (_name: string, id: string) => (await change('rerun', [id], { newest: true }))[0].other_run_id,
  ],
])('a scheduled run that is %s releases its schedule and starts its followers', async (name, start) => {
  const top = { schedule: { every: 1, after: 'previous' } }
  const follower = `after_${name}`
  fail(name)
  await register(name, top)
  await register(follower, { schedule: { after: [{ dag: name }] } })
  await expect.poll(async () => (await grid(name, 'state=failed')).items.length, patience).toBe(1)
  const [{ id: old, at }] = (await grid(name)).items
  await register(name, top, { params: { query: 'SELECT 3' } })
  const failedAgain = await start(name, old)
  await site.waitFor(failedAgain, 'failed')
  await fix(name, top)
  expect(await site.waitFor(await start(name, failedAgain), 'succeeded')).toMatchObject({
    trigger: 'schedule',
  })
  await expect.poll(async () => (await grid(follower)).items.at(-1)?.at, patience).toBe(at)
  await expect.poll(async () => (await grid(name)).items[0].at, patience).not.toBe(at)
  await register(name)
})

test('a bulk cancel starts none of the waiting runs, and ends the progress of their backfill', async () => {
  const operators = { ask: { wait: 'approval' }, each: { wait: '0s', for_each: [1, 2, 3] } }
  await site.call(
    'POST',
    'dags',
    JSON.stringify({ name: 'asks', schedule: '0 2 * * *', dag: { operator_details: operators } }),
  )
  const ids = await backfill('asks', [1, 3], null, { max_active: 1 })
  await expect.poll(async () => (await grid('asks')).items[2].cells.states, patience).toBe('ws')
  const { backfill: progress, items } = await grid('asks')
  expect(progress).toEqual({
    from: '2024-01-01T02:00:00.000Z',
    to: '2024-01-03T02:00:00.000Z',
    counts: { running: 1, queued: 2 },
  })
  expect(items[2].cells.details).toEqual([{ ordinal: 1, items: 3 }])
  expect(await change('cancel', ids)).toMatchObject(
    ids.toReversed().map((id) => ({ run_id: id, outcome: 'cancelled' })),
  )
  for (const id of ids) await site.waitFor(id, 'cancelled')
  expect(await grid('asks')).toMatchObject({
    backfill: null,
    items: ['cc', 'cc', 'cs'].map((states) => ({ cells: { states } })),
  })
})
