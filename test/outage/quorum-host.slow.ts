/** RabbitMQ 4.2, set up with the commands of docs/operations/services.md. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Celeriac } from '@celeriac/tasks'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { StockCelery } from '../interop/stock-celery.ts'
import { finalStates } from '../support/api-client.ts'
import { OwnPostgres } from '../support/own-postgres.ts'
import { OwnRabbitCluster } from '../support/own-rabbit-cluster.ts'
import { Platform } from '../support/platform.ts'
import { readDocumentedCommands } from './documented-set-up.ts'

const patience = { timeout: 120 }
let cluster: OwnRabbitCluster
let postgres: OwnPostgres
let platform: Platform
let app: Celeriac

beforeAll(async () => {
  postgres = await OwnPostgres.start()
  cluster = await OwnRabbitCluster.start({ size: 1 })
  for (const command of readDocumentedCommands()) await cluster.node(0).ctl(...command)
  // A managed service adds a policy like this one.
  await cluster
    .node(0)
    .ctl('set_policy', '-p', 'celeriac', 'managed', '.*', '{"max-length": 900000}', '--priority', '1')
  const services = { amqpUrl: cluster.url(0, 'celeriac'), databaseUrl: postgres.url }
  platform = await Platform.create('distributed', { services })
  // The guide's policies name queues without a prefix.
  delete platform.env['CELERIAC_QUEUE_PREFIX']
  await platform.startScheduler()
  await platform.startWorker(4, [
    '--import',
    join(import.meta.dirname, 'quorum-tasks.js'),
    '-Q',
    'celery,local',
  ])
  app = new Celeriac({ broker: platform.amqpUrl, backend: platform.databaseUrl })
})

afterAll(async () => {
  await app?.stop()
  await platform?.destroy()
  await Promise.all([cluster?.destroy(), postgres?.destroy()])
})

const expectCall = (id: string, fields: object) =>
  expect
    .poll(async () => (await platform.api.request('GET', `/api/v1/task-calls/${id}`)).json(), {
      interval: 200,
      timeout: 60_000,
    })
    .toMatchObject(fields)

test('plain, delayed and limited calls run and are recorded', async () => {
  const calls = await Promise.all([
    app.sendTask('double', [1]),
    app.sendTask('double', [2], {}, { countdown: 2 }),
    ...[1, 2, 3].map(() => app.sendTask('alone')),
  ])
  expect(await Promise.all(calls.map((call) => call.get(patience)))).toEqual([2, 4, 1, 1, 1])
  for (const { id } of calls) await expectCall(id, { state: 'succeeded' })
})

test('the events of a Python worker reach the history', async () => {
  const worker = await StockCelery.start(
    ['-E', '-c', '1', '--without-mingle', '--without-gossip', '-Q', 'python'],
    {
      TEST_AMQP_URL: platform.amqpUrl,
      CELERIAC_TEST_PREFIX: '',
      CELERIAC_TEST_BACKEND: 'rpc://',
      CELERIAC_TEST_QUEUE_TYPE: 'quorum',
    },
  )
  onTestFinished(() => worker.stop())
  const { id } = await app.sendTask('tasks.fail', ['no stock'], {}, { queue: 'python' })
  await expectCall(id, { state: 'failed', error: { type: 'ValueError' } })
})

test('a pipeline of a built-in operator and a task runs', async () => {
  const file = join(platform.scratchDir, 'rows.csv')
  writeFileSync(file, 'x\n1\n')
  await platform.api.uploadFile('id=7&name=rows', file)
  const { id } = await platform.api.submit(`
name: quorum
dag:
  operator_list: [read, double]
  operator_rels: { read: [{ target: double }] }
  operator_details:
    read: { algo_name: algo_local_read_file, params: { data_id: 7 } }
    double: { task: double, args: [21] }
`)
  expect(await platform.api.waitFor(id, finalStates)).toMatchObject({ state: 'succeeded' })
})

test("the guide's policies apply beside one of a managed service", async () => {
  const [listing] = readDocumentedCommands('docs/reference/operations.md', '### RabbitMQ')
  const listed = await cluster.node(0).ctl(...listing)
  expect(listed).toMatch(/^celery\tceleriac-tasks\t/m)
  for (const queue of ['dead-letter', 'events.0', 'history', 'history.events'])
    expect(listed).toContain(`celeriac.${queue}\tceleriac-keeps\t`)
})
