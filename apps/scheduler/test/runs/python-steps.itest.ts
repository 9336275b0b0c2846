import { silentLogger } from '@celeriac/runtime'
import { createHash } from 'node:crypto'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { removeUnusedBundle } from '../../src/housekeeping/loose-files.ts'
import { defaultBatches, RetentionPass } from '../../src/housekeeping/retention-pass.ts'
import { tokenOf } from '../api/a-token.ts'
import { startApi, token as admin, type Harness } from '../api/api-harness.ts'
import { RetentionHarness } from '../housekeeping/retention-harness.ts'

let kept: RetentionHarness
let api: Harness
let editor: string

beforeAll(async () => {
  kept = await RetentionHarness.open()
  api = await startApi({ store: kept.store })
  editor = await tokenOf(api.store, 'editor', { kind: 'api', role: 'editor', scopes: ['read', 'run'] })
})
afterAll(async () => {
  await api.close()
  await kept.close()
})

const post = (path: string, body: object | string, token = admin, server = api) =>
  server.call('POST', `/api/v1/${path}`, {
    token,
    type: typeof body === 'string' ? 'application/yaml' : 'application/json',
    body: typeof body === 'string' ? body : JSON.stringify(body),
  })
const upload = async (files: object): Promise<string> => (await post('bundles', { files })).body.id
const pathOf = (id: string): string => join(api.directory, 'artifacts', 'bundles', `${id}.json`)

const documentOf = (name: string, step: Record<string, unknown>, other = 'one'): string =>
  [
    `name: ${name}`,
    'dag:',
    '  operator_rels: {}',
    '  operator_details:',
    `    ${other}: {algo_name: pass_through}`,
    '    step:',
    '      algo_name: python',
    '      params:',
    ...Object.entries(step).map(([key, value]) => `        ${key}: ${JSON.stringify(value)}`),
  ].join('\n')

test('a bundle is stored under the hash of its bytes, whatever the order and encoding of its files', async () => {
  const binary = { base64: Buffer.from([0, 255, 1]).toString('base64') }
  const files = { 'b.py': '\uFEFF# 数据\r\n', 10: '', 'x.bin': binary }
  const first = await post('bundles', { files })
  const asBase64 = { base64: Buffer.from(files['b.py']).toString('base64') }
  const again = await post('bundles', { files: { 'x.bin': binary, 'b.py': asBase64, 10: '' } })
  expect([first.status, again.status, again.body]).toEqual([201, 200, first.body])
  const { id } = first.body
  expect(
    createHash('sha256')
      .update(await readFile(pathOf(id)))
      .digest('hex'),
  ).toBe(id)
  await writeFile(pathOf(id), 'damaged')
  expect((await api.call('GET', `/api/v1/bundles/${id}`)).body.code).toBe('NOT_FOUND_BUNDLE')
  await upload(files)
  expect((await api.call('GET', `/api/v1/bundles/${id}`)).body).toEqual({ id, files })
})

test.each([{ '../a.py': '' }, { 'a.py': '', 'A.py': '' }, { a: { base64: '!' } }, { a: '\uD800' }])(
  'the files %j are refused',
  async (files) => expect((await post('bundles', { files })).status).toBe(400),
)

test('the files of a bundle are counted before any is checked', async () => {
  const filesOf = (count: number, base64: string) =>
    Object.fromEntries(Array.from({ length: count }, (_, index) => [`f${index}`, { base64 }]))
  const { status, body } = await post('bundles', { files: filesOf(5_001, '!') })
  expect([status, JSON.stringify(body)]).toEqual([400, expect.stringContaining('1 to 5000 files')])
  expect((await post('bundles', { files: filesOf(5_000, 'AA==') })).status).toBe(201)
})

test("a bundle of Spark's Python is code, which must exist and which no run can choose", async () => {
  const bundle = await upload({ 'a.py': '# on Spark' })
  const register = async (step: Record<string, unknown>, token = admin) => {
    const document = documentOf('on-spark', step).replace('algo_name: python', 'algo_name: spark_python')
    return (await post('dags', `parameters: {which: x}\n${document}`, token)).status
  }
  expect(await register({ file: '/srv/a.py' }, editor)).toBe(201)
  expect(await register({ file: 'a.py', bundle }, editor)).toBe(403)
  const which = '${{ parameters.which }}'
  for (const step of [{ file: 'b.py' }, { bundle: 'f'.repeat(64) }, { file: which }, { bundle: which }])
    expect(await register({ file: 'a.py', bundle, ...step }), JSON.stringify(step)).toBe(422)
  expect(await register({ file: 'a.py', bundle })).toBe(201)
})

test('a missing bundle or file is a problem at its line', async () => {
  const bundle = await upload({ 'a.py': '' })
  for (const [step, line] of [
    [{ file: 'a.py', bundle: 'f'.repeat(64) }, 10],
    [{ file: 'b.py', bundle }, 9],
  ] as const) {
    const problems = [{ code: 'unknown_bundle', line }]
    expect(await post('dags', documentOf('missing', step))).toMatchObject({ status: 422, body: { problems } })
    expect((await post('dags/validate', documentOf('missing', step))).body).toMatchObject({
      valid: false,
      problems,
    })
  }
})

