/** The whole platform on three nodes of RabbitMQ 4.2, set up as docs/operations/services.md#rabbitmq says, while each node is lost. */
import { join } from 'node:path'
import { Celeriac, chord } from '@celeriac/tasks'
import amqp from 'amqplib'
import { afterAll, beforeAll, expect, onTestFailed, onTestFinished, test } from 'vitest'
import { StockCelery } from '../interop/stock-celery.ts'
import { finalStates, type ApiClient } from '../support/api-client.ts'
import { OwnPostgres } from '../support/own-postgres.ts'
import { OwnRabbitCluster } from '../support/own-rabbit-cluster.ts'
import { Platform } from '../support/platform.ts'
import { root, runCommand } from '../support/processes.ts'
import { until } from '../support/until.ts'
import { OpenLoad, type Work } from './open-load.ts'

const tasks = join(root, 'examples', 'plain-tasks', 'tasks.js')
const virtualHost = 'celeriac'
const patience = { timeout: 150 }
const documentWith = (settings: string) => `
name: cluster
dag:
  operator_list: [first]
  operator_rels: {}
  operator_details:
    first: {algo_name: algo_local_read_file, params: {data_id: 7}${settings}}
`

let cluster: OwnRabbitCluster
let postgres: OwnPostgres
let platform: Platform
let api: ApiClient
const apps: Celeriac[] = []
const loads = new Map<string, OpenLoad>()

const print = (line: string) => process.stdout.write(`${line}\n`)
const firstAt = (node: number) => ({
  CELERIAC_AMQP_URL: cluster.url(node, virtualHost),
  CELERIAC_LOG_LEVEL: 'info',
})

const setPolicy = (name: string, pattern: string, definition: object, applyTo: string) =>
  cluster
    .node(0)
    .ctl('set_policy', '-p', virtualHost, name, pattern, JSON.stringify(definition), '--apply-to', applyTo)

const listQueues = async (...columns: readonly string[]) =>
  (await cluster.node(1).ctl('list_queues', '-p', virtualHost, 'name', ...columns)).split('\n')

function newApp(node: number, backend: string): Celeriac {
  const { prefix } = platform.topology
  const defaultQueue = `${prefix}${backend === 'rpc://' ? 'rpc' : 'celery'}`
  const app = new Celeriac({ broker: cluster.url(node, virtualHost), backend, prefix, defaultQueue })
  apps.push(app)
  return app
}

/** The example takes any result backend from its variable for Redis. */
const startTaskWorker = (
  node: number,
  backend: string,
  queues: readonly string[],
  args: readonly string[] = [],
) =>
  platform.startWorker(2, ['--import', tasks, '-Q', queues.join(','), ...args], {
    ...firstAt(node),
    CELERIAC_REDIS_URL: backend,
  })

const call =
  (app: Celeriac, options = {}): Work =>
  async () => {
    const result = await app.sendTask('tasks.add', [2, 3], {}, options)
    return async () => expect(await result.get(patience)).toBe(5)
  }

const run =
  (document: string): Work =>
  async () => {
    const { id } = await api.submit(document)
    return async () => {
      expect(await (await api.request('GET', `/api/v1/runs/${id}/events`)).text()).toContain('event: end')
      const { state, operators } = await api.waitFor(id, finalStates)
      expect(state, JSON.stringify(operators)).toBe('succeeded')
    }
  }

const predict = (at: ApiClient) =>
  at.json(
    'POST',
    '/api/v1/models/iris-kmeans/predict?timeout=2',
    '{"rows": [{"sepal_len": 5, "sepal_width": 3, "petal_len": 1, "petal_width": 1}]}',
  )

async function startLoads(): Promise<void> {
  const [stored, rpc] = [newApp(2, platform.databaseUrl), newApp(0, 'rpc://')]
  const add = stored.signature('tasks.add', { args: [1, 2] }).immutable()
  const { celeryQueue } = platform.topology
  let heardAt = 0
  await rpc.events({ handlers: { 'worker-heartbeat': () => void (heardAt = performance.now()) } })
  const kinds: Record<string, Work> = {
    runs: run(documentWith('')),
    'placed runs': run(documentWith(', resources: {cpu: 1}')),
    tasks: call(stored),
    'rpc results': call(rpc),
    delays: call(rpc, { countdown: 1 }),
    'relayed delays': call(stored, { countdown: 1, exchange: celeryQueue, routingKey: celeryQueue }),
    chords: async () => {
      const result = await stored.apply(chord([add, add], add as never))
      return async () => expect(await result.get(patience)).toBe(3)
    },
    predictions: async () => void (await predict(api)),
    control: async () =>
      expect(await stored.control.ping()).toEqual(expect.arrayContaining(['all@test', 'rpc@test'])),
    events: async () => {
      const since = performance.now()
      await until(() => expect(heardAt).toBeGreaterThan(since), { timeoutMs: 5_000, intervalMs: 100 })
    },
  }
  for (const [name, work] of Object.entries(kinds)) loads.set(name, new OpenLoad(work))
}

