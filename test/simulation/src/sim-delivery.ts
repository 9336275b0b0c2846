import type { Delivery } from '@celeriac/core'
import type { ServerConsumer } from './sim-connection.ts'

export type Settlement = 'ack' | 'requeue' | 'reject'
type Stored = Parameters<ServerConsumer['deliver']>[1]

/** Copies into Node's pool of buffers, because memory of its own is the dearest part of a small array. */
function pooledCopy(body: Uint8Array): Uint8Array {
  const { buffer, byteOffset, length } = Buffer.from(body)
  return new Uint8Array(buffer, byteOffset, length)
}

/** A message as its consumer gets it. The first settlement counts. */
export function deliveryOf(queue: string, message: Stored, settle: (how: Settlement) => void): Delivery {
  let isSettled = false
  const once = (how: Settlement) => (): void => {
    if (isSettled) return
    isSettled = true
    settle(how)
  }
  const delivery = {
    queue,
    exchange: message.exchange,
    routingKey: message.routingKey,
    body: pooledCopy(message.body),
    redelivered: message.redelivered,
    deliveryCount: message.deliveryCount,
    ack: once('ack'),
    requeue: once('requeue'),
    reject: once('reject'),
  }
  // V8 is many times slower at a spread that further members follow.
  return Object.assign(delivery, message.properties)
}
