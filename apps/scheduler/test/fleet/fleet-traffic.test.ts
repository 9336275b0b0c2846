import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileUrlOf, readStoreId } from '@celeriac/artifacts'
import {
  decodeControlMessage,
  encodeControlReply,
  encodeRevoke,
  encodeWorkerEvent,
} from '@celeriac/contracts'
import { WorkerRegistry } from '@celeriac/engine'
import { Fleet, listWorkers } from '@celeriac/fleet'
import { silentLogger } from '@celeriac/runtime'
import { RevocationKeeper, RunningWatch } from '@celeriac/task-history'
import { FakeClock } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { setup, withPublish } from '../../../../packages/tasks/test/worker/setup.ts'
import { StoreAnnouncer } from '../../src/fleet/store-announcer.ts'

const makeIds = (prefix: string, length: number) =>
  Array.from({ length }, (_, n) => `${prefix}-${n}`.padEnd(36, '.'))

/** The parts of a scheduler that write to workers, on a broker in memory that counts what each worker receives. */
async function anInstallation(brokerTraits = {}) {
  const clock = new FakeClock()
  const base = await setup({ clock })
  const { topology, client } = base
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-traffic-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const root = fileUrlOf(folder)
  const stored = makeIds('stored', 500)
  const pass = async (seconds: number, step = 1) => {
    for (let passed = 0; passed < seconds; passed += step) {
      for (let turn = 0; turn < 30; turn++) await new Promise(setImmediate)
      clock.advance(step * 1_000)
    }
  }
  const passRound = () => pass(300, 30).then(() => pass(6))

  const startScheduler = async (name: string) => {
    const own = await base.connect()
    const broker = {
      ...withPublish(own, (messages) => own.publish(messages)),
      isDurable: true,
      ...brokerTraits,
    }
    const deps = { broker, taskBroker: broker, topology, clock, name, logger: silentLogger() }
    const workers = new WorkerRegistry({ ...deps, onJoined: (worker) => announcer.announceTo(worker) })
    const announcer = new StoreAnnouncer({ ...deps, artifacts: { root }, liveWorkers: () => workers.live() })
    const keeper = new RevocationKeeper({
      ...deps,
      history: { listRevocations: async () => stored.toReversed() },
    })
    for (const service of [announcer, workers, keeper]) await service.start()
    return { deps, fleet: new Fleet({ ...deps, workers }) }
  }

  const startWorker = async (nodeName: string) => {
    const own = await base.connect()
    const seen = { text: '', isCutOff: false, onState: (_state: string) => {} }
    const consume = (options) => {
      if (options.queue === `${nodeName}.celery.pidbox`) seen.onState = options.onState
      const onDelivery = (delivery) => {
        if (seen.isCutOff) return
        seen.text += Buffer.from(delivery.body).toString()
        options.onDelivery(delivery)
      }
      return own.consume({ ...options, onDelivery })
    }
    const broker = { ...withPublish(own, (messages) => own.publish(messages)), consume }
    await base.startWorker({ broker, nodeName })
    return seen
  }

  /** Imitates a Python worker with `--without-mingle`, unless the heartbeat says otherwise. */
  const startForeigner = async (name: string, heartbeat: object | null, queue = `${name}.celery.pidbox`) => {
    const seen = { revoked: [], commands: [], startedAt: clock.now() }
    const onDelivery = (delivery) => {
      const command = decodeControlMessage(delivery)
      const { method, replyTo, ticket } = command
      seen.commands.push(command)
      if (method === 'hello') seen.revoked.push(...(command.arguments.revoked as string[]))
      const answers = {
        stats: { uptime: (clock.now() - seen.startedAt) / 1_000 },
        active_queues: [{ name: 'mail' }],
      }
      if (replyTo) void client.publish([encodeControlReply(replyTo, ticket, name, answers[method] ?? {})])
    }
    await client.declarePrivateQueue({
      name: queue,
      bindings: [{ exchange: topology.controlExchange, routingKey: '' }],
    })
    await client.consume({ queue, prefetch: 0, noAck: true, onDelivery })
    const event = { type: 'worker-online', hostname: name, sw_ident: 'py-celery', freq: 1_000, ...heartbeat }
    if (heartbeat) await client.publish([encodeWorkerEvent(topology.eventExchange, event, 0)])
    return seen
  }
  const revoke = (ids: string[]) => {
    stored.push(...ids)
    return client.publish([encodeRevoke(topology.controlExchange, ids)])
  }
  return { root, stored, revoke, pass, passRound, startScheduler, startWorker, startForeigner }
}

test('a worker receives as little in a large fleet as in a small one, while others start and time passes', async () => {
  const measure = async (size: number) => {
    const { startScheduler, startWorker, startForeigner, passRound } = await anInstallation()
    await startScheduler('first')
    const bystander = await startWorker('bystander')
    bystander.text = ''
    for (const name of makeIds('ours', size)) await startWorker(name)
    for (const name of makeIds('python', size)) await startForeigner(name, {})
    await startScheduler('second')
    await passRound()
    return bystander.text.length
  }
  // One list of the revocations has 19,500 bytes.
  for (const size of [2, 20]) expect(await measure(size)).toBeLessThan(16_000)
})

