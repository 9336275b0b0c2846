/**
 * Reading parked messages takes them off their queue for a moment, so readers in all processes take turns. The turn belongs
 * to the only consumer of an empty queue. If a reader dies, the broker ends its turn when it returns its messages.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { AppError, type Broker, type Consumer } from '@celeriac/core'
import { parkedReadersQueue, type Topology } from './topology.ts'

const longestWaitMs = 20_000
const pauseMs = 50

export async function countParkedReaders(broker: Broker, topology: Topology): Promise<number> {
  const [depth] = await broker.depths([parkedReadersQueue(topology).name])
  return depth?.consumers ?? 0
}

/**
 * Waits for the other readers. Cancel the consumer to end the turn.
 * @throws AppError BROKER_UNAVAILABLE
 */
export async function takeParkedTurn(broker: Broker, topology: Topology): Promise<Consumer> {
  const queue = parkedReadersQueue(topology)
  await broker.declare({ queues: [queue] })
  for (const deadline = performance.now() + longestWaitMs; performance.now() < deadline;) {
    if ((await countParkedReaders(broker, topology)) === 0) {
      const turn = await broker.consume({ queue: queue.name, prefetch: 1, onDelivery: (each) => each.ack() })
      let isAlone = false
      try {
        isAlone = (await countParkedReaders(broker, topology)) <= 1
        if (isAlone) return turn
      } finally {
        if (!isAlone) await turn.cancel()
      }
    }
    // Readers that arrived together must not come back together.
    await sleep(pauseMs * (1 + 2 * Math.random()))
  }
  throw new AppError('BROKER_UNAVAILABLE', 'somebody else is still reading the parked messages; try again')
}
