import { expect, test } from 'vitest'
import { headersSentAgain, headersWithDeaths, sentAgain } from '@celeriac/broker'
import type { Delivery } from '@celeriac/core'

const kept = { id: 'i', cc: ['not a routing key'], 'x-my': 1, 'x-deathly': 2 }
const routing = { CC: ['celery'], BCC: ['celery'], 'x-cc': ['celery'] }
const history = { 'x-death': [], 'x-first-death-queue': 'q', 'x-last-death-reason': 'expired' }

test('further routing keys and the history of dead-lettering are taken out of headers, and nothing else', () => {
  expect(headersSentAgain({ ...routing, ...kept, ...history })).toEqual(kept)
  expect(headersSentAgain({ ...kept, ...history })).toEqual(kept)
  expect(headersWithDeaths({ ...routing, ...kept, ...history })).toEqual({ ...kept, ...history })
  expect(headersSentAgain(undefined)).toEqual({})
})

test('what is sent again is the message, for one queue; how it was delivered is not repeated', () => {
  const delivery = {
    queue: 'old',
    exchange: 'topic',
    routingKey: 'a.b',
    correlationId: 'c',
    priority: 3,
    expirationMs: 5,
    headers: { ...kept, ...routing },
    body: Uint8Array.of(1),
  } as unknown as Delivery
  expect(sentAgain(delivery, 'new')).toEqual({
    exchange: '',
    routingKey: 'new',
    persistent: true,
    correlationId: 'c',
    headers: kept,
    body: Uint8Array.of(1),
    maxBytes: 1,
  })
})
