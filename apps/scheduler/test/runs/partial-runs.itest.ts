import { pathOf } from '@celeriac/artifacts'
import type { RunPlanView, RunView } from '@celeriac/contracts'
import { runTimes } from '@celeriac/dag'
import { chainPlan } from '@celeriac/testkit'
import { submitSelection } from '@celeriac/workflows'
import { randomUUID } from 'node:crypto'
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { removeDeadCachePointers } from '../../src/housekeeping/cache-pointers.ts'
import { removeLooseFile } from '../../src/housekeeping/loose-files.ts'
import {
  changesBetween,
  definitionOf,
} from '../../../../packages/workflows/src/runs/partial/operator-changes.ts'
import { startApi, type Answer, type Harness } from '../api/api-harness.ts'

let api: Harness
beforeAll(async () => {
  api = await startApi()
  await api.engine.start()
})
afterAll(() => api.close())

const ids = ['a', 'b', 'c', 'd']
const document = (name: string, seconds = '1'): string => `
name: ${name}
parameters: { pause: { type: number, default: 1 } }
dag:
  operator_list: [a, b, c, d]
  operator_details:
    a: { algo_name: algo_local_test_sleep, params: { seconds: ${seconds} } }
    b: { algo_name: algo_local_pass_through, depends_on: [a] }
    c: { algo_name: algo_local_pass_through, depends_on: [b], cache: true }
    d: { algo_name: algo_local_pass_through, depends_on: [c] }
`
const send = (path: string, body: string): Promise<Answer> =>
  api.call('POST', `/api/v1/${path}`, { type: 'application/yaml', body })
const ask = (path: string, body: object, headers = {}): Promise<Answer> =>
  api.call('POST', `/api/v1/${path}`, { type: 'application/json', body: JSON.stringify(body), headers })
const runOf = async (id: string): Promise<RunView> => (await api.call('GET', `/api/v1/runs/${id}`)).body
const statesOf = async (id: string): Promise<string> =>
  (await runOf(id)).operators.map(({ state }) => state).join(' ')
const actionsOf = ({ body }: Answer): string =>
  (body as RunPlanView).operators.map(({ action }) => action).join(' ')
const portOf = (runId: string, operatorId: string, attempt = 1): string =>
  api.deps.artifacts.portUri({ runId, operatorId, attempt }, 0)
const runFolders = (): Promise<string[]> => readdir(join(pathOf(api.deps.artifacts.root), 'runs'))

async function writeArtifact(uri: string, fittedOn: string | null): Promise<void> {
  await mkdir(pathOf(uri), { recursive: true })
  await writeFile(join(pathOf(uri), 'data'), uri)
  const sidecar = `{"files":["data"],"classes":[1.0,9007199254740993],"fitted_on":${JSON.stringify(fittedOn)}}`
  await writeFile(join(pathOf(uri), 'sidecar.json'), sidecar)
  await writeFile(join(pathOf(uri), '..', '_committed.json'), '{}')
}

/** A run of a new DAG in which a and b have succeeded, and c goes on. */
async function halfway(seconds = '1', request = {}): Promise<{ name: string; source: string }> {
  const name = `dag-${randomUUID()}`
  await send('dags', document(name, seconds))
  const source: string = (await ask(`dags/${name}/runs`, request)).body.id
  await expect.poll(async () => (await runOf(source)).state).toBe('running')
  for (const [ordinal, id] of ids.slice(0, 2).entries()) {
    const uri = portOf(source, id)
    await writeArtifact(uri, id === 'a' ? null : portOf(source, 'a'))
    await api.engine.succeed(source, ordinal, { outputs: { '0': { type: 'Table', uri } } })
  }
  return { name, source }
}

