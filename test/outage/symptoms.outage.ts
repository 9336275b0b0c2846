/** Plants every symptom of the runbooks' table that fits one platform. The tests build on each other. */
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { createSqlClient, TcpProxy } from '@celeriac/testkit'
import amqp from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../support/api-client.ts'
import { createFillableDisk } from '../support/fillable-disk.ts'
import { Platform } from '../support/platform.ts'
import { until } from '../support/until.ts'
import { plantedElsewhere, patiently, symptoms, Watch } from './watch.ts'

const watch = new Watch()
const planted = new Set(plantedElsewhere)
const tiles = [...new Set(symptoms.map(({ panel }) => panel))]
let platform, disk, broker, database, queues, scrape

const send = (method, path, body) =>
  platform.api.json(method, `/api/v1/${path}`, body && JSON.stringify(body))
const move = (team, kind, name) => send('POST', `teams/${team}/moves`, { objects: [{ kind, name }] })
const call = (name, queue = queues.shop) => send('POST', 'task-calls', { name, queue })
const publish = (document) => send('POST', 'dags', { source: JSON.stringify(document) })
const fault = (name) => join(platform.scratchDir, name)
const runToEnd = async (document) =>
  platform.api.waitFor((await platform.api.submit(JSON.stringify(document))).id, finalStates)
const dagOf = (name, only, more = {}) => ({ name, ...more, dag: { operator_details: { only } } })
const failing = { algo_name: 'test_fail', params: { message: 'on purpose' } }
const waiting = { algo_name: 'test_sleep', params: { seconds: 600 } }

async function predict(model, rows = [{ a: 1 }]) {
  const answer = await platform.api.request(
    'POST',
    `/api/v1/models/${model}/predict`,
    JSON.stringify({ rows }),
  )
  const { code, detail } = await answer.json()
  return { status: answer.status, code, detail }
}

async function deploy(...names) {
  const deploys = names.map((name) => [name, { algo_name: 'model_deploy', params: { name } }])
  const run = await runToEnd({
    name: 'models',
    dag: {
      operator_rels: { read: ['fit'], fit: names },
      operator_details: {
        read: { algo_name: 'read_file', params: { data_id: 1 } },
        fit: { algo_name: 'logistic_regression', params: { y_col: 'y', pre_value: 'yes' } },
        ...Object.fromEntries(deploys),
      },
    },
  })
  expect(run.state).toBe('succeeded')
  return Object.fromEntries(run.operators.map(({ id, outputs }) => [id, fileURLToPath(outputs[0].uri)]))
}

const startWorker = (host, served) =>
  platform.startWorker(
    1,
    [
      '--import',
      join(import.meta.dirname, 'fragile-tasks.js'),
      '-Q',
      served.join(','),
      '--name',
      `${host}@shop`,
      '--labels',
      'disk=hdd',
    ],
    { HOST_NAME: host, FAULTS: platform.scratchDir },
  )

function expectOnly(alerts) {
  for (const title of Object.keys(alerts)) planted.add(title)
  return watch.expectOnly(alerts)
}

/** Repeats the work until the check has passed, as callers do who keep trying. */
async function whileRepeating(work, check) {
  let isOver = false
  const repeating = expect
    .poll(async () => (await work(), isOver), { ...patiently, timeout: 600_000 })
    .toBe(true)
  await Promise.all([repeating, check().finally(() => (isOver = true))])
}

