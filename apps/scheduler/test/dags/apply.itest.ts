import type { ApplyResultView } from '@celeriac/contracts'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Installation } from '../starts/installation.ts'
import { calls, clientOf, fileOf, follows, readState, takes, yearly, type File } from './project.ts'

const site = new Installation()
beforeAll(() => site.startOnPostgres())
afterAll(() => site.stop())

const apply = (project: string, documents: File[], more: object = {}) =>
  clientOf(site).applyDags({ project, documents, ...more })
const register = ({ source, file }: File) =>
  clientOf(site).registerDag(source, {}, { origin: { kind: 'file', file } })
const changesOf = ({ dags }: ApplyResultView) =>
  Object.fromEntries(dags.map(({ name, change }) => [name, change]))
const placesOf = ({ problems }: ApplyResultView) =>
  problems.map(({ file, line, code }) => `${file}:${line} ${code}`)

async function expectNoChange(...request: Parameters<typeof apply>): Promise<ApplyResultView> {
  const before = await readState(site)
  const result = await apply(...request)
  expect(await readState(site)).toEqual(before)
  return result
}

test('every order gives the state that registering in the only valid order gives', async () => {
  const files = [fileOf('c', yearly), fileOf('b', 'tags: [x]', calls('c')), fileOf('a', follows('b'))]
  const varying = /^(id|dag|dag_id|project|at|created_at|updated_at)$/
  async function takeState() {
    const { dags, schedules } = await readState(site)
    for (const name of 'abc') {
      await clientOf(site).archiveDag(name)
      await clientOf(site).deleteDag(name)
    }
    const sorted = dags.toSorted((a, b) => a.name.localeCompare(b.name))
    return JSON.parse(
      JSON.stringify([sorted, schedules], (key, value) => (varying.test(key) ? undefined : value)),
    )
  }
  for (const file of files) await register(file)
  const expected = await takeState()
  expect(expected.flat()).toHaveLength(5)
  for (const order of ['012', '021', '102', '120', '201', '210']) {
    const shuffled = Array.from(order, (index) => files[Number(index)] as File)
    expect(await apply('orders', shuffled)).toMatchObject({ applied: true, problems: [] })
    expect(await takeState()).toEqual(expected)
  }
})

test('a dry run changes nothing and shows what the apply then does', async () => {
  const first = ['same', 'edited', 'undone', 'gone', 'back'].map((name) => fileOf(name, yearly))
  await apply('plan', first)
  expect((await register(fileOf('undone'))).warnings).toMatchObject([{ code: 'managed_dag' }])
  await clientOf(site).archiveDag('back')
  const next = [
    fileOf('edited'),
    fileOf('added'),
    ...['same', 'undone', 'back'].map((name) => fileOf(name, yearly)),
  ]
  const plan = await expectNoChange('plan', next, { prune: true, dry_run: true })
  expect(plan.dags).toMatchObject([
    { name: 'added', change: 'new', document: 1 },
    { name: 'back', change: 'restored', enabled_schedules: ['back'] },
    { name: 'edited', change: 'changed', version: 2, schedule: { change: 'removed' } },
    { name: 'gone', change: 'archived', disabled_schedules: ['gone'] },
    { name: 'same', change: 'unchanged' },
    { name: 'undone', change: 'rolled_back', version: 1, replaced: { version: 2, author: 'admin token' } },
  ])
  expect(await apply('plan', next, { prune: true, commit: 'abc' })).toEqual({ ...plan, applied: true })
  await expectNoChange('plan', next, { prune: true, commit: 'def' })
  expect((await site.call('GET', 'dags/added')).origin).toEqual({
    kind: 'file',
    file: 'dags/added.yaml',
    commit: 'abc',
  })
  const { items: versions } = await clientOf(site).listDagVersions('undone')
  expect(versions.map((each) => each.is_live)).toEqual([undefined, true])
  const { items: entries } = await site.call('GET', 'audit')
  expect(entries.find(({ action }: { action: string }) => action === 'dag.register')).toMatchObject({
    target: 'undone',
    details: { version: 1, replaced_version: 2, project: 'plan' },
  })
})

test('all problems come at once with file and line, and a broken file is not pruned', async () => {
  await apply('faults', [fileOf('typo')])
  await site.call('PUT', 'schedules/clash', { when: { cron: '0 2 1 1 *' }, target: { dag: 'typo' } })
  const files = [
    fileOf('fine'),
    { ...fileOf('fine'), file: 'twin.yaml' },
    { file: 'nameless.yaml', source: 'dag: { operator_details: { a: { wait: 1s } } }' },
    fileOf('typo', '', '{ algo_name: pass_thru }'),
    fileOf('clash', yearly),
    fileOf('user', '', calls('clash')),
    fileOf('ping', '', calls('pong')),
    fileOf('pong', '', calls('ping')),
    fileOf('hen', follows('egg')),
    fileOf('egg', follows('hen')),
  ]
  const result = await expectNoChange('faults', files, { prune: true })
  expect(placesOf(result)).toEqual([
    'dags/clash.yaml:1 dag_conflict',
    'dags/egg.yaml:2 event_cycle',
    'dags/hen.yaml:2 event_cycle',
    'dags/ping.yaml:5 dag_cycle',
    'dags/pong.yaml:5 dag_cycle',
    'dags/typo.yaml:5 unknown_algorithm',
    'nameless.yaml:1 dag_conflict',
    'twin.yaml:1 dag_conflict',
  ])
  expect(changesOf(result)).not.toHaveProperty('typo')
})

