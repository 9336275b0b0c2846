/** A run never moves an alias away from the version of a later run, however either was started. */
import { failed } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { callerOf, deploys, documentOf, Installation, patience } from './installation.ts'

const site = new Installation()
beforeAll(() => site.startOnPostgres())
afterAll(() => site.stop())

const run = async (name: string, body: object = {}, state = 'succeeded'): Promise<string> =>
  (await site.waitFor((await site.call('POST', `dags/${name}/runs`, body)).id, state)).id
const champion = async (name: string) => (await site.store.findModel(name))?.aliases['champion']
const heldBy = async (id: string) => (await site.call('GET', `runs/${id}`)).held_versions
const untilVersion = (name: string, version: number) =>
  vi.waitFor(async () => expect((await site.store.findModel(name))?.latestVersion).toBe(version), patience)
const held = (version: number) => [{ version, alias: 'champion', reason: 'older_due_time' }]

async function registerTraining(name: string, top: object = {}): Promise<void> {
  await site.call('POST', 'dags', documentOf(name, top))
  site.scripts.set(name, deploys(name, 'champion'))
}

// A run by hand stores no due time unless its document has `parameters`.
const documents = [
  ['dated', {}],
  ['undated', { parameters: undefined }],
] as const

test.each(documents)('a rerun of an older run by hand keeps the champion: %s', async (kind, top) => {
  const name = `rerun-${kind}`
  await registerTraining(name, top)
  const [older, later] = [await run(name), await run(name)]
  await site.call('POST', `runs/${older}/rerun`, { from: name })
  await untilVersion(name, 3)
  expect(await champion(name)).toBe(2)
  expect(await heldBy(older)).toMatchObject(held(3))
  await site.call('POST', `runs/${later}/rerun`, { from: name })
  await untilVersion(name, 4)
  expect(await champion(name)).toBe(4)
  await site.call('POST', `models/${name}/promote`, { version: 3 })
  expect(await champion(name)).toBe(3)
  expect(await heldBy(older)).toBeUndefined()
})

test('a rerun that takes the alias no longer reports the version that was held before', async () => {
  const name = 'held-then-served'
  await registerTraining(name)
  const older = await run(name)
  await run(name)
  await site.call('POST', `runs/${older}/rerun`, { from: name })
  await untilVersion(name, 3)
  await site.waitFor(older, 'succeeded')
  await site.call('POST', `models/${name}/promote`, { version: 1 })
  await site.call('POST', `runs/${older}/rerun`, { from: name })
  await untilVersion(name, 4)
  expect(await champion(name)).toBe(4)
  expect(await heldBy(older)).toBeUndefined()
})

test.each(documents)(
  'a run that reuses or replaces an older one keeps the champion: %s',
  async (kind, top) => {
    const name = `reuse-${kind}`
    await registerTraining(name, top)
    const older = await run(name)
    await run(name)
    expect(await heldBy(await run(name, { reuse: older, from: name }))).toMatchObject(held(3))
    expect(await heldBy(await run(name, { replaces: older }))).toMatchObject(held(4))
    await run(name, { from: name, reuse: older, move_aliases: true })
    expect(await champion(name)).toBe(5)
  },
)

test.each(documents)('the child of an older run by hand keeps the champion: %s', async (kind, top) => {
  const name = `child-${kind}`
  await registerTraining(name, top)
  await site.call('POST', 'dags', callerOf(`calls-${kind}`, { run: name }))
  const older = await run(`calls-${kind}`)
  await run(`calls-${kind}`)
  await site.call('POST', `runs/${older}/rerun`, { from: 'call' })
  await untilVersion(name, 3)
  expect(await champion(name)).toBe(2)
})

test('an older scheduled run keeps a champion that another DAG deployed and somebody promoted', async () => {
  await site.call('POST', 'dags', documentOf('nightly'))
  await site.call('POST', 'dags', documentOf('hotfix'))
  site.scripts.set('nightly', () => failed(false))
  site.scripts.set('hotfix', deploys('shared', 'candidate'))
  const { run_id: older } = await site.call('POST', 'schedules/nightly/trigger')
  await site.waitFor(older, 'failed')
  await run('hotfix')
  await site.call('POST', 'models/shared/promote', {})
  site.scripts.set('nightly', deploys('shared', 'champion'))
  await site.call('POST', `runs/${older}/rerun`, {})
  await untilVersion('shared', 2)
  expect(await champion('shared')).toBe(1)
  expect(await heldBy(older)).toMatchObject(held(2))
})
