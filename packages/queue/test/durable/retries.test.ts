import { retryOfHeader } from '@celeriac/contracts/messages'
import { Celeriac, chain, chord, group } from '@celeriac/tasks'
import { expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { createTestQueue } from '../../src/testing/index.ts'

async function setup(handler, options = {}) {
  const app = new Celeriac({ broker: 'memory://' })
  const [ran, shown, broken] = [[] as string[], [] as string[], new Set(['bad', 'worse'])]
  const work = (name) => {
    if (broken.has(name)) throw new RangeError('broken')
    ran.push(name)
    return name
  }
  const pay = async ({ card }, { step }) => [
    await step('charge', () => work(card)),
    await step('ship', () => work('bad')),
  ]
  const declare = (name, schema, run, more = {}) => app.task(name, schema, run, more)
  const [schema, one] = [z.object({ card: z.string() }), z.tuple([z.string()])]
  const child = declare('child', one, ([name], { request }) => (shown.push(request.argsrepr), work(name)))
  const replaced = declare('replaced', one, ([name], ctx) => ctx.replace(group(child.si(name))))
  const payment = declare('payment', schema, pay, { durable: true })
  const run = (args, ctx) => (handler ?? pay)({ ...args, child, replaced, payment }, ctx)
  const flow = declare('flow', schema, run, { durable: true, ...options })
  const queue = await createTestQueue(app)
  onTestFinished(() => queue.stop())
  const start = async (card = 'visa', more = {}) => {
    await flow.applyAsync({ kwargs: { card }, ...more })
    await queue.advance(1)
  }
  const list = async () => {
    const found = []
    for await (const failure of app.failures()) found.push(failure)
    return found
  }
  const retryAll = async (given = {}) => {
    const results = await Promise.all((await list()).map((failure) => failure.retry(given)))
    await queue.advance(1)
    return results
  }
  return { app, queue, ran, shown, broken, start, list, retryAll }
}

it.each([{}, { sensitive: true }, { history: { redact: ['card'] } }])(
  'resumes the right call of a reused id in a retry with new arguments: %j',
  async (options) => {
    const { start, broken, retryAll } = await setup(null, options)
    for (const card of ['visa', 'amex']) await start(card, { taskId: 'x' })
    broken.clear()
    const results = await retryAll({ kwargs: { card: 'other' } })
    expect((await Promise.all(results.map((each) => each.get()))).join(' ')).toBe('amex,bad visa,bad')
  },
)

it('resumes a retry that names only the id of the failed call, as the scheduler may', async () => {
  const { start, broken, ran, list } = await setup(null, { sensitive: true })
  await start('visa', { taskId: 'x' })
  broken.clear()
  await start('visa', { headers: { [retryOfHeader]: 'x' } })
  expect([ran, await list()]).toEqual([['visa', 'bad'], []])
})

it('sends only the members of a group that have not succeeded, or have changed', async () => {
  const { start, broken, ran, retryAll } = await setup(({ child, card }, { call }) =>
    call('all', group(...['ok', 'bad', 'ok', 'worse', card].map((name) => child.si(name)))),
  )
  await start()
  broken.delete('bad')
  await retryAll()
  broken.clear()
  const [result] = await retryAll({ kwargs: { card: 'amex' } })
  expect(await result.get()).toEqual(['ok', 'bad', 'ok', 'worse', 'amex'])
  expect(ran.toSorted()).toEqual(['amex', 'bad', 'ok', 'ok', 'visa', 'worse'])
})

it.each([
  ['task', ({ child }) => child.si('bad'), 'bad'],
  ['chain', ({ child }) => chain(child.si('bad'), child.si('next')), 'bad next'],
  ['chord', ({ child }) => chord([child.si('bad'), child.si('bad')], child.si('body')), 'bad bad body'],
  ['replaced task', ({ replaced }) => replaced.si('bad'), 'bad'],
  ['durable task', ({ payment, card }) => payment.si({ card }), 'visa bad'],
])('runs a failed %s once when all failures are retried', async (_kind, sign, expected) => {
  const { start, broken, ran, retryAll, list } = await setup((given, { call }) => call('it', sign(given)))
  await start()
  broken.clear()
  await retryAll()
  expect([ran.join(' '), await list()]).toEqual([expected, []])
})

it('hides the arguments of the children that get a redacted value', async () => {
  const { start, shown } = await setup(
    async ({ child, card }, { call }) => {
      await call('open', child.si('public'))
      await call('private', chain(child.si(card), child.si(`again ${card}`)))
    },
    { history: { redact: ['card'] } },
  )
  await start()
  expect(shown.map((text) => text === '(...)')).toEqual([false, true, true])
})

it.each([null, 0, 8])('takes a corrected event, %s days after the retry', async (days) => {
  const { app, queue, start, list, retryAll } = await setup((_, { waitFor }) =>
    waitFor('amount', { schema: z.number() }),
  )
  await app.emit('amount', 'one')
  await start()
  expect((await list())[0].error.message).toMatch(/event "amount".*expected number.*emit/)
  expect(await app.emit('amount', 'two')).toBe(true)
  await retryAll()
  if (days === null) await app.emit('amount', 3)
  const [result] = await retryAll()
  await queue.advance((days ?? 0) * 86_400)
  expect([await app.emit('amount', 3), await app.emit('amount', 4)]).toEqual([days !== null, false])
  await queue.advance(0)
  expect(await result.meta()).toMatchObject({ status: 'SUCCESS', result: 3 })
})

it('runs the failed step of a child with a chosen id again when its parent retries', async () => {
  const handler = ({ payment }, ctx) => ctx.call('pay', payment.s({ card: 'visa' }).set({ taskId: 'x' }))
  const { start, queue, broken, ran } = await setup(handler, { retryFor: [Error], defaultRetryDelay: 10 })
  await start()
  broken.clear()
  await queue.drain()
  expect(ran).toEqual(['visa', 'bad'])
})

it.each(['call', 'apply'])('ctx.%s can use an id again that was revoked before', async (method) => {
  const handler = ({ child }, ctx) => {
    const signature = child.s('late').set({ taskId: 'x', countdown: ctx.request.retries === 0 ? 100 : 0 })
    return method === 'call' ? ctx.call('c', signature, { timeout: 60 }) : ctx.apply(signature)
  }
  const { app, start, queue, ran } = await setup(handler, { retryFor: [Error], defaultRetryDelay: 0 })
  if (method === 'apply') await app.result('x').revoke()
  await start()
  await queue.drain()
  expect(ran).toEqual(['late'])
})