beforeAll(async () => {
  disk = await createFillableDisk()
  platform = await Platform.create('distributed')
  broker = await TcpProxy.before(platform.amqpUrl)
  database = await TcpProxy.before(platform.databaseUrl)
  const named = (queue) => `${platform.name}.${queue}`
  queues = {
    shop: named('celery'),
    reports: named('reports'),
    local: named('celeriac.local'),
    predict: named('celeriac.predict'),
  }
  Object.assign(platform.env, {
    CELERIAC_AMQP_URL: broker.url,
    CELERIAC_ARTIFACT_URL: pathToFileURL(disk.path).href,
    CELERIAC_MIN_FREE_DISK: String(disk.minFreeMib),
  })
  await platform.startScheduler({ CELERIAC_DATABASE_URL: database.url })
  await startWorker('old', [queues.shop, queues.reports])
  await startWorker('a', [queues.shop, queues.local, queues.predict])
  await watch.start(platform)
  for (const team of ['growth', 'risk']) await send('PUT', `teams/${team}`, { private: team === 'risk' })
  await move('risk', 'queue', queues.shop)
  await move('growth', 'queue', queues.reports)
  const rows = Array.from({ length: 40 }, (_, a) => `${a},${a < 20 ? 'no' : 'yes'}`)
  await platform.api.json('POST', '/api/v1/datasets?id=1&name=rows', ['a,y', ...rows].join('\n'), 'text/csv')
})

afterAll(async () => {
  await watch.stop()
  for (const { proxy } of [broker, database]) proxy.admit()
  await platform.destroy()
  const connection = await amqp.connect(platform.amqpUrl)
  const channel = await connection.createChannel()
  await channel.deleteQueue(queues.reports)
  await channel.deleteExchange(queues.reports)
  await connection.close()
  await Promise.all([broker.proxy.close(), database.proxy.close(), disk.remove()])
})

let folders

test('a day with a deploy, a cancellation, a failed experiment and bad requests fires nothing, and is green', async () => {
  folders = await deploy('busy', 'lost', 'damaged')
  await startWorker('b', [queues.shop])
  await watch.discoverWorkers(platform.workerUrls.slice(1))
  await platform.workers[0].stop()
  scrape = await send('POST', 'tokens', { name: 'scrape', role: 'viewer', scopes: ['read'] })
  const brief = await send('POST', 'tokens', { name: 'brief', expires_in_days: 1 })
  for (const { secret } of [scrape, brief])
    await fetch(`${platform.api.url}/api/v1/runs`, { headers: { authorization: `Bearer ${secret}` } })
  const { id } = await platform.api.submit(JSON.stringify(dagOf('cancelled', waiting)))
  await send('POST', `runs/${id}/cancel`)
  await platform.api.waitFor(id, ['cancelled'])
  await runToEnd(dagOf('experiment', failing))
  for (let round = 0; round < 12; round++) {
    expect(await predict(round < 3 ? 'lost' : 'busy')).toMatchObject({ status: 200 })
    expect(await predict('damaged', [{ a: 'not a number' }])).toMatchObject({ status: 422 })
    expect(await predict('misspelt')).toMatchObject({ status: 404 })
    await call(round < 3 ? 'shop.refund' : 'shop.charge')
  }
  await watch.discoverWorkers(platform.workerUrls.slice(1))
  for (const tile of tiles)
    await expect
      .poll(async () => (await watch.readPanel(tile)).colour, { ...patiently, message: tile })
      .toBe('green')
  await expectOnly({})
  expect(await watch.listFiredEver()).toEqual([])
})