test('a run takes what a running one has finished, and keeps it when that one is removed', async () => {
  const { name, source } = await halfway()
  const { id } = (await ask(`dags/${name}/runs`, { only: 'c' })).body
  await expect.poll(() => statesOf(id)).toBe('succeeded succeeded ready skipped')
  expect((await runOf(id)).operators[1]).toMatchObject({
    outputs: { '0': { uri: portOf(id, 'b') } },
    reuse: { kind: 'taken', run: source },
  })
  expect((await stat(pathOf(`${portOf(id, 'b')}/data`))).nlink).toBe(2)
  await rm(pathOf(api.deps.artifacts.runPrefix(source)), { recursive: true })
  expect(await readFile(pathOf(`${portOf(id, 'b')}/sidecar.json`), 'utf8')).toContain(
    `[1.0,9007199254740993],"fitted_on":"${portOf(id, 'a')}"`,
  )
  expect(await readFile(pathOf(`${portOf(id, 'a')}/data`), 'utf8')).toBe(portOf(source, 'a'))
  expect((await api.call('GET', `/api/v1/runs/${id}/operators/a/logs`)).body).toMatchObject({
    lines: [],
    complete: true,
  })
})

test('a rerun of a partial run does not start what was left out', async () => {
  const { name } = await halfway()
  const { id } = (await ask(`dags/${name}/runs`, { to: 'a' })).body
  await expect.poll(() => statesOf(id)).toBe('ready skipped skipped skipped')
  await api.engine.succeed(id, 0, {})
  await ask(`runs/${id}/rerun`, { from: 'a' })
  await expect.poll(() => statesOf(id)).toBe('ready skipped skipped skipped')
})

test('an attempt that only the lineage names is taken too', async () => {
  const { name, source } = await halfway()
  await writeArtifact(portOf(source, 'a', 7), null)
  await writeArtifact(portOf(source, 'b'), portOf(source, 'a', 7))
  const { id } = (await ask(`dags/${name}/runs`, { from: 'c' })).body
  const { fitted_on: uri } = JSON.parse(await readFile(pathOf(`${portOf(id, 'b')}/sidecar.json`), 'utf8'))
  expect(uri).toContain(`/runs/${id}/b/1/`)
  expect(await readFile(pathOf(`${uri}/data`), 'utf8')).toBe(portOf(source, 'a', 7))
})

test('the plan of a document registers nothing', async () => {
  const { name, source } = await halfway()
  const plan = await send('run-plans?from=b&to=c', `${document(name)}# edited\n`)
  expect([plan.body.reuse, actionsOf(plan)]).toEqual([source, 'take run run leave_out'])
  expect(plan.body.operators[2].cache).toBe(true)
  expect((await api.call('GET', `/api/v1/dags/${name}`)).body.version).toBe(1)
})

test('outputs of a changed operator are taken only from a named run, and never pass for fresh ones', async () => {
  const { name, source } = await halfway()
  const refused = await send('runs?from=c', document(name, '2'))
  expect([refused.status, refused.body.detail]).toEqual([
    409,
    expect.stringContaining('params.seconds (1 → 2)'),
  ])
  const { id } = (await send(`runs?from=c&reuse=${source}`, document(name, '2'))).body
  const { reasons } = (await api.call('GET', `/api/v1/runs/${id}/operators/a/explain`)).body
  expect(reasons).toMatchObject([{ code: 'taken' }, { code: 'taken_outdated' }])
  expect((await ask(`dags/${name}/run-plans`, { from: 'c' })).status).toBe(409)
  expect((await ask(`dags/${name}/run-plans`, { from: 'c', version: 1 })).body.reuse).toBe(source)
})

test('parameters are inherited, and one that changes an operator upstream is refused', async () => {
  const { name } = await halfway('"${{ parameters.pause }}"', { parameters: { pause: 5 } })
  expect((await ask(`dags/${name}/run-plans`, { from: 'c' })).body.context.parameters).toEqual({ pause: 5 })
  const refused = await ask(`dags/${name}/runs`, { from: 'c', parameters: { pause: 6 } })
  expect(refused.body.detail).toContain('params.seconds (5 → 6)')
})

test.each([
  [{}, 2],
  [{ pause: 5 }, 5],
])('after a run with the values %j, a default that is edited to 2 gives %i', async (parameters, pause) => {
  const { name } = await halfway('1', { parameters })
  const plan = await send('run-plans?from=c', document(name).replace('default: 1', 'default: 2'))
  expect(plan.body.context.parameters).toEqual({ pause })
})

