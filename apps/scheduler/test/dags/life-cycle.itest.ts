import { failed, succeeded } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { Installation, patience } from '../starts/installation.ts'
import { calls, clientOf, fileOf, follows, takes, yearly } from './project.ts'

const site = new Installation()
let client: ReturnType<typeof clientOf>
beforeAll(async () => {
  await site.startOnPostgres()
  client = clientOf(site)
})
afterAll(() => site.stop())

const register = (...file: Parameters<typeof fileOf>) => client.registerDag(fileOf(...file).source)
const run = async (name: string, state = 'succeeded') => site.waitFor((await client.runDag(name)).id, state)
const listNames = async (query: object) => (await client.listDags(query)).items.map(({ name }) => name)
const refused = (request: Promise<unknown>, code: string) => expect(request).rejects.toMatchObject({ code })

/** Keeps an operator running until the returned function is called. */
function hold(operator: string): () => void {
  const gate = { open: (): void => undefined }
  const opened = new Promise<void>((resolve) => (gate.open = resolve))
  site.scripts.set(operator, () => opened.then(succeeded))
  return gate.open
}

/** Moves the next due time of a schedule to a past New Year. */
async function rewind(name: string, years: number): Promise<void> {
  const schedule = await site.store.findSchedule(name)
  if (schedule === null) throw new Error(`there is no schedule ${name}`)
  const nextDueAt = Date.UTC(new Date(schedule.nextDueAt ?? 0).getUTCFullYear() - years, 0, 1, 2)
  await site.store.updateSchedule({
    ...schedule,
    fromVersion: schedule.version,
    settings: { ...schedule, nextDueAt },
  })
}

const firstRunOf = (schedule: string) =>
  vi.waitFor(async () => {
    const id = (await client.listFirings(schedule)).items[0]?.run_id
    expect(id).toBeTruthy()
    return String(id)
  }, patience)

test('labels follow the live version and filter the list', async () => {
  await register('labelled', 'description: Loads sales.\nowner: finance\ntags: [daily, 销售]')
  await client.submitRun(fileOf('labelled', 'owner: nobody').source, { draft: true })
  expect(await client.getDag('labelled')).toMatchObject({ description: 'Loads sales.', owner: 'finance' })
  expect(await listNames({ tag: '销售', owner: 'finance' })).toEqual(['labelled'])
  expect(await listNames({ tag: 'dai' })).toEqual([])
  await register('labelled')
  expect(await listNames({ tag: 'daily' })).toEqual([])
})

test('a rename keeps open runs, covered intervals, callers and followers', async () => {
  const { id: dagId } = await register('loans', `${yearly}\n${takes('n')}`)
  await register('lender', '', calls('loans'))
  await register('auditor', follows('loans'))
  const release = hold('loans')
  await rewind('loans', 1)
  const open = await firstRunOf('loans')
  expect((await client.renameDag('loans', { name: 'credit' })).notes.join()).toMatch(/lender.*auditor/)
  release()
  expect(await site.waitFor(open, 'succeeded')).toMatchObject({
    dag_name: 'credit',
    submitted_by: 'schedule:credit',
  })
  await site.waitFor(await firstRunOf('auditor'), 'succeeded')
  await run('lender')
  await client.renameDag('credit', { name: 'debt' })
  expect(await firstRunOf('debt')).toBe(open)
  expect(await site.attentionStore.listUncoveredSchedules()).toEqual([])
  expect(await client.getDag('loans')).toMatchObject({
    id: dagId,
    name: 'debt',
    former_names: ['credit', 'loans'],
  })
  await register('auditor', `${follows('loans')} # edited`)
  await expect(register('debt', follows('auditor'))).rejects.toMatchObject({
    problems: [{ code: 'event_cycle' }],
  })
  await expect(register('debt', '', calls('lender'))).rejects.toMatchObject({
    problems: [{ code: 'dag_cycle' }],
  })
  await refused(client.renameDag('debt', { name: 'debt', free_names: true }), 'CONFLICT_DAG_IN_USE')
})

test('a schedule that waits for a failed run still waits after its DAG is renamed', async () => {
  await register('ordered', takes('n'))
  site.scripts.set('ordered', () => failed())
  await site.call('PUT', 'schedules/in-order', {
    when: { cron: '0 2 1 1 *', after: 'previous' },
    target: { dag: 'ordered' },
  })
  await rewind('in-order', 1)
  await site.waitFor(await firstRunOf('in-order'), 'failed')
  const held = await site.attentionStore.listHeldSchedules()
  expect(held).toHaveLength(1)
  await client.renameDag('ordered', { name: 'sorted' })
  expect(await site.attentionStore.listHeldSchedules()).toEqual(held)
  expect((await client.getDagGrid('sorted')).schedules).toMatchObject([{ name: 'in-order' }])
})

