import type { Broker, ConsumeOptions } from '@celeriac/core'

/** Receives what an exchange broadcasts, on a queue of this process. Broadcasts are hints, so old ones are dropped. */
export async function listenToBroadcasts(
  broker: Broker,
  binding: { readonly exchange: string; readonly routingKey: string },
  consumer: Pick<ConsumeOptions, 'queue' | 'onDelivery' | 'onState'>,
): Promise<void> {
  await broker.declarePrivateQueue({ name: consumer.queue, bindings: [binding], messageTtlMs: 5_000 })
  await broker.consume({ ...consumer, prefetch: 0, noAck: true })
}