async function reportResumption(event: string, since: number): Promise<void> {
  const times = await Promise.all(
    [...loads].map(async ([name, load]) => {
      const seconds = await load.resumedAfter(since).catch((cause: unknown) => {
        throw new Error(`${name} did not resume after ${event}`, { cause })
      })
      return `${name} ${seconds.toFixed(1)} s`
    }),
  )
  print(`${event}; work resumed (target 15 s): ${times.join(', ')}`)
}

const printLogsOnFailure = () =>
  onTestFailed(() => {
    for (const { output } of [...platform.schedulers.map((each) => each.process), ...platform.workers])
      print(output.replaceAll(/^.*"level":"info".*"run_id".*\n/gm, '').slice(-20_000))
  })

/** A node that has just started may not have caught up, and the next loss would then cost a queue its majority. */
const untilDispensable = (node: number) =>
  until(async () => {
    const check = 'rabbit_quorum_queue:list_with_minimum_quorum() =:= [].'
    expect(await cluster.node(node).ctl('eval', check)).toContain('true')
  })

beforeAll(async () => {
  postgres = await OwnPostgres.start()
  cluster = await OwnRabbitCluster.start({ settings: ['net_ticktime = 10'] })
  await cluster.node(0).ctl('add_vhost', virtualHost, '--default-queue-type', 'quorum')
  await cluster.node(0).ctl('set_permissions', '-p', virtualHost, 'guest', '.*', '.*', '.*')
  await setPolicy('celeriac-tasks', '^celery$', { 'delivery-limit': 1_000_000 }, 'queues')
  const keepRelayed = { 'dead-letter-strategy': 'at-least-once', overflow: 'reject-publish' }
  await setPolicy('celeriac-relays', 'celeriac\\.relay\\.', keepRelayed, 'quorum_queues')
  const services = { amqpUrl: cluster.url(0, virtualHost), databaseUrl: postgres.url }
  platform = await Platform.create('distributed', { services })
  const { prefix, celeryQueue } = platform.topology
  await platform.startScheduler(firstAt(0))
  await Promise.all([
    // With --cpus, operators that ask for resources are assigned through its private queue.
    startTaskWorker(
      1,
      platform.databaseUrl,
      [celeryQueue, 'local', 'predict'],
      ['--name', 'all@test', '--cpus', '2'],
    ),
    startTaskWorker(2, 'rpc://', [`${prefix}rpc`], ['--name', 'rpc@test']),
  ])
  api = platform.api
  await api.json('POST', '/api/v1/datasets?id=7&name=numbers', 'a,b\n1,2\n', 'text/csv')
  await api.json('POST', '/api/train', '{"cluster_number": 3}')
  await startLoads()
  await reportResumption('the start', performance.now())
}, 900_000)

afterAll(async () => {
  await Promise.all([...loads.values()].map((load) => load.stop()))
  await Promise.all(apps.map((app) => app.stop()))
  await platform?.destroy()
  await Promise.all([cluster?.destroy(), postgres?.destroy()])
}, 600_000)

test.each([0, 1, 2])('with node %i killed, all work goes on and new processes start', async (node) => {
  printLogsOnFailure()
  await untilDispensable(node)
  await cluster.node(node).kill()
  onTestFinished(() => cluster.node(node).startAgain(), 300_000)
  await reportResumption(`node ${node} was killed`, performance.now())

  // Each of them tries the dead node first.
  const queue = `${platform.topology.prefix}late${node}`
  const started = await Promise.all([
    platform.startScheduler(firstAt(node)),
    startTaskWorker(node, 'rpc://', [queue]),
  ])
  const caller = newApp(node, 'rpc://')
  const result = await caller.sendTask('tasks.add', [2, 3], {}, { queue, countdown: 1 })
  expect(await result.get(patience)).toBe(5)
  await Promise.all([caller.stop(), ...started.map((each) => each.stop())])
})

