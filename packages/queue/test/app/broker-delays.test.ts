import { createMessageCodec, newCall, type DeliveryOptions } from '@celeriac/celery'
import type { Broker, Clock } from '@celeriac/core'
import { expect, test } from 'vitest'
import { Destinations } from '../../src/destinations.ts'
import { outgoingCall } from '../../src/worker/plain/settling/outgoing-call.ts'

const now = Date.parse('2026-01-01T00:00:00Z')

test.each<[DeliveryOptions, string, string, number | undefined]>([
  [{}, '', 'celery', undefined],
  [{ countdown: 0.25 }, '', 'celery', 250],
  [{ countdown: 90.125, queue: 'mail' }, '', 'mail', 90_125],
  [{ countdown: 5, exchange: 'news', routing_key: 'de.sport' }, 'news', 'de.sport', 5_000],
  [{ eta: '2025-01-01T00:00:00Z' }, '', 'celery', undefined],
])(
  'a broker that can delay gets the call %o at its target',
  async (delivery, exchange, routingKey, delayMs) => {
    // It has no operations, so a declaration would fail the test.
    const broker = { canDelay: true } as Broker
    const clock = { now: () => now } as Clock
    const destinations = new Destinations({
      broker,
      clock,
      prefix: '',
      delayQueueType: 'quorum',
      declarations: new Map(),
    })
    const options = { codec: await createMessageCodec(), prefix: '', origin: 'test', queueOf: () => 'celery' }
    const call = outgoingCall({ kind: 'publish', call: newCall('id', 'add', [], {}), delivery }, options, now)
    const message = await destinations.prepareMessage(call)
    expect([message.exchange, message.routingKey, message.delayMs]).toEqual([exchange, routingKey, delayMs])
  },
)