test('a worker that has asked for the revocations gets them once', async () => {
  const { startScheduler, startWorker, stored, pass } = await anInstallation()
  await startScheduler('only')
  const worker = await startWorker('w')
  await pass(5)
  // A lone worker asks the schedulers, and then everybody.
  expect(worker.text.split(stored[1]).length - 1).toBe(1)
})

test('only the worker that was cut off is sent what it missed', async () => {
  const { startScheduler, startWorker, revoke, pass, passRound } = await anInstallation()
  await startScheduler('only')
  const [steady, away] = [await startWorker('steady'), await startWorker('away')]
  await pass(5)
  away.isCutOff = true
  away.onState('lost')
  await revoke(['missed'])
  await pass(1)
  away.isCutOff = false
  away.onState('active')
  steady.text = away.text = ''
  await passRound()
  expect(away.text).toContain('"revoked":["missed"]')
  expect(steady.text).not.toContain('missed')
})

test('a revocation that was stored but never broadcast reaches the workers', async () => {
  const { startScheduler, startWorker, stored, revoke, pass, passRound } = await anInstallation()
  await startScheduler('only')
  const worker = await startWorker('w')
  await pass(5)
  stored.push('unsent')
  await revoke(makeIds('later', 100))
  await passRound()
  expect(worker.text).toContain('"revoked":["unsent"')
})

test.each([
  ['with heartbeats', {}, {}, undefined],
  ['without heartbeats', {}, null, undefined],
  ['on Redis', { canDelay: true }, null, 'channel'],
  ['whose queue was renamed', {}, {}, 'renamed'],
])(
  'a Python worker %s gets each revocation once, and all again after a restart or an hour',
  async (_, traits, heartbeat, queue) => {
    const { startScheduler, startForeigner, stored, pass, passRound } = await anInstallation(traits)
    await startScheduler('only')
    await pass(1)
    const worker = await startForeigner('py', heartbeat, queue)
    const collect = async () => {
      await passRound().then(passRound)
      return worker.revoked.splice(0)
    }
    expect(await collect()).toEqual(stored)
    stored.push('new')
    expect(await collect()).toEqual(['new'])
    worker.startedAt += 1_200_000
    expect(await collect()).toEqual(stored)
    await pass(3_600, 300)
    expect(await collect()).toEqual(stored)
  },
)

test.each([false, true])(
  'a Python worker that listens late is greeted again (Redis: %s)',
  async (isRedis) => {
    const { startScheduler, startForeigner, stored, pass } = await anInstallation({ canDelay: isRedis })
    const { broker, topology } = (await startScheduler('only')).deps
    await pass(1)
    const online = { type: 'worker-online', hostname: 'py' }
    await broker.publish([encodeWorkerEvent(topology.eventExchange, online, 0)])
    await pass(2)
    const worker = await startForeigner('py', null)
    await pass(4)
    expect(worker.revoked).toEqual(stored)
  },
)

test('schedulers agree on the id of their store, and announce it to Celeriac workers only', async () => {
  const { startScheduler, startForeigner, root, pass } = await anInstallation()
  await Promise.all(['first', 'second'].map(startScheduler))
  const stock = await startForeigner('stock', {})
  const ours = await startForeigner('ours', { sw_ident: 'celeriac' })
  const listAnnounced = ({ commands }) =>
    commands.filter(({ method }) => method === 'artifact_store').map((each) => each.arguments)
  const store = { root, id: await readStoreId(root) }
  await expect.poll(() => listAnnounced(ours)).toEqual([store, store])
  await pass(30, 30)
  await expect.poll(() => listAnnounced(ours)).toHaveLength(4)
  expect(listAnnounced(stock)).toEqual([])
})

test('a large fleet is not asked for what its heartbeats say, and Python workers are still found', async () => {
  const { startScheduler, startForeigner, stored, pass } = await anInstallation()
  stored.length = 0
  const { fleet } = await startScheduler('only')
  const [ours] = await Promise.all(
    makeIds('ours', 120).map((name) => startForeigner(name, { concurrency: 1 })),
  )
  await Promise.all([startForeigner('beating', {}), startForeigner('quiet', null)])
  await pass(1)
  const list = async () => (await Promise.all([listWorkers(fleet), pass(20)]))[0].items
  await list()
  expect((await list()).filter(({ queues }) => queues.includes('mail'))).toMatchObject([
    { name: 'beating' },
    { name: 'quiet' },
  ])
  expect(ours.commands.map(({ method }) => method)).toEqual(['ping'])
})

test('a worker is asked only about the calls that it runs', async () => {
  const { startScheduler, startForeigner, pass } = await anInstallation()
  const { fleet, deps } = await startScheduler('only')
  const [a] = [await startForeigner('a', {}), await startForeigner('b', {})]
  const items = ['a', 'b', 'dead'].map((worker) => ({ taskId: `on-${worker}`, worker, changedAt: 0 }))
  const history = { listCalls: async () => ({ items, cursor: null }) }
  await Promise.all([new RunningWatch({ ...deps, history, site: fleet.taskSite }).check(), pass(8)])
  expect(a.commands.filter(({ method }) => method === 'query_task')).toMatchObject([
    { arguments: { ids: ['on-a'] } },
  ])
})
