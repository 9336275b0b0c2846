/** A cluster that has the classic queues of released versions: the loss of their node, and their conversion. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import {
  anyWorkerQueue,
  buildTopology,
  createAmqpBroker,
  delayedDeliveryBinding,
  delayedDeliveryTopology,
  delayedRoute,
} from '@celeriac/broker'
import type { Broker, OutgoingMessage } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import amqp from 'amqplib'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { python } from '../support/credit-evaluation.ts'
import { OwnRabbitCluster } from '../support/own-rabbit-cluster.ts'
import { runCommand } from '../support/processes.ts'

const topology = buildTopology()
const slow = { timeout: 60_000 }
let cluster: OwnRabbitCluster

beforeAll(async () => {
  cluster = await OwnRabbitCluster.start()
}, 600_000)
afterAll(() => cluster?.destroy())

async function connect(node: number): Promise<Broker> {
  const broker = createAmqpBroker({ url: cluster.url(node), topology, name: 'test', logger: silentLogger() })
  onTestFinished(() => broker.stop())
  await broker.start()
  return broker
}

async function collect(broker: Broker, queue: string): Promise<string[]> {
  const bodies: string[] = []
  await broker.consume({
    queue,
    prefetch: 0,
    onDelivery: (delivery) => {
      bodies.push(Buffer.from(delivery.body).toString())
      delivery.ack()
    },
  })
  return bodies
}

const message = (routingKey: string, body: string, more: Partial<OutgoingMessage> = {}): OutgoingMessage => ({
  exchange: '',
  routingKey,
  body: Buffer.from(body),
  persistent: true,
  ...more,
})

const deliver = (broker: Broker, sent: OutgoingMessage) =>
  expect.poll(() => broker.publish([sent]), slow).toEqual(['confirmed'])

test('while their node is down, queues of passing messages are replaced, and tasks wait in theirs', async () => {
  const shared = anyWorkerQueue(topology)
  const bindings = [{ exchange: topology.liveExchange, routingKey: '' }]
  const old = await connect(0)
  let privateName = 'private'
  await old.declarePrivateQueue({ name: 'private', bindings, onRenamed: (name) => void (privateName = name) })
  await old.declare({ queues: [shared] })
  const [heard, greetings] = [await collect(old, 'private'), await collect(old, shared.name)]
  const gone = await connect(0)
  await gone.declarePrivateQueue({ name: 'restarted', bindings })
  await deliver(old, message('celery', 'waits'))
  await cluster.node(0).kill()
  await gone.stop()

  const fresh = await connect(0)
  await fresh.declarePrivateQueue({ name: 'restarted', bindings })
  const [restarted, predictions, tasks] = await Promise.all(
    ['restarted', 'celeriac.predict', 'celery'].map((queue) => collect(fresh, queue)),
  )
  await expect.poll(() => privateName, slow).not.toBe('private')
  await deliver(fresh, message('celeriac.predict', 'predict'))
  await deliver(fresh, message(shared.name, 'hello'))
  await deliver(fresh, message(privateName, 'direct'))
  await deliver(fresh, message('', 'broadcast', { exchange: topology.liveExchange, mandatory: false }))
  await expect
    .poll(() => ({ heard, restarted, predictions, greetings }), slow)
    .toEqual({
      heard: ['direct', 'broadcast'],
      restarted: ['broadcast'],
      predictions: ['predict'],
      greetings: ['hello'],
    })
  expect(await fresh.publish([message('celery', 'refused')])).toEqual(['rejected'])
  expect(await fresh.depths(['celery', 'celeriac.predict'])).toEqual([
    { queue: 'celery', messages: 0, consumers: 0, isUnreachable: true },
    { queue: 'celeriac.predict', messages: 0, consumers: 1 },
  ])
  await expect(fresh.purge('celery')).rejects.toThrow('its node is down')
  const leaving = await connect(1)
  await (
    await leaving.consume({ queue: 'celery', prefetch: 1, onDelivery: (each) => each.requeue() })
  ).cancel()
  await leaving.stop()

  await cluster.node(0).startAgain()
  await expect.poll(() => tasks, slow).toEqual(['waits'])
})

test('a classic queue is converted with its messages, and then outlives its node', async () => {
  const replicate = (...args: string[]) =>
    runCommand(['replicate', ...args], { CELERIAC_AMQP_URL: cluster.url() })
  const refusal = async (queue: string) => (await replicate(queue)).stderr
  const before = await connect(0)
  const waiting = Array.from({ length: 250 }, (_, index) => `task ${index}`)
  await before.publish(waiting.map((body) => message('celery', body)))
  await before.declare(delayedDeliveryTopology())
  await before.declare({ bindings: [delayedDeliveryBinding('celery')] })
  await before.stop()
  expect(await refusal('celery')).toContain('--default-queue-type quorum')
  await cluster.node(0).ctl('update_vhost_metadata', '/', '--default-queue-type', 'quorum')

  // The classic queues are still used as they are, and a queue with priorities can still be made.
  const between = await connect(0)
  await between.declare({
    queues: [
      { name: 'urgent', type: 'classic', maxPriority: 5 },
      { name: 'busy', type: 'classic', arguments: { 'x-queue-type': 'classic' } },
    ],
  })
  await collect(between, 'busy')
  expect(await Promise.all(['urgent', 'busy', 'missing'].map(refusal))).toEqual(
    ['has arguments', 'has consumers', 'no such queue'].map((text) => expect.stringContaining(text)),
  )
  await between.stop()
  // An earlier conversion was interrupted after its first message.
  const connection = await amqp.connect(cluster.node(0).url)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('celery.celeriac-holding')
  channel.sendToQueue('celery.celeriac-holding', Buffer.from('held'))
  await channel.waitForConfirms()
  await connection.close()
  expect(JSON.parse((await replicate('celery', '--json')).stdout)).toEqual({
    queues: [{ queue: 'celery', converted: true, messages: 251 }],
  })
  expect((await replicate('celery')).stdout).toContain('already')

  await cluster.node(0).kill()
  const after = await connect(0)
  const tasks = await collect(after, 'celery')
  await expect.poll(() => tasks, slow).toEqual(['held', ...waiting])
  await deliver(after, message('', 'delayed', { ...delayedRoute(1_000, 'celery') }))
  const unconfigured =
    "import celery, sys; celery.Celery(broker=sys.argv[1]).send_task('add', ['from Python'])"
  await promisify(execFile)(python, ['-c', unconfigured, cluster.url()])
  await expect
    .poll(() => tasks.slice(251), slow)
    .toEqual(expect.arrayContaining(['delayed', expect.stringContaining('from Python')]))
})
