import assert from 'node:assert/strict'
import { afterEach, beforeEach, test } from 'node:test'
import { chord } from 'celeriac'
import { createTestQueue } from 'celeriac/testing'
import { app, charge, count, gateway, GatewayError } from './orders.js'

/** @type {import('celeriac/testing').TestQueue} */
let queue

beforeEach(async () => {
  queue = await createTestQueue(app)
  gateway.charge = async (order) => `paid-${order}`
})
afterEach(() => queue.stop())

test('a charge reports its progress and asks for a receipt', async () => {
  const attempt = await queue.run(charge, { order: 'a' })

  assert.equal(attempt.result, 'paid-a')
  assert.deepEqual(attempt.updates, [{ state: 'CHARGING', meta: { order: 'a' } }])
  const [receipt] = queue.enqueued('mail.receipt')
  assert.deepEqual([receipt.args, receipt.queue, receipt.countdown], [['paid-a'], 'python', 60])
})

test('a charge is retried after 10, 20 and 40 seconds, and then fails', async () => {
  gateway.charge = () => Promise.reject(new GatewayError('down'))
  const result = await charge.delay({ order: 'a' })

  await queue.advance(9)
  assert.equal(await result.status(), 'RETRY')

  await queue.drain()
  const delays = queue.attempts(charge).map(({ retry }) => retry?.countdown)
  assert.deepEqual(delays, [10, 20, 40, undefined])
  await assert.rejects(result.get(), /down/)
})

test('a slow gateway hits the time limit', async () => {
  gateway.charge = (order, signal) => queue.sleep(3600, { signal }).then(() => order)

  const { state, error } = await queue.run(charge, { order: 'a' })

  assert.equal(state, 'FAILURE')
  assert.match(String(error), /SoftTimeLimitExceeded/)
})

test('a batch counts its payments, and Python sends the receipts', async () => {
  queue.stub('mail.receipt', ([payment]) => ({ sent: payment }))
  const result = await app.apply(chord([charge.si({ order: 'a' }), charge.si({ order: 'b' })], count.s()))

  await queue.drain()

  assert.equal(await result.get(), 2)
  const receipts = queue.attempts('mail.receipt').map((attempt) => attempt.result)
  assert.deepEqual(receipts, [{ sent: 'paid-a' }, { sent: 'paid-b' }])
})
