import { buildTopology, createBroker } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { expect, onTestFinished, test } from 'vitest'
import { RevocationLog } from '../../src/revocation/revocation-log.ts'
import { openServers } from './deployments.ts'

async function openLog(kind) {
  const { broker: url, prefix = '' } = await openServers(kind)
  const topology = { ...buildTopology({ prefix }), exchanges: [], queues: [], bindings: [] }
  const broker = createBroker({ url, topology, name: 'log', logger: silentLogger() })
  await broker.start()
  const queue = `${prefix}celeriac.revocations`
  onTestFinished(() => broker.deleteQueue(queue).then(() => broker.stop()))
  const clock = { time: 0, now: () => clock.time }
  const log = new RevocationLog(broker, prefix, clock)
  return {
    broker,
    queue,
    clock,
    log,
    readIds: async () => (await log.read()).revocations.map(({ id }) => id),
  }
}

test.each(['Redis', 'RabbitMQ with rpc://'])(
  'on %s, readers at the same time get every revocation, while writers keep the log short',
  async (kind) => {
    const { broker, queue, log, readIds } = await openLog(kind)
    expect(await readIds()).toEqual([])
    await log.add({ filters: [{ name: 'mail', until: 5 }] })
    const written = []
    for (let round = 0; round < 5; round++) {
      const ids = Array.from({ length: 60 }, (_, n) => `${round}-${n}`)
      const readings = Promise.all([1, 2, 3].map(readIds))
      await Promise.all(ids.map((id) => log.addAttempts([id])))
      for (const read of await readings) expect(read).toEqual(expect.arrayContaining(written))
      written.push(...ids)
    }
    await log.addAttempts(['last'])

    expect(new Set(await readIds())).toEqual(new Set([...written, 'last']))
    expect((await log.read()).filters).toEqual([{ name: 'mail', until: 5 }])
    await expect.poll(async () => (await broker.depths([queue]))[0].messages).toBeLessThan(203)
  },
)

test('the log keeps the later revocation of an id, and drops expired, removed and foreign entries', async () => {
  const { broker, queue, clock, log } = await openLog('RabbitMQ with rpc://')
  const entry = (id, at) => ({ id, at, isReplaced: false })
  const store = log.asStore(null)
  await store.add([entry('twice', 2), entry('twice', 1), entry('removed', 1)])
  await log.asStore(10).add([entry('expired', 1)])
  await broker.publish([{ exchange: '', routingKey: queue, body: Buffer.from('no JSON') }])
  clock.time = 11
  await store.remove([entry('removed', 1), entry('twice', 1)])
  expect((await log.read()).revocations).toEqual([entry('twice', 2)])
})
