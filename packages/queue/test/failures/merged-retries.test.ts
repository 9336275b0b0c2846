import { expect, it } from 'vitest'
import { z } from 'zod'
import '../../src/durable/handler-steps.ts'
import { flowApp } from './flow-app.ts'

/** Two clicks make one payment, which fails at the first of its parts that is in `broken`. */
async function failPayment(durable: boolean) {
  const served = await flowApp()
  const { app, broken, ran, work, pass, startWorker, failures } = served
  const handler = async (_, ctx) => {
    for (const part of durable ? ['charge', 'book', 'mail'] : ['book']) {
      const run = () =>
        work(200).then(() => (broken.has(part) ? Promise.reject(new Error('down')) : ran.push(part)))
      await (durable ? ctx.step(part, run) : run())
    }
    return 'paid'
  }
  const pay = app.task('pay', z.tuple([]), handler, { durable, unique: { for: 0 } })
  await startWorker()
  broken.add('book').add('mail')
  const handles = [await pay.delay(), await pay.delay()]
  await pass(2_000)
  const retry = async (index: number) => {
    const { id } = await handles[index].followRetries()
    await (await failures()).find((each) => each.id === id).retry()
    await pass(2_000)
  }
  const results = () => Promise.all(handles.map(async (each) => (await each.followRetries()).result()))
  return { ...served, pay, retry, results }
}

it.each([
  [0, 1],
  [1, 0],
])('the retries %i and %i of merged durable calls go on from each other', async (first, second) => {
  const { broken, ran, retry, results } = await failPayment(true)
  broken.delete('book')
  await retry(first)
  broken.clear()
  await retry(second)
  await retry(first)
  expect([ran, await results()]).toEqual([
    ['charge', 'book', 'mail'],
    ['paid', 'paid'],
  ])
})

it('a retry answers the retry of its duplicate a day later, but not that of a later call', async () => {
  const { pay, broken, ran, retry, results, skip, pass, retryAll } = await failPayment(false)
  broken.clear()
  await retry(1)
  broken.add('book')
  await pay.delay()
  await pass(1_000)
  skip(86_400_000)
  broken.clear()
  await retry(0)
  expect([ran, await results()]).toEqual([['book'], ['paid', 'paid']])
  await retryAll()
  expect(ran).toEqual(['book', 'book'])
})