test('with a node frozen, all work goes on', async () => {
  printLogsOnFailure()
  // After the three losses, most connections and leaders are on this node.
  await untilDispensable(0)
  expect(await cluster.node(0).ctl('eval', 'net_kernel:get_net_ticktime().')).toBe('10\n')
  cluster.node(0).freeze()
  try {
    await reportResumption('node 0 was frozen', performance.now())
  } finally {
    cluster.node(0).thaw()
  }
  await reportResumption('node 0 was thawed', performance.now())
})

test('nothing that was accepted is lost, and the queues that were made meanwhile have all three members', async () => {
  printLogsOnFailure()
  await Promise.all([...loads.values()].map((load) => load.stop()))
  print(`ended well: ${[...loads].map(([name, { done }]) => `${name} ${done.length}`).join(', ')}`)
  expect([...loads].flatMap(([name, { lost }]) => lost.map((error) => `${name}: ${error}`))).toEqual([])
  const late = (await listQueues('members')).filter((line) => /\.late\d/.test(line))
  expect(late.map((line) => line.match(/@localhost/g)?.length)).toEqual([3, 3, 3])
})

test('predictions and placed operators went through renamed queues, and relays have their policy', async () => {
  const renamed = (output = '') => output.split('\n').filter((line) => line.includes('it gets a new name'))
  expect(renamed(platform.schedulers[0]?.process.output).join()).toContain('celeriac.predict.reply.')
  expect(platform.workers.flatMap(({ output }) => renamed(output)).join()).toContain(
    'celeriac.worker.all@test',
  )
  const relays = (await listQueues('type', 'policy')).filter((line) => line.includes('celeriac.relay.'))
  expect(relays).toEqual([expect.stringMatching(/\tquorum\tceleriac-relays$/)])
})

test('a Celery worker shares the quorum queue, which keeps a task through 25 redeliveries', async () => {
  const app = new Celeriac({ broker: cluster.url(0, virtualHost), backend: 'rpc://' })
  apps.push(app)
  const waiting = await app.sendTask('tasks.add', [2, 3])
  const delayed = await app.sendTask('tasks.add', [3, 4], {}, { countdown: 2 })
  const connection = await amqp.connect(`${cluster.node(0).url}/${virtualHost}`)
  onTestFinished(() => connection.close())
  // Closing a channel returns its message, as a worker's death does.
  for (let count = 0; count < 25; count++) {
    const channel = await connection.createChannel()
    await until(async () => expect(await channel.get('celery')).not.toBe(false), { timeoutMs: 10_000 })
    await channel.close()
  }

  const worker = await StockCelery.start(['-c', '1', '--without-mingle', '--without-gossip'], {
    TEST_AMQP_URL: cluster.url(0, virtualHost),
    CELERIAC_TEST_PREFIX: '',
    CELERIAC_TEST_BACKEND: 'rpc://',
    CELERIAC_TEST_QUEUE_TYPE: 'quorum',
  })
  onTestFinished(() => worker.stop())
  onTestFailed(() => void print(worker.output))
  expect([await waiting.get(patience), await delayed.get(patience)]).toEqual([5, 7])
})

test('a worker answers `celeriac call --wait` while the node of that command is down', async () => {
  printLogsOnFailure()
  const { prefix } = platform.topology
  const queue = `${prefix}asked`
  const called = runCommand(['call', 'tasks.add', '[2, 3]', '--queue', queue, '--wait', '150'], {
    CELERIAC_AMQP_URL: cluster.url(0, virtualHost),
    CELERIAC_QUEUE_PREFIX: prefix,
  })
  await until(async () => expect(await listQueues('messages')).toContain(`${queue}\t1`))
  await untilDispensable(0)
  await cluster.node(0).kill()
  // Its results are in the database, so the command can only learn of the end from the task's callback.
  await startTaskWorker(1, platform.databaseUrl, [queue])
  expect(await called).toMatchObject({ code: 0, stdout: '5\n' })
  await until(async () => expect(await listQueues('messages')).toContain(`${queue}\t0`), {
    timeoutMs: 60_000,
  })
  expect((await listQueues()).join()).not.toContain('celeriac.call.')
})