test.each([
  ['algo_local_own', [{ field: 'parameters.region', was: '"north"', is: '"south"' }]],
  ['algo_local_pass_through', []],
])('a value that the document does not refer to changes %s in %j', (algoName, changes) => {
  const plan = chainPlan(1)
  const given = (region: string) => {
    const head = { id: 'run', datasets: {}, context: { ...runTimes(0), parameters: { region } } }
    return definitionOf({ ...plan.operators[0]!, algoName }, { plan, head }, api.deps.algorithms)
  }
  expect(changesBetween(given('north'), given('south'))).toEqual(changes)
})

test('retention removes the files that were taken for a run which was never stored', async () => {
  const { name } = await halfway()
  const { store } = api.deps
  const [runId, dag] = [randomUUID(), (await store.findDagVersion({ idOrName: name }))!]
  const dying = {
    ...api.deps,
    newId: () => runId,
    store: { ...store, createRun: () => Promise.reject(new Error('dead')) },
  }
  const submission = { dag, idempotencyKey: null, isVersionExplicit: false, submittedBy: 'ada' }
  await expect(submitSelection(submission, { from: ['c'] }, dying)).rejects.toThrow('dead')
  expect(await runFolders()).toContain(runId)
  for (const file of await store.claimLooseFiles({ kind: 'run', ageMs: -60_000, limit: 100 }))
    if (!file.isNamed) await removeLooseFile(file, api.deps)
  expect(await runFolders()).not.toContain(runId)
})

test('an operator never runs without its condition', async () => {
  const { name } = await halfway()
  const guarded = document(name).replace('cache: true', 'when: parameters.pause > 3')
  expect(actionsOf(await send('run-plans?only=c', guarded))).toBe('take take run leave_out run')
})

test.each([
  [{ from: 'x' }, 404, 'no operator x'],
  [{ from: 'd' }, 409, 'no outputs of c'],
  [{ from: 'c', to: 'a' }, 400, 'not on any path'],
  [{ only: ['a', 'c'] }, 400, 'b is between'],
  [{ only: 'a', to: 'b' }, 400, 'cannot be combined'],
  [{ from: 'b', reuse: 'nonsense' }, 404, 'no such run'],
])('%j is refused', async (request, status, words) => {
  const answer = await ask(`dags/${(await halfway()).name}/runs`, request)
  expect([answer.status, answer.body.detail]).toEqual([status, expect.stringContaining(words)])
})

test.each(['', '/data', '/sidecar.json'])(
  'without b/1/0%s no run is made and no file stays',
  async (file) => {
    const { name, source } = await halfway()
    await rm(pathOf(portOf(source, 'b') + file), { recursive: true })
    const before = await runFolders()
    expect((await ask(`dags/${name}/runs`, { from: 'c' })).body.code).toBe('CONFLICT_OUTPUTS_UNAVAILABLE')
    expect(await runFolders()).toEqual(before)
  },
)

test('an idempotency key stands for one selection', async () => {
  const { name } = await halfway()
  const submit = (request: object) => ask(`dags/${name}/runs`, request, { 'idempotency-key': name })
  const { id } = (await submit({ from: 'c' })).body
  const before = await runFolders()
  expect((await submit({ from: ['c'] })).body).toMatchObject({ id, is_new: false })
  for (const other of [{ from: 'b' }, {}])
    expect((await submit(other)).body.code).toBe('CONFLICT_IDEMPOTENCY_KEY')
  expect(await runFolders()).toEqual(before)
})

test('pointers of the cache go when their attempt has gone', async () => {
  const { source } = await halfway()
  const { artifacts } = api.deps
  const folder = join(pathOf(artifacts.root), 'cache', 'v2')
  await mkdir(folder, { recursive: true })
  for (const operatorId of ['a', 'd'])
    await writeFile(
      join(folder, operatorId.repeat(64)),
      artifacts.attemptPrefix({ runId: source, operatorId, attempt: 1 }),
    )
  await removeDeadCachePointers(artifacts, new AbortController().signal)
  expect(await readdir(folder)).toEqual(['a'.repeat(64)])
})
