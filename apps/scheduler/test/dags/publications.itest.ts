import { afterAll, beforeAll, expect, test } from 'vitest'
import { Installation } from '../starts/installation.ts'
import { clientOf, fileOf, yearly } from './project.ts'

const site = new Installation()
let client: ReturnType<typeof clientOf>
beforeAll(async () => {
  await site.start()
  client = clientOf(site)
})
afterAll(() => site.stop())

const edition = (name: string, number: number) => fileOf(name, `timeout: ${1_000 + number}`).source

test('unnumbered drafts can be read and run again, and leave the numbers to publications', async () => {
  const tryOut = async (number: number) =>
    (await client.submitRun(edition('counted', number), { draft: true, numbered: false })).dag_version
  expect([await tryOut(1), await tryOut(2), await tryOut(1)]).toEqual([-1, -2, -1])
  expect(await client.registerDag(edition('counted', 2))).toMatchObject({ version: 1, is_new: true })
  expect([await tryOut(2), await tryOut(3)]).toEqual([1, -3])
  expect((await client.registerDag(edition('counted', 1))).version).toBe(2)
  expect((await client.listDagVersions('counted')).items.map(({ version }) => version)).toEqual([2, 1])
  expect((await client.getDagVersion('counted', -3)).source).toBe(edition('counted', 3))
  await site.waitFor((await client.runDag('counted', { version: -3, draft: true })).id, 'succeeded')
})

test('each publication of a version keeps its comment', async () => {
  await client.registerDag(edition('told', 1), { comment: 'first' })
  await client.registerDag(edition('told', 2))
  await client.registerDag(edition('told', 1), { comment: '撤销' })
  expect((await client.listDagVersions('told')).items).toMatchObject([
    { publications: [{ by: expect.any(String) }] },
    { publications: [{ comment: 'first' }, { comment: '撤销' }] },
  ])
})

test('a dry run reports a publication and stores nothing', async () => {
  const plan = await client.registerDag(fileOf('planned', yearly).source, { dry_run: true })
  expect(plan).toMatchObject({ dry_run: true, version: 1, schedule: { change: 'created' } })
  expect(await site.store.findDagHead('planned')).toBeNull()
  expect(await site.store.findSchedule('planned')).toBeNull()
})

test('the first publication of an older draft is no rollback', async () => {
  const apply = async (number: number) =>
    (await client.applyDags({ project: 'late', documents: [fileOf('late', `timeout: ${1_000 + number}`)] }))
      .dags[0]?.change
  await client.submitRun(edition('late', 1), { draft: true })
  expect([await apply(2), await apply(1), await apply(2), await apply(1)]).toEqual([
    'new',
    'changed',
    'changed',
    'rolled_back',
  ])
})
