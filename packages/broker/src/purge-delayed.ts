import { setTimeout as sleep } from 'node:timers/promises'
import type { Broker, Delivery } from '@celeriac/core'
import { delayedDeliveryTopology, undelayedRoutingKey } from './delayed-delivery.ts'
import { takeWaiting } from './parked-messages.ts'

/** AMQP has 16 bits for the prefetch count. */
const mostAtOnce = 65_535
const returnCheckMs = 20
const quietChecks = 100

const readDepth = async (broker: Broker, level: string): Promise<number> =>
  (await broker.depths([level]))[0]?.messages ?? 0

/** The next purge would miss messages that are still on their way back. Some never show, because they were due meanwhile. */
async function waitForReturn(broker: Broker, level: string, count: number): Promise<void> {
  for (let [most, quiet] = [0, 0]; most < count && quiet < quietChecks; quiet++) {
    await sleep(returnCheckMs)
    const depth = await readDepth(broker, level)
    if (depth > most) [most, quiet] = [depth, 0]
  }
}

/**
 * Deletes the messages that wait in the delay levels whose routing key `isMeant` accepts, and returns their number. All queues share the levels,
 * so every message is read, and the others are returned with their time to live. They only move to lower levels, so the
 * highest goes first. Purge the queue itself afterwards.
 */
export async function purgeDelayed(
  broker: Broker,
  prefix: string,
  isMeant: (routingKey: string) => boolean,
): Promise<number> {
  if (broker.canDelay === true) return 0
  let purged = 0
  for (const { name } of delayedDeliveryTopology({ prefix }).queues?.toReversed() ?? []) {
    const others: Delivery[] = []
    try {
      for (let left = await readDepth(broker, name); left > 0; left -= mostAtOnce)
        for (const delivery of await takeWaiting(broker, name, Math.min(left, mostAtOnce))) {
          if (!isMeant(undelayedRoutingKey(delivery.routingKey))) others.push(delivery)
          else {
            delivery.ack()
            purged += 1
          }
        }
    } finally {
      for (const delivery of others) delivery.requeue()
    }
    await waitForReturn(broker, name, others.length)
  }
  return purged
}
