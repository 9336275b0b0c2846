/** DAGs that call each other, on a whole scheduler that allows one active run and two open ones. */
import { artifactLayout, exists, objectAt } from '@celeriac/artifacts'
import { failed, succeeded } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { removeRunFiles } from '../../src/housekeeping/run-files.ts'
import { callerOf, deploys, documentOf, Installation, patience } from './installation.ts'

const site = new Installation({ maxActiveRuns: 1, maxOpenRuns: 2 })
beforeAll(() => site.startOnPostgres())
afterAll(() => site.stop())

const register = (document: string) => site.call('POST', 'dags', document)
const run = async (name: string, body: object = {}): Promise<string> =>
  (await site.call('POST', `dags/${name}/runs`, body)).id
const finish = async (name: string, body?: object) => site.waitFor(await run(name, body), 'succeeded')
const takesShop = (name: string, top: object = {}) =>
  documentOf(
    name,
    { schedule: undefined, parameters: { shop: { type: 'integer' } }, ...top },
    { params: { query: 'SELECT ${{ parameters.shop }}' } },
  )

test('nested children get their items, and the overall limits do not hold them', async () => {
  await register(takesShop('shop', { max_active_runs: 1 }))
  await register(
    callerOf('shops', { run: { dag: 'shop', parameters: { shop: '${{ item }}' } }, for_each: [7, 8, 9] }),
  )
  await register(callerOf('all', { run: 'shops' }))
  const [middle] = await site.childrenOf((await finish('all')).id)
  const queries = (await site.childrenOf(middle!, 3)).map(
    (id) => site.attempts(id, 'shop')[0]?.params['query'],
  )
  expect(queries).toEqual([7, 8, 9].map((shop) => expect.stringContaining(` ${shop}`)))
})

test('a run that only waits lets another one start', async () => {
  await register(callerOf('idle', { wait: '1h' }))
  await register(documentOf('busy'))
  const idle = await site.waitFor(await run('idle'), 'running')
  await finish('busy')
  await site.call('POST', `runs/${idle.id}/cancel`)
  await site.waitFor(idle.id, 'cancelled')
})

test.each([
  ['takes the pool and the priority of its parent', {}, { pool: 'nightly', priority: 35 }],
  ['keeps the pool of its own document', { pool: 'warehouse' }, { pool: 'warehouse', priority: undefined }],
])('a child %s', async (_what, top, expected) => {
  await site.call('PATCH', 'pools/nightly', { max_running: 5 })
  await register(documentOf('pooled', top))
  await register(callerOf('pools', { run: 'pooled', priority: 5 }))
  const [child] = await site.childrenOf((await finish('pools', { pool: 'nightly', priority: 30 })).id)
  const { pool, priority } = await site.call('GET', `runs/${child}`)
  expect({ pool, priority }).toEqual(expected)
})

test('a rerun calls the version that was the newest when its run was created, and never a draft', async () => {
  await register(documentOf('edited'))
  await site.waitFor(
    (await site.call('POST', 'runs?draft=true', `${documentOf('edited')}\n# draft`)).id,
    'succeeded',
  )
  await register(callerOf('pins', { run: 'edited' }))
  site.scripts.set('edited', () => failed(false))
  const { id } = await site.waitFor(await run('pins'), 'failed')
  site.scripts.delete('edited')
  await register(`${documentOf('edited')}\n# later`)
  await site.call('POST', `runs/${id}/rerun`, { from: 'call' })
  await site.waitFor(id, 'succeeded')
  const children = [...(await site.childrenOf(id, 2)), ...(await site.childrenOf((await finish('pins')).id))]
  const heads = await Promise.all(children.map((child) => site.store.findRunHead(child)))
  expect(heads.map((head) => head?.dagVersion)).toEqual([1, 1, 3])
})

test('the child of a backfill has its times, but does not stand for that due time of its own DAG', async () => {
  const day = { from: '2024-01-01', to: '2024-01-01' }
  await register(documentOf('daily'))
  await register(callerOf('fills', { run: 'daily' }))
  const [{ run_id: id }] = (await site.call('POST', 'dags/fills/backfill', day)).items
  const { context } = await site.waitFor(id, 'succeeded')
  expect((await site.call('GET', `runs/${(await site.childrenOf(id))[0]}`)).context).toEqual(context)
  const own = await site.call('POST', 'dags/daily/backfill', { ...day, dry_run: true })
  expect(own.items).toMatchObject([{ action: 'run' }])
})