test.each(['dags', 'runs', 'runs?draft=true', 'runs?only=one'])(
  'an editor cannot send code to %s',
  async (path) => {
    const hidden =
      'x-step: &s {algo_name: algo_local_python, params: {code: x}}\nname: refused\ndag: {operator_rels: {}, operator_details: {one: {<<: *s}}}'
    for (const document of [documentOf('refused', { code: 'x' }), hidden]) {
      const { status, body } = await post(path, document, editor)
      expect([status, body.detail]).toEqual([
        403,
        expect.stringContaining('ask an admin to register the DAG'),
      ])
    }
    expect(await api.store.findDagVersion({ idOrName: 'refused', version: 1 })).toBeNull()
  },
)

test('an editor runs and edits a DAG as long as its code stays, and the audit log has the code', async () => {
  const files = { 'a.py': 'approved' }
  const step = { file: 'a.py', bundle: await upload(files) }
  await post('dags', documentOf('shared', { code: 'first' }))
  await post('dags', documentOf('shared', step))
  const statusOf = async (path: string, body: object | string) => (await post(path, body, editor)).status
  expect(await statusOf('dags/shared/runs', {})).toBe(202)
  expect(await statusOf('bundles', { files })).toBe(200)
  expect(await statusOf('dags', documentOf('shared', { ...step, params: { n: 1 } }, 'two'))).toBe(201)
  expect(await statusOf('dags', documentOf('shared', { code: 'first' }, 'two'))).toBe(201)
  const foreign = await upload({ 'a.py': 'of another DAG' })
  for (const change of [{ function: 'system' }, { requirements: ['x'] }, { bundle: foreign }])
    expect(await statusOf('dags', documentOf('shared', { ...step, ...change }))).toBe(403)
  expect(await statusOf('dags', documentOf('copy', step))).toBe(403)
  expect(await statusOf('bundles', { files: { 'a.py': 'changed' } })).toBe(403)
  const { items } = (await api.call('GET', '/api/v1/audit?limit=100')).body
  const outcomes = (action: string, target?: string) =>
    items
      .filter((entry) => entry.action === action && (target ?? entry.target) === entry.target)
      .map(({ outcome }) => outcome)
  expect(outcomes('code.submit', 'shared').toSorted()).toEqual(['failed', 'failed', 'failed', 'ok', 'ok'])
  expect(outcomes('bundle.upload')).toContain('failed')
})

test('the values of a run reach only the params of a step, never its code', async () => {
  const reference = '${{ parameters.x }}'
  const withValue = (step: Record<string, unknown>) => `parameters: {x: a}\n${documentOf('valued', step)}`
  for (const step of [{ requirements: [reference] }, { function: reference }, { bundle: reference }])
    expect((await post('dags', withValue({ code: 'x', ...step }))).status).toBe(422)
  await post('dags', withValue({ code: reference, params: { x: reference } }))
  const { plan } = (await api.store.findDagVersion({ idOrName: 'valued' }))!
  expect(plan.operators.flatMap(({ templates = [] }) => templates.map(({ path }) => path))).toEqual([
    ['params', 'params', 'x'],
  ])
})

test('a schedule cannot forge an operator through a built-in task', async () => {
  const target = { task: 'celery.chain', kwargs: { tasks: [{ task: 'celeriac.run_operator' }] } }
  await post('schedules', { name: 'forged', when: { every: '1h' }, target }, editor)
  const { body } = await post('schedules/forged/trigger', {}, editor)
  expect(body.code).toBe('VALIDATION_SCHEDULE_INVALID')
})

test.each([
  ['editor', 201, () => editor],
  ['none', 403, () => admin],
] as const)('with the code role %s, new code gets %d', async (codeRole, status, token) => {
  const other = await startApi({ store: kept.store, codeRole })
  try {
    expect((await post('dags', documentOf(codeRole, { code: 'x' }), token(), other)).status).toBe(status)
    expect((await post('bundles', { files: { 'a.py': '' } }, token(), other)).status).toBe(status)
  } finally {
    await other.close()
  }
})

const ageNotes = () => kept.database.sql(`update loose_files set noted_at = now() - interval '31 days'`)

test('retention removes only the old bundles that no DAG version names', async () => {
  const [named, unused] = [await upload({ 'a.py': 'named' }), await upload({ 'a.py': 'unused' })]
  await post('runs?draft=true', documentOf('retained', { file: 'a.py', bundle: named }))
  await ageNotes()
  const fresh = await upload({ 'a.py': 'fresh' })
  const { signal } = new AbortController()
  const deps = {
    ...api.deps,
    logger: silentLogger(),
    batches: defaultBatches,
    policy: {},
    signal,
    breathe: async () => {},
  }
  await new RetentionPass(deps, {
    runs: 0,
    logs: null,
    artifacts: null,
    audit: null,
    modelVersions: null,
  }).run()
  const left = await readdir(join(pathOf(named), '..'))
  expect([named, fresh, unused].map((id) => left.filter((name) => name.startsWith(id)).length)).toEqual([
    1, 1, 0,
  ])
})

test('a bundle that is registered while retention removes it stays', async () => {
  const bundle = await upload({ 'a.py': 'raced' })
  await ageNotes()
  const notes = await api.store.claimLooseFiles({ kind: 'bundle', ageMs: 1_000, limit: 100 })
  const note = notes.find(({ key }) => key === bundle)!
  expect((await post('dags', documentOf('raced', { file: 'a.py', bundle }))).status).toBe(201)
  expect([note.isNamed, await removeUnusedBundle(note, api.deps)]).toEqual([false, false])
  expect((await api.call('GET', `/api/v1/bundles/${bundle}`)).status).toBe(200)
})
