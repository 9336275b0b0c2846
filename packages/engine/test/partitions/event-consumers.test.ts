import { buildTopology, createMemoryBroker, createMemoryServer } from '@celeriac/broker'
import { encodeEngineMessage } from '@celeriac/contracts'
import { partitionCount, type Broker, type ConsumeOptions, type Delivery, type Store } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import type { DatabaseWatch } from '../../src/partitions/database-watch.ts'
import { EventConsumers } from '../../src/partitions/event-consumers.ts'
import { Ownership } from '../../src/partitions/ownership.ts'
import { encodeSchedulerBeat } from '../../src/partitions/peers.ts'

const topology = buildTopology()
const partitions = Array.from({ length: partitionCount }, (_, partition) => partition)
const macrotask = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

async function setup() {
  const clock = new FakeClock()
  const server = createMemoryServer({ topology, clock })
  const connect = async (): Promise<Broker> => {
    const broker = createMemoryBroker({ server })
    await broker.start()
    onTestFinished(() => broker.stop())
    return broker
  }
  const broker = await connect()
  const peer = await connect()
  const ownership = new Ownership()
  for (const partition of partitions) ownership.takeOver(partition, 1)
  const received: number[] = []
  const lost: number[] = []
  const scans: boolean[] = []
  const unsettled = new Set<number>()
  const handOvers: string[] = []
  const consumers = new EventConsumers({
    waits: { summarize: () => ({ unplaced: [] }) },
    outbox: {
      beginHandOver: () => {
        handOvers.push('begun')
        return () => void handOvers.push('ended')
      },
    },
    store: { listQueuedRuns: async () => [] } as unknown as Store,
    broker,
    topology,
    clock,
    logger: silentLogger(),
    name: 's1',
    ownership,
    onDelivery: (partition, delivery) => {
      received.push(partition)
      delivery.ack()
    },
    onLost: (partition) => {
      lost.push(partition)
      ownership.giveUp(partition)
    },
    hasUnsettled: (partition) => unsettled.has(partition),
    onQueuedRuns: (_runIds, isAll) => scans.push(isAll),
    mayTakeUp: () => true,
    setAside: () => 0,
    onBeat: () => {},
    database: { whileThere: <T>(call: () => Promise<T>) => call() } as unknown as DatabaseWatch,
  })
  await consumers.start()
  /** Moves the time on, and lets what it set off happen. */
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 20) {
      clock.advance(20)
      await macrotask()
    }
  }
  await pass(20)
  const ofPeer: { partition: number; delivery: Delivery }[] = []
  for (const partition of partitions)
    await peer.consume({
      queue: topology.eventQueue(partition),
      prefetch: 10,
      onDelivery: (delivery) => ofPeer.push({ partition, delivery }),
    })
  const send = (partition: number) =>
    peer.publish([
      encodeEngineMessage(
        { event: 'partition.probe', partition, sender: 'test' },
        topology.eventQueue(partition),
      ),
    ])
  const peerBeats = (owned = []) =>
    peer.publish([encodeSchedulerBeat(topology.liveExchange, { name: 's2', partitions: owned })])
  return {
    ownership,
    consumers,
    broker,
    received,
    lost,
    scans,
    unsettled,
    handOvers,
    pass,
    send,
    peerBeats,
    ofPeer,
  }
}

const surplus = partitionCount - 1

test('a partition is handed over once what was sent is stored as sent; what arrives meanwhile is for the peer', async () => {
  const { consumers, received, lost, unsettled, handOvers, pass, send, peerBeats, ofPeer } = await setup()
  unsettled.add(surplus)
  await peerBeats()
  await pass(1_100)
  expect([lost, handOvers]).toEqual([[], ['begun']])
  await send(surplus)
  await send(0)
  await pass(200)
  expect([received, lost, ofPeer]).toEqual([[0], [], []])
  unsettled.clear()
  await pass(40)
  expect([lost, handOvers]).toEqual([[surplus], ['begun', 'ended']])
  expect(ofPeer.map(({ partition }) => partition)).toEqual([surplus])
  await consumers.stop()
})

test('a partition is handed over although something cannot be settled, after a while', async () => {
  const { consumers, lost, unsettled, pass, peerBeats } = await setup()
  unsettled.add(surplus)
  await peerBeats()
  await pass(1_800)
  expect(lost).toEqual([])
  await pass(300)
  expect(lost).toEqual([surplus])
  unsettled.clear()
  await consumers.stop()
})

test('a stop gives up all partitions once they are settled', async () => {
  const { consumers, received, lost, unsettled, pass, send, ofPeer } = await setup()
  unsettled.add(3)
  const stopping = consumers.stop()
  await pass(100)
  await send(3)
  expect(lost).toEqual([])
  unsettled.clear()
  await pass(40)
  await stopping
  expect(lost).toEqual(partitions)
  expect([received, ofPeer.map(({ partition }) => partition)]).toEqual([[], [3]])
})

test('a database that is back before the broker holds up no stop: the beat subscribes when both are there', async () => {
  const { consumers, broker, pass } = await setup()
  await consumers.suspend()
  const asked: string[] = []
  const away = Object.assign(broker, {
    consume: (options: ConsumeOptions): Promise<never> => {
      asked.push(options.queue)
      return new Promise(() => {})
    },
  })
  Object.defineProperty(away, 'state', { value: 'connecting' })
  await consumers.resume()
  await pass(2_000)
  expect(asked).toEqual([])
  await consumers.stop()
})

test('a scheduler without a partition leaves no queued run waiting', async () => {
  const { consumers, lost, scans } = await setup()
  await consumers.stop()
  expect(lost).toEqual(partitions)
  scans.length = 0
  await consumers.scan()
  expect(scans).toEqual([true])
})

test('the owner of a partition looks for queued runs every second', async () => {
  const { consumers, scans, pass } = await setup()
  for (let second = 0; second < 3; second++) {
    scans.length = 0
    await pass(1_000)
    expect(scans).toHaveLength(1)
  }
  await consumers.stop()
})

test('an idle partition that the broker has passed on reaches its next owner within a second', async () => {
  const { ownership, consumers, received, pass } = await setup()
  ownership.giveUp(3)
  await pass(1_000)
  expect(received).toEqual([3])
  await consumers.stop()
})

test.each([
  [8, 1],
  [9, 3],
])(
  'with %i partitions, an idle one that a dead scheduler has just listed is taken over at beat %i',
  async (count, beat) => {
    const { ownership, consumers, received, pass, peerBeats } = await setup()
    ownership.follow({ count, counts: [count] })
    // The delay is longest if the last beat of the peer comes just before our own.
    await pass(900)
    await peerBeats([3])
    ownership.giveUp(3)
    await pass((beat - 1) * 1_000)
    expect(received).not.toContain(3)
    await pass(200)
    expect(received).toContain(3)
    await consumers.stop()
  },
)
