import { buildTopology, createMemoryBroker, createMemoryServer } from '@celeriac/broker'
import { encodeEngineMessage } from '@celeriac/contracts'
import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { Inbox } from '../../src/batch/inbox.ts'
import { Ownership } from '../../src/partitions/ownership.ts'
import { Partitions } from '../../src/partitions/partitions.ts'

const topology = buildTopology()
const queue = topology.eventQueue(0)

test('the next owner of a partition gets the events that a slow batch of the former owner holds', async () => {
  const clock = new FakeClock()
  const server = createMemoryServer({ topology, clock })
  const [broker, peer] = [createMemoryBroker({ server }), createMemoryBroker({ server })]
  for (const each of [broker, peer]) {
    await each.start()
    onTestFinished(() => each.stop())
  }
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
