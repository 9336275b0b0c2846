import type { Broker, Delivery, PrivateQueueOptions } from '@celeriac/core'

interface PrivateListener extends PrivateQueueOptions {
  readonly onDelivery: (delivery: Delivery) => void
  /** The subscription has begun or is resumed. What was sent while it was lost has not arrived. */
  readonly onActive?: () => void
  readonly onLost?: () => void
}

/** It may be called more than once, and never rejects. */
export type StopListening = () => Promise<void>

/**
 * Listens to a queue of this connection. The queue is deleted when the listening stops, because one that stayed bound to
 * the control exchange would look like one more worker. Rejects with BROKER_UNAVAILABLE.
 */
export async function listenPrivately(broker: Broker, listener: PrivateListener): Promise<StopListening> {
  const { onDelivery, onActive, onLost, ...queue } = listener
  await broker.declarePrivateQueue(queue)
  const onState = (state: string): void => (state === 'active' ? onActive?.() : onLost?.())
  const consumer = await broker.consume({ queue: queue.name, prefetch: 0, noAck: true, onDelivery, onState })
  let isStopped = false
  return async () => {
    if (isStopped) return
    isStopped = true
    await consumer.cancel()
    // When the broker cannot be told, the queue ends with the connection.
    if (broker.state === 'open') await broker.deleteQueue(queue.name).catch(() => undefined)
  }
}