test('faults of single models, tasks, queues, schedules, DAGs, hosts and tokens each fire one alert, with their team', async () => {
  await move('growth', 'model', 'damaged')
  await rm(folders.lost, { recursive: true })
  await writeFile(join(folders.damaged, 'sample.json'), 'damaged')
  for (const model of ['lost', 'damaged']) {
    await platform.api.json('POST', `/v2/repository/models/${model}/unload`)
    const unloadable = {
      status: 500,
      code: 'PREDICT_MODEL_UNLOADABLE',
      detail: expect.stringContaining('cannot be loaded'),
    }
    // These are all the requests that it gets, beside hundreds for the busy model.
    await expect.poll(() => predict(model)).toMatchObject(unloadable)
    for (let more = 0; more < 2; more++) expect(await predict(model)).toMatchObject(unloadable)
  }
  await Promise.all(
    Array.from({ length: 10 }, async () => {
      for (let each = 0; each < 30; each++) await predict('busy')
    }),
  )

  for (const name of ['refund', 'b']) await writeFile(fault(name), '')
  for (let each = 0; each < 3; each++) await call('shop.refund')
  for (let each = 0; each < 5; each++) await call('shop.charge', queues.reports)

  await publish(dagOf('nightly', failing))
  await move('growth', 'dag', 'nightly')
  for (let each = 0; each < 3; each++) await runToEnd(dagOf('nightly', failing))
  const unplaced = await platform.api.submit(
    JSON.stringify(dagOf('large', { ...waiting, resources: { labels: { disk: 'ssd' } } })),
  )
  await publish(dagOf('daily', waiting, { schedule: { every: '2s', after: 'previous' } }))
  const first = await until(async () => (await send('GET', 'runs?dag=daily')).items[0].id)
  await send('POST', `runs/${first}/cancel`)
  await platform.api.json('POST', '/api/v1/datasets?id=2&name=gone', 'a\n1', 'text/csv')
  await publish(dagOf('orphan', { algo_name: 'read_file', params: { data_id: 2 } }))
  await platform.api.request('DELETE', '/api/v1/datasets/2?force=true')
  await send('POST', 'schedules', { name: 'orphan', when: { every: '2s' }, target: { dag: 'orphan' } })
  await platform.withDatabase((client) =>
    client.query(
      `update api_tokens set created_at = created_at - interval '77 days', expires_at = expires_at - interval '77 days' where id = $1`,
      [scrape.token.id],
    ),
  )

  await whileRepeating(
    () => call('shop.charge'),
    () =>
      expectOnly({
        'model: Its files are lost or damaged': [
          { model: 'lost', team: 'default' },
          { model: 'damaged', team: 'growth' },
        ],
        'task: Its calls fail': [{ task: 'shop.refund', queue: queues.shop, team: 'risk' }],
        'queue: Nothing consumes its calls': [{ queue: queues.reports, team: 'growth' }],
        'schedule: It cannot start its run': [{ schedule: 'orphan', team: 'default' }],
        'schedule: A due time that failed holds it': [{ schedule: 'daily', team: 'default' }],
        'DAG: Its runs fail': [{ dag: 'nightly', team: 'growth' }],
        'DAG: No worker fits its operators': [{ needs: 'label:disk=ssd', team: 'default' }],
        'host: It fails calls that others complete': [{ worker: 'b@shop' }],
        'token: It expires within two weeks': [{ token: 'scrape', team: 'default' }],
      }),
  )
  expect(await watch.readPanel('Queues without a consumer')).toMatchObject({ value: 1, colour: 'red' })
  const { items } = await send('GET', 'attention?team=growth')
  expect(items.map(({ kind, subject, team }) => [kind, subject, team])).toEqual([
    ['queue_without_consumer', queues.reports, 'growth'],
    ['failed_runs', 'nightly', 'growth'],
    ['failing_model', 'damaged', 'growth'],
  ])
  await send('POST', `runs/${unplaced.id}/cancel`)
})

test('each of those alerts ends with its repair', async () => {
  await deploy('lost')
  await move('default', 'model', 'damaged')
  await deploy('damaged')
  for (const model of ['lost', 'damaged']) {
    await send('POST', `models/${model}/promote`, { version: 2 })
    await expect.poll(() => predict(model)).toMatchObject({ status: 200 })
  }
  await rm(fault('refund'))
  expect(await platform.cli('workers', 'pause', 'b@shop')).toMatchObject({ code: 0 })
  const connection = await amqp.connect(platform.amqpUrl)
  await (await connection.createChannel()).purgeQueue(queues.reports)
  await connection.close()
  await runToEnd(dagOf('nightly', { algo_name: 'pass_through' }))
  for (const name of ['orphan', 'daily']) await platform.api.request('DELETE', `/api/v1/schedules/${name}`)
  await platform.api.request('DELETE', `/api/v1/tokens/${scrape.token.id}`)
  await whileRepeating(
    () => Promise.all([call('shop.charge'), call('shop.refund')]),
    () => expectOnly({}),
  )
  expect(await platform.cli('workers', 'resume', 'b@shop')).toMatchObject({ code: 0 })
})

