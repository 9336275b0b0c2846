/** Compares the plan that the dialog "Run again" shows with what then happens, for each of its choices. */
import { buildTopology } from '@celeriac/broker'
import { createClient, type Client } from '@celeriac/client'
import type { RunPlanView } from '@celeriac/contracts'
import { silentLogger } from '@celeriac/runtime'
import { failed } from '@celeriac/testkit'
import { changeRuns } from '@celeriac/workflows'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { planAgain } from '../../../web/src/run/again/plan-again.ts'
import { callerOf, deploys, Installation, patience } from './installation.ts'

const site = new Installation()
let api: Client
beforeAll(async () => {
  await site.startOnPostgres()
  api = createClient(site.access)
})
afterAll(() => site.stop())

const upload = (value: number) => site.call('POST', 'datasets?id=1&replace=true', `n\n${value}\n`, 'text/csv')
const ids = ['read', 'clean', 'side', 'deploy']
const documentOf = (name: string, alias: string, query = 'SELECT 1'): string =>
  JSON.stringify({
    name,
    schedule: '0 2 1 1 *',
    parameters: { n: 1 },
    dag: {
      operator_details: {
        read: { algo_name: 'read_file', params: { dataset: 1 } },
        clean: { algo_name: 'sql', params: { query }, depends_on: 'read' },
        side: { algo_name: 'sql', params: { query: 'SELECT ${{ parameters.n }}' } },
        deploy: {
          algo_name: 'algo_local_model_import',
          params: { name, alias },
          depends_on: ['clean', 'side'],
        },
      },
    },
  })

const finish = (id: string) =>
  vi.waitFor(async () => {
    const run = await api.getRun(id)
    expect(run.finished_at).not.toBeNull()
    return run
  }, patience)

const starts = {
  hand: async (name: string) => (await api.runDag(name, {})).id,
  draft: async (name: string) => (await api.runDag(name, { draft: true })).id,
  backfill: async (name: string) =>
    (await api.backfillDag(name, { from: '2024-01-01', to: '2024-01-01' })).items[0]!.run_id!,
}

let count = 0
async function failOnce(origin: keyof typeof starts, alias = 'champion') {
  const name = `again${++count}`
  await upload(count)
  await site.call('POST', 'dags', documentOf(name, alias))
  site.scripts.set('deploy', deploys(name, alias)).set('clean', () => failed(false))
  const run = await finish(await starts[origin](name))
  site.scripts.delete('clean')
  return run
}

async function expectAsPlanned(plan: RunPlanView, source: string, start: () => Promise<{ id: string }>) {
  const earlier = new Set(ids.flatMap((id) => site.attempts(source, id)))
  const run = await finish((await start()).id)
  const executed = ids.filter((id) => site.attempts(run.id, id).some((each) => !earlier.has(each)))
  const planned = plan.operators.filter(({ action }) => action === 'run').map(({ id }) => id)
  expect(planned.toSorted()).toEqual(executed.toSorted())

  const read = site.attempts(run.id, 'read').at(-1) ?? site.attempts(source, 'read').at(-1)!
  const { uri } = read.datasets[1] as { uri: string }
  const { sha256 } = await site.call('GET', 'datasets/1')
  expect(plan.datasets).toMatchObject([
    { is_read: executed.includes('read'), is_current: uri.includes(sha256) },
  ])
  expect(uri).toContain(plan.datasets![0]!.sha256)

  const deployment = plan.effects!.find(({ kind }) => kind === 'deployment')?.deployment
  expect(deployment !== undefined).toBe(executed.includes('deploy'))
  if (deployment === undefined) return
  expect(deployment.held).toBe(run.held_versions?.[0]?.reason)
  const reader = { algo_name: 'load_model', params: { model: run.dag_name } }
  const document = JSON.stringify({ dag: { operator_details: { reader } } })
  const [served] = (await api.getRun((await api.submitRun(document, { name: 'reader' })).id)).models ?? []
  const { items: versions } = await site.call('GET', `models?name=${run.dag_name}`)
  const newest = Math.max(...versions.map(({ version }: { version: number }) => version))
  expect(deployment.is_served).toBe(served?.version === newest)
}

const scopes = ['failed', 'from', 'only', 'to', 'all'] as const
const changes = ['nothing', 'older data', 'current data', 'version', 'values', 'later run'] as const
test.each([
  ...scopes.flatMap((scope) => changes.map((change) => ['hand', scope, change] as const)),
  ...(['draft', 'backfill'] as const).flatMap((origin) =>
    (['nothing', 'current data', 'aliases'] as const).map((change) => [origin, 'failed', change] as const),
  ),
  ['hand', 'failed', 'other champion'] as const,
  ['backfill', 'all', 'separate'] as const,
])('a %s run is run again as planned: %s, with %s', async (origin, scope, change) => {
  const run = await failOnce(origin, change === 'other champion' ? 'candidate' : 'champion')
  const name = run.dag_name
  if (change.endsWith('data')) await upload(-count)
  if (change === 'version') await site.call('POST', 'dags', documentOf(name, 'champion', 'SELECT 2'))
  if (change === 'later run') await finish(await starts.hand(name))
  if (change === 'other champion') {
    await finish(await starts.backfill(name))
    await site.call('POST', `models/${name}/promote`, { version: 1 })
  }
  const again = await planAgain(api, run, await api.getDag(name), {
    scope,
    operators: ['clean'],
    parameters: change === 'values' ? { n: 2 } : {},
    wantsCurrentData: change === 'current data',
    isSeparate: change === 'separate',
    options: change === 'aliases' ? { move_aliases: true } : {},
  })
  if (change === 'current data' && scope !== 'only') expect(again.plan.datasets![0]!.is_current).toBe(true)
  await expectAsPlanned(again.plan, run.id, () =>
    again.way === 'rerun' ? api.rerunRun(run.id, again.body) : api.runDag(name, again.body),
  )
})

