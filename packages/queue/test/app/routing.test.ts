import { delayedDeliveryTopology } from '@celeriac/broker'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { gate } from '../worker/plain/plain-setup.ts'
import { memoryApp } from './memory-app.ts'
import { servedApp } from './served-app.ts'

const none = z.tuple([])

test.each([
  ['topic', 'news.#', 'news.sport', ['first', 'second']],
  ['direct', 'news', 'news', ['first', 'second']],
  ['fanout', '', '', ['first', 'other', 'second']],
] as const)(
  'a delayed call is routed by its %s exchange when it is due',
  async (type, bound, routingKey, expected) => {
    const exchange = { name: 'hub', type, isDurable: true }
    const queues = [
      { name: 'first', exchange, routingKey: bound },
      { name: 'second', exchange, routingKey: bound },
      { name: 'other', exchange, routingKey: 'weather' },
    ]
    const { app, clock, startWorker } = await servedApp({ queues })
    const start = clock.now()
    const ran: string[] = []
    const note = app.task('note', none, (_, { request }) => {
      ran.push(clock.now() - start < 5_000 ? 'too early' : request.deliveryInfo.queue)
    })
    await startWorker(queues.map(({ name }) => name))
    await note.applyAsync({ exchange: 'hub', routingKey, countdown: 5 })
    await expect.poll(() => (clock.advance(1_000), ran.toSorted())).toEqual(expected)
  },
)

test('a delayed call to a missing exchange is rejected like an immediate one', async () => {
  const { app, clock } = await servedApp({ publishTimeout: 0.01 })
  const call = app.sendTask(
    'any',
    [],
    {},
    { exchange: 'nowhere', routingKey: 'key', eta: new Date(clock.now() + 5_000) },
  )
  await expect(call).rejects.toMatchObject({ code: 'BROKER_UNROUTABLE', details: { exchange: 'nowhere' } })
})

test('existing queues, exchanges and delay queues are used as they are', async () => {
  const exchange = { name: 'hub', type: 'direct', isDurable: true } as const
  const { app, broker, clock, startWorker } = await servedApp({ queues: [{ name: 'jobs', exchange }] })
  await broker.declare({
    exchanges: [{ ...exchange, type: 'topic' }],
    queues: [{ name: 'jobs', type: 'quorum' }],
  })
  await broker.declare(delayedDeliveryTopology({ queueType: 'classic' }))
  const job = app.task('job', none, () => 'done', { queue: 'jobs' })
  const results = [await job.delay(), await job.applyAsync({ countdown: 5 })]
  expect(await broker.depths(['jobs'])).toMatchObject([{ messages: 1 }])
  await startWorker(['jobs'])
  for (const result of results)
    await expect.poll(() => (clock.advance(1_000), result.status())).toBe('SUCCESS')
})

test.each([{}, { countdown: 60 }])(
  'a handler that is first to call a queue (%j) creates it as declared',
  async (when) => {
    const urgent = { name: 'urgent', type: 'classic', maxPriority: 10 } as const
    const { app, broker, startWorker } = await servedApp({ queues: [urgent] })
    const parent = app.task(
      'parent',
      none,
      async () => (await app.sendTask('child', [], {}, { queue: 'urgent', ...when })).id,
    )
    await startWorker()
    await (await parent.delay()).get()
    expect(await broker.depths(['urgent'])).toHaveLength(1)
    await expect(broker.declare({ queues: [urgent] })).resolves.toBeUndefined()
  },
)

test('a second application that a handler uses publishes to its own broker', async () => {
  const { app, broker, startWorker } = await servedApp()
  const { app: billing, other: billingBroker } = await memoryApp()
  const order = app.task('order', none, async () => {
    await billing.sendTask('invoice', [], {}, { queue: 'invoices' })
    await billing.applyMany([billing.signature('invoice', { queue: 'invoices' })])
  })
  await startWorker()
  await (await order.delay()).get()
  expect(await billingBroker.depths(['invoices'])).toMatchObject([{ messages: 2 }])
  expect(await broker.depths(['invoices'])).toEqual([])
})

test('different calls with one id all run, also while the first is still running', async () => {
  const { app, logs, startWorker } = await servedApp()
  const ran: string[] = []
  const end = gate()
  const [charge, mail] = ['charge', 'mail'].map((name) =>
    app.task(name, z.tuple([z.number()]), ([order]) => (ran.push(`${name} ${order}`), end.opened)),
  )
  await startWorker()
  for (const [task, order] of [
    [charge, 1],
    [mail, 1],
    [mail, 1],
    [charge, 2],
  ] as const)
    await task?.applyAsync({ args: [order], taskId: 'order' })
  await expect.poll(() => ran).toEqual(['charge 1', 'mail 1', 'mail 1', 'charge 2'])
  expect(logs).toEqual([])
  end.open()
})

test.each([
  [true, 'second'],
  [false, 'second'],
])(
  'with deduplicate: %s, a redelivered call under an id that has a result leaves the %s run as the last',
  async (deduplicate, last) => {
    const { app, startWorker } = await servedApp()
    const ran: string[] = []
    const note = app.task('note', z.tuple([z.string()]), ([text]) => void ran.push(text), { deduplicate })
    const later = app.task('later', none, () => null)
    const earlier = await startWorker()
    await (await note.applyAsync({ args: ['first'], taskId: 'order' })).get()
    await earlier.stop()
    const worker = await startWorker()
    await note.applyAsync({ args: ['second'], taskId: 'order', headers: { celeriac_returns: 1 } })
    // Once a later call has ended, the worker has taken this one, and its stop waits for it.
    await (await later.delay()).get()
    await worker.stop()
    expect(ran.at(-1)).toBe(last)
  },
)

test('a delayed task stays revoked for a worker that starts hours after the revocation', async () => {
  const { app, clock, startWorker } = await servedApp()
  const result = await app.task('remind', none, () => 'sent').applyAsync({ countdown: 4 * 3_600 })
  await result.revoke()
  await startWorker()
  await expect.poll(() => (clock.advance(1_800_000), result.status())).not.toBe('PENDING')
  expect(await result.status()).toBe('REVOKED')
})
