/** The whole platform on three nodes of RabbitMQ 4.2, while each node is lost. */
import { Celeriac } from '@celeriac/tasks'
import amqp from 'amqplib'
import { afterAll, beforeAll, beforeEach, expect, onTestFailed, onTestFinished, test } from 'vitest'
import { StockCelery } from '../interop/stock-celery.ts'
import { runCommand } from '../support/processes.ts'
import { until } from '../support/until.ts'
import { patience } from './cluster-loads.ts'
import { LoadedCluster, print, virtualHost } from './loaded-cluster.ts'

const loaded = new LoadedCluster()

beforeAll(() => loaded.start({ usedNodes: 3 }), 900_000)
beforeEach(() => loaded.printLogsOnFailure())
afterAll(() => loaded.destroy(), 600_000)

test.each([0, 1, 2])('with node %i killed, all work goes on and new processes start', async (node) => {
  await loaded.untilDispensable(node)
  await loaded.cluster.node(node).kill()
  onTestFinished(() => loaded.cluster.node(node).startAgain(), 300_000)
  await loaded.expectWorkToResume(`node ${node} was killed`)
  await loaded.expectStartsWithout(node)
})

test('with a node frozen, all work goes on', async () => {
  // After the three losses, most connections and leaders are on this node.
  const node = loaded.cluster.node(0)
  await loaded.untilDispensable(0)
  expect(await node.ctl('eval', 'net_kernel:get_net_ticktime().')).toBe('10\n')
  node.freeze()
  try {
    await loaded.expectWorkToResume('node 0 was frozen')
  } finally {
    node.thaw()
  }
  await loaded.expectWorkToResume('node 0 was thawed')
})

test('nothing that was accepted is lost, and the queues that were made meanwhile have all three members', () =>
  loaded.expectNothingLost(3))

test('predictions and placed operators went through renamed queues', async () => {
  const renamed = (output = '') => output.split('\n').filter((line) => line.includes('it gets a new name'))
  expect(renamed(loaded.platform.schedulers[0]?.process.output).join()).toContain('celeriac.predict.reply.')
  expect(loaded.platform.workers.flatMap(({ output }) => renamed(output)).join()).toContain(
    'celeriac.worker.all@test',
  )
})

test('a Celery worker shares the quorum queue, which keeps a task through 25 redeliveries', async () => {
  const app = new Celeriac({ broker: loaded.cluster.url(0, virtualHost), backend: 'rpc://' })
  onTestFinished(() => app.stop())
  const waiting = await app.sendTask('tasks.add', [2, 3])
  const delayed = await app.sendTask('tasks.add', [3, 4], {}, { countdown: 2 })
  const connection = await amqp.connect(`${loaded.cluster.node(0).url}/${virtualHost}`)
  onTestFinished(() => connection.close())
  // Closing a channel returns its message, as a worker's death does.
  for (let count = 0; count < 25; count++) {
    const channel = await connection.createChannel()
    await until(async () => expect(await channel.get('celery')).not.toBe(false), { timeoutMs: 10_000 })
    await channel.close()
  }

  const worker = await StockCelery.start(['-c', '1', '--without-mingle', '--without-gossip'], {
    TEST_AMQP_URL: loaded.cluster.url(0, virtualHost),
    CELERIAC_TEST_PREFIX: '',
    CELERIAC_TEST_BACKEND: 'rpc://',
    CELERIAC_TEST_QUEUE_TYPE: 'quorum',
  })
  onTestFinished(() => worker.stop())
  onTestFailed(() => void print(worker.output))
  expect([await waiting.get(patience), await delayed.get(patience)]).toEqual([5, 7])
})

test('a worker answers `celeriac call --wait` while the node of that command is down', async () => {
  const { prefix } = loaded.platform.topology
  const queue = `${prefix}asked`
  const called = runCommand(['call', 'tasks.add', '[2, 3]', '--queue', queue, '--wait', '150'], {
    CELERIAC_AMQP_URL: loaded.cluster.url(0, virtualHost),
    CELERIAC_QUEUE_PREFIX: prefix,
  })
  await until(async () => expect(await loaded.listQueues('messages')).toContain(`${queue}\t1`))
  await loaded.untilDispensable(0)
  await loaded.cluster.node(0).kill()
  // Its results are in the database, so the command can only learn of the end from the task's callback.
  await loaded.startTaskWorker(1, loaded.platform.databaseUrl, [queue])
  expect(await called).toMatchObject({ code: 0, stdout: '5\n' })
  await until(async () => expect(await loaded.listQueues('messages')).toContain(`${queue}\t0`), {
    timeoutMs: 60_000,
  })
  expect((await loaded.listQueues()).join()).not.toContain('celeriac.call.')
})