test('a call can change its direction in one apply', async () => {
  await apply('turn', [fileOf('left', '', calls('right')), fileOf('right')])
  expect(await apply('turn', [fileOf('left'), fileOf('right', '', calls('left'))])).toMatchObject({
    applied: true,
  })
})

test('a change that breaks a published caller stops an apply, and a registration warns of it', async () => {
  await apply('library', [fileOf('callee', takes('n'))])
  await register(fileOf('outsider', '', calls('callee', '{ n: 2 }')))
  await register(fileOf('watcher', follows('callee')))
  const renamed = fileOf('callee', takes('count'))
  expect(placesOf(await expectNoChange('library', [renamed]))).toEqual([
    'dags/outsider.yaml:5 broken_dependent',
  ])
  const pruned = await expectNoChange('library', [fileOf('other')], { prune: true })
  expect(pruned.problems.map(({ message }) => message).join()).toMatch(/watcher.*outsider/)
  expect((await register(renamed)).warnings[0]?.message).toMatch(/outsider.*no parameter n.*outsider\.yaml:5/)
})

test('a misspelled key does not remove the schedule', async () => {
  await apply('strict', [fileOf('nightly', yearly)])
  const result = await expectNoChange('strict', [fileOf('nightly', "shedule: '@daily'")])
  expect(result).toMatchObject({ valid: false, problems: [{ severity: 'error', line: 2 }] })
})

test('strict applies nothing if there is a warning', async () => {
  const result = await expectNoChange('strict', [fileOf('nightly', 'pool: elsewhere')], { strict: true })
  expect(result).toMatchObject({ valid: false, problems: [{ severity: 'warning', line: 2 }] })
})

test('a project prunes only its own DAGs, and takes another project or target only by force', async () => {
  await apply('mine', [fileOf('kept'), fileOf('dropped')], { target: 'production' })
  await expectNoChange('mine', [], { prune: true, target: 'production' })
  const unpruned = await expectNoChange('mine', [fileOf('kept')], { target: 'production' })
  expect(changesOf(unpruned)).toEqual({ kept: 'unchanged', dropped: 'orphaned' })
  expect((await expectNoChange('mine', [fileOf('kept')], { target: 'staging' })).valid).toBe(false)
  expect(placesOf(await expectNoChange('yours', [fileOf('dropped')]))).toEqual([
    'dags/dropped.yaml:1 dag_conflict',
  ])
  expect(changesOf(await apply('yours', [fileOf('dropped')], { force: true, prune: true }))).toEqual({
    dropped: 'unchanged',
  })
  await expectNoChange('mine', [fileOf('kept')], { prune: true, target: 'production' })
})

test('a schedule starts paused only once, and a removed one comes back with a warning', async () => {
  const paused = (hour: number) => [
    fileOf('staged', `schedule: { cron: '0 ${hour} 1 1 *', start_paused: true }`),
  ]
  expect((await apply('paused', paused(1))).dags[0]?.schedule?.enabled).toBe(false)
  await site.call('PATCH', 'schedules/staged', { enabled: true })
  expect((await apply('paused', paused(2))).dags[0]?.schedule?.enabled).toBe(true)
  for (const hour of [2, 3]) {
    await site.call('DELETE', 'schedules/staged')
    expect(placesOf(await apply('paused', paused(hour)))).toEqual(['dags/staged.yaml:2 recreated_schedule'])
  }
})

test('strict restores a pruned DAG, but not one that somebody archived, and no other project gets either', async () => {
  const files = [fileOf('harmful'), fileOf('harmless')]
  await apply('on-call', files)
  await apply('on-call', files.slice(1), { prune: true })
  expect((await expectNoChange('stranger', files.slice(0, 1))).valid).toBe(false)
  expect((await apply('on-call', files, { strict: true })).applied).toBe(true)
  await clientOf(site).archiveDag('harmful')
  expect(placesOf(await expectNoChange('on-call', files, { strict: true }))).toEqual([
    'dags/harmful.yaml:1 restored_dag',
  ])
})

test('a version that was tried before its commit gets the first commit that applies it', async () => {
  const file = fileOf('tried')
  await clientOf(site).submitRun(
    file.source,
    { draft: true },
    { origin: { kind: 'file', commit: 'aaa-dirty' } },
  )
  for (const commit of ['bbb', 'ccc']) await apply('tried', [file], { commit })
  expect(await clientOf(site).getDag('tried')).toMatchObject({ version: 1, origin: { commit: 'bbb' } })
})

test('a call to another team and its permission can arrive in one apply', async () => {
  await clientOf(site).addTeam('risk')
  const asTeam = (team: string) => ({ headers: { 'x-celeriac-team': team } })
  await clientOf(site).registerDag(fileOf('asker').source, {}, asTeam('default'))
  await clientOf(site).registerDag(fileOf('scorer').source, {}, asTeam('risk'))
  const caller = fileOf('asker', '', calls('scorer'))
  expect((await apply('shared', [caller, fileOf('scorer', 'callers: [default]')])).applied).toBe(true)
  const { problems } = await expectNoChange('shared', [caller, fileOf('scorer')])
  expect(problems).toMatchObject([{ file: 'dags/asker.yaml', message: expect.stringContaining('team risk') }])
})