test('a full disk is the only alert', async () => {
  await disk.fill()
  await expectOnly({ 'store: Its disk is full': [{}] }).finally(() => disk.clear())
  await expectOnly({})
})

test('without the broker, predictions get a 503 that names it, and no panel that depends on it is green', async () => {
  broker.proxy.refuse()
  broker.proxy.cut()
  try {
    const refusal = { status: 503, code: 'BROKER_UNAVAILABLE', detail: expect.stringContaining('broker') }
    await whileRepeating(
      async () => expect(await predict('busy')).toMatchObject(refusal),
      () => expectOnly({ 'broker: It is unreachable': [{}] }),
    )
    for (const tile of ['Models', 'Tasks', 'Queues', 'DAGs', 'Queues without a consumer'])
      await expect
        .poll(async () => (await watch.readPanel(tile)).colour, { ...patiently, message: tile })
        .not.toBe('green')
  } finally {
    broker.proxy.admit()
  }
  await expect.poll(() => predict('busy'), patiently).toMatchObject({ status: 200 })
})

test('an unreachable database is the only alert', async () => {
  database.proxy.refuse()
  database.proxy.cut()
  await expectOnly({ 'database: It is unreachable': [{}] }).finally(() => database.proxy.admit())
  await expectOnly({})
})

test('a lock is the only alert, and explain and the log name its session too', async () => {
  const session = createSqlClient(platform.databaseUrl, { application_name: 'report' })
  await session.connect()
  let run
  try {
    const { pid } = (await session.query('select pg_backend_pid() as pid')).rows[0]
    await session.query('begin; lock table partitions')
    run = await platform.api.submit(JSON.stringify(dagOf('locked', { algo_name: 'pass_through' })))
    await expectOnly({ 'database: A session holds a lock': [{ pid: String(pid), application: 'report' }] })
    const explanation = JSON.stringify(await send('GET', `runs/${run.id}/explain`))
    expect(explanation).toContain(`pg_terminate_backend(${pid})`)
    expect(explanation).toContain('commits wait for a lock on partitions')
    expect(explanation).not.toContain('more schedulers')
    expect(platform.schedulers[0].process.output).toContain(`session ${pid}`)
    expect(await predict('busy')).toMatchObject({ status: 200 })
  } finally {
    await session.end()
  }
  await platform.api.waitFor(run.id, ['succeeded'])
})

test('a dead worker is named, as is the work that only it served', async () => {
  await watch.discoverWorkers(platform.workerUrls.slice(2))
  await platform.workers[1].stop('SIGKILL')
  await platform.api.submit(JSON.stringify(dagOf('stranded', waiting)))
  await whileRepeating(
    () => predict('busy'),
    () =>
      expectOnly({
        'host: Its worker dies': [{ worker: 'a@shop' }],
        'model: No worker serves predictions': [{}],
        'queue: Nothing consumes its operators': [{ queue: 'celeriac.local' }],
      }),
  )
})

test('without a scheduler, that is the only alert, and no panel is green', async () => {
  await platform.schedulers[0].process.stop()
  await expectOnly({ 'host: No scheduler is left': [{}] })
  for (const tile of tiles)
    await expect
      .poll(async () => (await watch.readPanel(tile)).colour, { ...patiently, message: tile })
      .not.toBe('green')
})

test('every row of the table has been planted', () => {
  expect([...planted].toSorted()).toEqual(symptoms.map(({ title }) => title).toSorted())
})