test('a former name makes no second DAG until it is freed', async () => {
  await register('old')
  await register('bystander')
  await client.renameDag('old', { name: 'young' })
  await expect(register('old')).rejects.toThrow('old was renamed to young')
  const { problems } = await client.applyDags({
    project: 'stale',
    documents: [fileOf('old'), fileOf('sound')],
  })
  expect(problems).toMatchObject([
    { file: 'dags/old.yaml', line: 1, message: expect.stringContaining('young') },
  ])
  for (const name of ['old', 'young'])
    await refused(client.renameDag('bystander', { name }), 'CONFLICT_DAG_NAME')
  expect((await client.renameDag('young', { name: 'old' })).former_names).toEqual(['young'])
  await client.renameDag('old', { name: 'old', free_names: true })
  expect(await register('young')).toMatchObject({ version: 1, is_new: true })
})

test('nothing starts an archived DAG, and its history stays', async () => {
  const { source } = fileOf('retired', yearly)
  await client.registerDag(source)
  await register('boss', '', calls('retired'))
  site.scripts.set('retired', () => failed())
  const { id } = await run('retired', 'failed')
  await refused(client.archiveDag('retired'), 'CONFLICT_DAG_IN_USE')
  expect((await client.archiveDag('retired', { force: true })).schedules).toEqual(['retired'])
  for (const start of [
    () => client.runDag('retired'),
    () => client.runDag('retired', { replaces: id }),
    () => client.registerDag(source),
    () => client.submitRun(`${source}# draft`, { draft: true }),
    () => site.call('POST', `runs/${id}/rerun`, {}),
    () => site.call('POST', `runs/${id}/operators/retired/skip`, {}),
    () => site.call('POST', 'dags/retired/backfill', { from: '2020-01-01', to: '2021-01-02' }),
    () => site.call('PATCH', 'schedules/retired', { enabled: true }),
    () => site.call('POST', 'schedules/retired/trigger'),
  ])
    await expect(start(), String(start)).rejects.toThrow('retired is archived')
  expect((await run('boss', 'failed')).operators[0].error.message).toContain('retired is archived')
  expect((await client.listRuns({ dag: 'retired' })).items).toMatchObject([{ id, state: 'failed' }])
  expect(await listNames({ search: 'retired' })).toEqual([])
  expect(await listNames({ search: 'retired', archived: true })).toEqual(['retired'])
})

test('a run that was open finishes, with the archived DAGs that it calls', async () => {
  await register('inner')
  await register('outer', 'max_active_runs: 1', calls('inner'))
  const release = hold('inner')
  const runs = [await client.runDag('outer'), await client.runDag('outer')]
  for (const name of ['outer', 'inner']) await client.archiveDag(name)
  release()
  for (const { id } of runs) await site.waitFor(id, 'succeeded')
  await refused(client.deleteDag('outer'), 'CONFLICT_DAG_IN_USE')
  expect((await client.restoreDag('outer')).notes.join()).toContain('inner is archived')
})

test('a restore enables only the schedules that the archive disabled, and catches up on nothing', async () => {
  await register('sleeper', "schedule: { cron: '0 2 1 1 *', catch_up: all }")
  await site.call('PUT', 'schedules/off', {
    when: { every: '1h' },
    target: { dag: 'sleeper' },
    enabled: false,
  })
  const { next_due_at: next } = await client.getSchedule('sleeper')
  await refused(client.deleteDag('sleeper'), 'CONFLICT_DAG_IN_USE')
  await client.archiveDag('sleeper')
  await client.archiveDag('sleeper')
  await expect(client.deleteDag('sleeper')).rejects.toThrow('the schedule off')
  await rewind('sleeper', 5)
  expect((await client.restoreDag('sleeper')).schedules).toEqual(['sleeper'])
  expect(await client.getSchedule('sleeper')).toMatchObject({ enabled: true, next_due_at: next })
  expect((await client.listFirings('sleeper')).items).toEqual([])
})

test('a rename waits until the allow-lists that name the DAG have the new name', async () => {
  await register('vault', 'callers: { dags: [payout] }')
  await register('payout', '', calls('vault'))
  await expect(client.renameDag('payout', { name: 'payouts' })).rejects.toThrow('vault allows payout by name')
  await register('vault', 'callers: { dags: [payout, payouts] }')
  await client.renameDag('payout', { name: 'payouts' })
  await run('payouts')
})
