import { buildTopology, createMemoryBroker, createMemoryServer } from '@celeriac/broker'
import { encodeEngineMessage } from '@celeriac/contracts'
import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { Inbox } from '../../src/batch/inbox.ts'
import { Engine } from '../../src/engine.ts'
import { Ownership } from '../../src/partitions/ownership.ts'
import { Partitions } from '../../src/partitions/partitions.ts'

const topology = buildTopology()
const queue = topology.eventQueue(0)

async function setup() {
  const clock = new FakeClock()
  const server = createMemoryServer({ topology, clock })
  const [broker, peer] = [createMemoryBroker({ server }), createMemoryBroker({ server })]
  for (const each of [broker, peer]) {
    await each.start()
    onTestFinished(() => each.stop())
  }
  return { clock, broker, peer }
}

test('the next owner of a partition gets the events that a slow batch of the former owner holds', async () => {
  const { clock, broker, peer } = await setup()
  const [inbox, ownership] = [new Inbox(clock), new Ownership()]
  const partitions = new Partitions(
    {
      name: 's1',
      broker,
      topology,
      clock,
      inbox,
      ownership,
      logger: silentLogger(),
      database: { isAway: true },
      dispatcher: {},
    },
    { retrySetAside() {}, backpressure: { noneLeft() {} }, takeUp() {} },
  )
  const nextBeat = async (): Promise<void> => {
    for (let turns = 0; turns < 5; turns++) {
      clock.advance(250)
      await new Promise((resolve) => setImmediate(resolve))
    }
  }
  const cancel = (runId: string) => encodeEngineMessage({ event: 'run.cancel', run_id: runId }, queue)
  await partitions.start()
  await peer.publish([cancel('in-the-batch'), cancel('behind-the-batch')])
  await nextBeat()
  inbox.take(1)
  const received: string[] = []
  await peer.consume({
    queue,
    prefetch: 0,
    onDelivery: ({ body }) => void received.push(JSON.parse(new TextDecoder().decode(body)).run_id),
  })
  await nextBeat()
  expect(received).toEqual([])

  await partitions.giveUpAll()
  await partitions.resume()
  await nextBeat()
  expect(new Set(received.filter(Boolean))).toEqual(new Set(['in-the-batch', 'behind-the-batch']))
})

test('a scheduler that stops while the database hangs hands its events to the next owner', async () => {
  const { clock, broker, peer } = await setup()
  const calls = []
  const store = new Proxy({}, { get: (_, name) => () => (calls.push(name), new Promise(() => {})) })
  const metrics = new Proxy({}, { get: () => () => {} })
  const engine = new Engine({ name: 's1', broker, topology, clock, store, metrics, logger: silentLogger() })
  await engine.start()
  await peer.publish([encodeEngineMessage({ event: 'run.cancel', run_id: 'held' }, queue)])
  await expect.poll(() => calls).toContain('claimPartition')
  let received = ''
  await peer.consume({
    queue,
    prefetch: 0,
    onDelivery: ({ body }) => void (received += new TextDecoder().decode(body)),
  })

  void engine.stop()

  for (let turns = 0; turns < 20; turns++) {
    await new Promise((resolve) => setImmediate(resolve))
    clock.advance(250)
  }
  expect(received).toContain('held')
})