test('a plan is refused where the rerun is, and leaves out what a failure still holds back', async () => {
  const run = await failOnce('hand')
  await expect(api.planRerun(run.id, { from: 'deploy' })).rejects.toThrow('because clean has failed')
  const plan = await api.planRerun(run.id, { from: 'side' })
  expect(plan.operators.find(({ id }) => id === 'clean')?.action).toBe('leave_out')
  await expectAsPlanned(plan, run.id, () => api.rerunRun(run.id, { from: 'side' }))
})

test('the plans of a bulk change and of a backfill say what is served', async () => {
  const { id, dag_name: name } = await failOnce('backfill')
  await upload(-count)
  await site.call('POST', 'dags', documentOf(name, 'champion', 'SELECT 2'))
  const effects = [{ operator_id: 'deploy', deployment: { held: 'backfill', is_served: false } }]
  for (const newest of [false, true]) {
    const { items } = await api.changeRuns({
      action: 'rerun',
      runs: [id],
      newest,
      dry_run: true,
      details: true,
    })
    expect(items).toMatchObject([{ effects, datasets: [{ is_current: newest }] }])
  }
  const range = { from: '2023-01-01', to: '2023-01-01', dry_run: true }
  expect(await api.backfillDag(name, range)).toMatchObject({ effects })
  expect(await api.backfillDag(name, { ...range, move_aliases: true })).toMatchObject({
    effects: [{ deployment: { is_served: true } }],
  })
})

test('the plan of a dry run names the effects, and marks those that the engine then skips', async () => {
  await site.call('POST', 'dags', callerOf('called', { algo_name: 'pass_through' }))
  const using = (algorithm: string, params: object) => ({ algo_name: algorithm, params })
  const cases = {
    table: [
      using('write_sql', { connection: 'shop', table: 'scores' }),
      'database',
      'shop · scores · append',
    ],
    file: [
      using('write_file', { path: '/out/${{ parameters.n }}-${{ parameters.token }}.csv' }),
      'file',
      '/out/1-***.csv',
    ],
    saved: [using('write_dataset', { id: 7 }), 'dataset', '7'],
    command: [{ command: { connection: 'dbt' } }, 'command', 'dbt'],
    request: [
      { http: { connection: 'crm', method: 'POST', path: '/sync' } },
      'request',
      'crm · POST · /sync',
    ],
    child: [{ run: 'called' }, 'dag', 'called'],
    task: [{ task: 'mail.send' }, 'task', 'mail.send'],
    code: [
      using('python', { code: 'def run(inputs, params, ctx): pass', inputs: [], outputs: [] }),
      'code',
      '',
    ],
  }
  const details = Object.fromEntries(Object.entries(cases).map(([id, [operator]]) => [id, operator]))
  const dag = {
    operator_rels: { rows: ['table', 'file', 'saved'] },
    operator_details: { rows: using('sql', { query: 'SELECT 1' }), ...details },
  }
  const document = JSON.stringify({ name: 'dry', parameters: { n: 1, token: 'hunter2' }, dag })
  const { effects = [] } = await api.planRun(document, { dry_run: true })
  const run = await finish((await api.submitRun(document, { dry_run: true })).id)
  expect(effects).toHaveLength(Object.keys(cases).length)
  for (const { operator_id: id, kind, target, is_skipped: isSkipped } of effects) {
    expect([kind, target]).toEqual(cases[id].slice(1))
    expect(isSkipped, id).toBe(run.operators.find((each) => each.id === id)?.state === 'skipped')
  }
  const table = effects.find(({ operator_id: id }) => id === 'table')
  expect(table?.appends).toBe('always')
  expect((await api.planRerun(run.id, { from: 'table' })).effects).toEqual([{ ...table, appends: 'once' }])
})

test('with complete, a bulk change has no time limit', async () => {
  const { id } = await failOnce('hand')
  const broker = await site.connect()
  onTestFinished(() => broker.stop())
  let now = 0
  const deps = {
    store: site.store,
    broker,
    topology: buildTopology(),
    logger: silentLogger(),
    newId: () => id,
    clock: { now: () => (now += 30_000) },
    admission: { gate: () => ({ isAdmitted: true }), kick() {} },
  }
  const request = { action: 'rerun', runs: [id], caller: { role: 'admin', scopes: ['read', 'run', 'admin'] } }
  const change = async (more: object) =>
    (await changeRuns({ ...request, ...more }, { ...deps, codeRole: 'admin' })).items
  expect(await change({})).toMatchObject([{ reason: 'time_limit' }])
  expect(await change({ complete: true })).toMatchObject([{ outcome: 'rerun' }])
  await site.waitFor(id, 'succeeded')
})

test('a plan hides the values of a sensitive child, and invents no run id', async () => {
  const call = { http: { connection: 'crm', path: '/${{ parameters.who }}/${{ run.id }}' } }
  await site.call('POST', 'dags', callerOf('inner', call, { parameters: { who: 'all' } }))
  await site.call(
    'POST',
    'dags',
    callerOf('outer', { run: { dag: 'inner', parameters: { who: 'hunter2' } }, sensitive: true }),
  )
  const { id } = await finish((await api.runDag('outer', { dry_run: true })).id)
  const [child = ''] = await site.childrenOf(id)
  const plan = await api.planRerun(child, { from: 'call' })
  expect(plan.effects).toHaveLength(1)
  expect(JSON.stringify(plan)).not.toContain('hunter2')
  const { effects } = await api.planDagRun('inner', {})
  expect(effects![0]!.target).toContain('/all/RUN_ID')
})