test('the child of an older scheduled run leaves the alias with the later one', async () => {
  await register(documentOf('model'))
  await register(callerOf('trains', { run: 'model' }))
  site.scripts.set('model', deploys('model', 'champion'))
  const fire = async () =>
    (await site.waitFor((await site.call('POST', 'schedules/trains/trigger')).run_id, 'succeeded')).id
  const older = await fire()
  await fire()
  await site.call('POST', `runs/${older}/rerun`, { from: 'call' })
  const [, again] = await site.childrenOf(older, 2)
  await expect
    .poll(() => site.store.listHeldVersions(again!), patience)
    .toMatchObject([{ reason: 'older_due_time' }])
  await site.waitFor(older, 'succeeded')
})

test('a missing data set of the child fails the operator and names the data set', async () => {
  await register(callerOf('reads', { algo_name: 'algo_local_read_file', params: { data_id: 404 } }))
  await register(callerOf('needs', { run: 'reads' }))
  expect((await site.waitFor(await run('needs'), 'failed')).operators[0].error).toMatchObject({
    code: 'VALIDATION_DATASET_MISSING',
    message: expect.stringMatching(/^reads cannot be started: .* data set 404/),
  })
})

test('the files of items and their list are retired, and those of a child only while its parent is old', async () => {
  const operators = {
    each: { algo_name: 'algo_local_sql', params: { query: 'SELECT 1' }, for_each: [1] },
    after: { algo_name: 'algo_local_pass_through' },
  }
  await register(
    JSON.stringify({
      name: 'files',
      dag: { operator_details: operators, operator_rels: { each: ['after'] } },
    }),
  )
  await register(callerOf('keeps', { run: 'files' }))
  const parent = await finish('keeps')
  const [child = ''] = await site.childrenOf(parent.id)
  const [collector] = site.attempts(child, 'each')
  const artifacts = artifactLayout(collector!.artifactRoot)
  const files = [
    collector!.params['list_uri'] as string,
    `${site.attempts(child, 'each.0')[0]!.outputPrefix}/0`,
  ]
  await objectAt(files[1]!).store.put('0', 'a table')
  const remaining = async () => {
    const limits = { runs: null, logs: null, artifacts: Infinity, audit: null, modelVersions: null }
    await removeRunFiles({ runId: child, kind: 'artifacts' }, limits, { store: site.store, artifacts })
    return Promise.all(files.map(exists))
  }
  let release!: () => void
  const released = new Promise<void>((resolve) => (release = resolve))
  site.scripts.set('after', () => released.then(succeeded))
  await site.call('POST', `runs/${parent.id}/rerun`, { from: 'call' })
  await site.childrenOf(parent.id, 2)
  expect(await remaining()).toEqual([true, true])
  release()
  await site.waitFor(parent.id, 'succeeded')
  expect(await remaining()).toEqual([false, false])
})

async function refusalOf(name: string, call: string) {
  const document = `name: ${name}\ndag:\n  operator_details:\n    call:\n      run: ${call}\n`
  const error = await register(document).catch((refusal: Error) => refusal.message)
  return JSON.parse(error.slice(error.indexOf('{'))).problems
}

test.each([
  ['{ dag: nowhere }', 'unknown_dag', 'dag', 19, 'there is no DAG nowhere'],
  ['{ dag: strict }', 'missing_parameter', 'parameters.shop', 7, 'needs a value for shop (integer)'],
  [
    '{ dag: strict, parameters: { shop: x } }',
    'invalid_value',
    'parameters.shop',
    47,
    'for the DAG strict, shop',
  ],
  [
    '{ dag: strict, parameters: { shop: 1, shops: 1 } }',
    'unknown_parameter',
    'parameters.shops',
    57,
    'mean shop?',
  ],
  [
    '{ dag: strict, parameters: { shop: 1 }, output: frist }',
    'unknown_operator',
    'output',
    60,
    'mean first?',
  ],
  ['{ dag: refused }', 'dag_cycle', 'dag', 19, 'refused → refused'],
])('registration refuses run: %s', async (call, code, path, column, message) => {
  await register(takesShop('strict'))
  expect(await refusalOf('refused', call)).toMatchObject([
    {
      code,
      line: 5,
      column,
      path: `dag.operator_details.call.run.${path}`,
      message: expect.stringContaining(message),
    },
  ])
})

test('registration refuses a ninth level, and a cycle through other DAGs', async () => {
  await register(documentOf('level-0'))
  for (let level = 1; level <= 8; level++)
    await register(callerOf(`level-${level}`, { run: `level-${level - 1}` }))
  expect(await refusalOf('level-9', 'level-8')).toMatchObject([{ code: 'nesting_too_deep', line: 5 }])
  expect(await refusalOf('level-0', 'level-2')).toMatchObject([
    { code: 'dag_cycle', message: expect.stringContaining('level-0 → level-2 → level-1 → level-0') },
  ])
})
