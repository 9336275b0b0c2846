import { afterAll, beforeAll, expect, test } from 'vitest'
import { Installation, patience } from '../starts/installation.ts'

const site = new Installation()
beforeAll(() => site.startOnPostgres())
afterAll(() => site.stop())

const documentOf = (name: string, operator: object, top: object = {}) =>
  JSON.stringify({ name, ...top, dag: { operator_details: { only: operator } } })
const publish = (source: string) => site.call('POST', 'dags', source)
const python = { algo_name: 'python', params: { code: 'def run(): pass', inputs: [], outputs: ['table'] } }
const query = (text: string) => ({ algo_name: 'sql', params: { query: text } })

/** Makes the live version one that was stored with other defaults. `change` is SQL on its plan. */
async function makeOld(name: string, change = 'plan', source?: string) {
  await site.sql(
    `update dag_versions set plan = ${change}, source = coalesce($2, source), content_hash = md5(content_hash), source_changes = null
    where dag_id = (select id from dags where name = $1)`,
    [name, source ?? null],
  )
}
const early = "(plan - 'revision' - 'parameters' - 'scheduleValues')"
const withoutFrames = `${early} #- '{operators,0,params,frames}'`

async function listChanged(name: string) {
  await expect.poll(() => site.attentionStore.listUnreviewedVersions(1), patience).toEqual([])
  const { items } = await site.call('GET', 'attention')
  return items.filter(({ kind, subject }) => kind === 'changed_source' && subject === name)
}

test('a source whose stored plan is still the same gets no new version, and is not listed', async () => {
  const source = documentOf('same', python)
  await publish(source)
  await makeOld('same')
  await site.restart()
  expect(await listChanged('same')).toEqual([])
  expect(await publish(source)).toMatchObject({ version: 1 })
})

test('a plan that only lacks what has no effect on it is not listed', async () => {
  await publish(documentOf('harmless', { ...python, params: { ...python.params, outputs: [] } }))
  await makeOld('harmless', withoutFrames)
  await site.restart()
  expect(await listChanged('harmless')).toEqual([])
})

test('a version on plain frames is listed once, and is replaced only by a document that chooses', async () => {
  const source = documentOf('framed', python)
  await publish(source)
  await makeOld('framed', withoutFrames)
  await site.restart()
  const [item, ...others] = await listChanged('framed')
  expect([item.message, others]).toEqual(['only would get pandas frames instead of plain ones', []])
  await site.call('PUT', `attention/${item.id}/acknowledgement`, {})
  await site.restart()
  expect(await listChanged('framed')).toEqual([])

  const edited = documentOf('framed', python, { description: 'edited' })
  for (const each of [source, edited]) await expect(publish(each)).rejects.toThrow('frames: plain')
  expect(await site.call('POST', 'dags/validate', edited)).toMatchObject({ valid: false })
  const applied = await site.call('POST', 'applies', {
    project: 'shop',
    documents: [{ file: 'framed.yaml', source: edited }],
  })
  expect(applied).toMatchObject({ applied: false, problems: [{ path: 'frames' }] })

  expect(await publish(documentOf('framed', python, { frames: 'pandas' }))).toMatchObject({ version: 2 })
  expect(await publish(edited)).toMatchObject({ version: 3 })
  // A rollback to the first text would not compute what that version did.
  await expect(publish(source)).rejects.toThrow('frames: plain')
})

test('a stored document with an unknown key still runs, and is listed until it is published again', async () => {
  const source = documentOf('typo', query('SELECT 1'))
  await publish(source)
  await makeOld('typo', early, documentOf('typo', { ...query('SELECT 1'), wehn: false }))
  await site.restart()
  expect(await listChanged('typo')).toMatchObject([
    { version: 1, message: 'it would be refused with unknown_key at dag.operator_details.only.wehn' },
  ])
  await site.waitFor((await site.call('POST', 'dags/typo/runs', {})).id, 'succeeded')
  await publish(source)
  expect(await listChanged('typo')).toEqual([])
})

test('a plan that holds a reference as text runs by hand, but not on its schedule until it is published again', async () => {
  const text = "SELECT '${{ run.due_date }}'"
  const source = documentOf('dated', query(text), { schedule: '0 2 1 1 *' })
  await publish(source)
  await makeOld('dated', `${early} #- '{operators,0,templates}'`)
  await site.restart()
  expect(await listChanged('dated')).toMatchObject([
    { message: expect.stringMatching(/^no schedule or backfill can start.*filled in$/) },
  ])
  const { id } = await site.call('POST', 'dags/dated/runs', {})
  await site.waitFor(id, 'succeeded')
  expect(site.attempts(id, 'only')[0]?.params['query']).toBe(text)

  const trigger = () => site.call('POST', 'schedules/dated/trigger', {}).then(JSON.stringify, String)
  const backfill = () => site.call('POST', 'dags/dated/backfill', { from: '2025-01-01', to: '2026-01-02' })
  expect(await trigger()).toContain('publish the DAG again')
  await expect(site.call('POST', 'dags/dated/runs', { due_at: '2025-01-01' })).rejects.toThrow(
    'publish the DAG again',
  )
  await expect(backfill()).rejects.toThrow('publish the DAG again')
  expect(await publish(source)).toMatchObject({ version: 2 })
  expect(await trigger()).not.toContain('publish the DAG again')
  await backfill()
})

test('a viewer cannot read a bundle that may hold ignored files, or an edited copy of it', async () => {
  const { secret } = await site.call('POST', 'tokens', { name: 'reader', role: 'viewer' })
  const asViewer = (id: string) =>
    site.call('GET', `bundles/${id}`, undefined, undefined, { authorization: `Bearer ${secret}` })
  async function apply(files: object, commit?: string): Promise<string> {
    const { id } = await site.call('POST', 'bundles', { files })
    const source = documentOf('packed', { algo_name: 'python', params: { file: 'main.py', bundle: id } })
    const documents = [{ file: 'packed.yaml', source }]
    expect((await site.call('POST', 'applies', { project: 'packed', documents, commit })).applied).toBe(true)
    return id
  }
  const ignored = { 'local_settings.py': 'HOST = "a"' }
  const old = await apply({ 'main.py': '# first', ...ignored })
  await site.store.addUnscreenedBundle(old)
  await expect(asViewer(old)).rejects.toThrow('403')
  expect((await site.call('GET', `bundles/${old}`)).files).toMatchObject(ignored)

  expect((await asViewer(await apply({ 'main.py': '# first' }, 'abc1234'))).files).toEqual({
    'main.py': '# first',
  })
  await asViewer(await apply({ 'main.py': '# rewritten' }))
  await expect(
    asViewer(await apply({ 'main.py': '# pulled', 'local_settings.py': 'HOST = "a" # edited' })),
  ).rejects.toThrow('403')
})
