import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { fail, setup } from './durable-app.ts'

const once = (error) => {
  let isFirst = true
  return () => (isFirst ? ((isFirst = false), Promise.reject(error)) : 'ok')
}
const broken = once(new RangeError('busy'))
let hasRead = false

it.each([
  [
    'a race',
    ({ sleep, note }) => Promise.race([sleep('long', 9).then(() => note('late')), sleep('short', 1)]),
  ],
  [
    'a catch',
    ({ step, note }) => step('a', broken).catch((error) => note('undo').then(() => Promise.reject(error))),
  ],
  [
    'new arguments',
    async ({ id = 0, note, retry }) => (await note(`a${id}`), id || retry({ kwargs: { id: 1 } })),
  ],
  [
    'its retries',
    async ({ request, note, retry }) => (await note(`a${request.retries}`), request.retries || retry()),
  ],
  [
    'I/O outside steps',
    ({ note, sleep }) =>
      Promise.all([
        setImmediate()
          .then(() => setImmediate())
          .then(() => note('a')),
        sleep('one', 1).then(() => note('b')),
      ]).then(() => sleep('two', 1)),
  ],
  [
    'an error before its steps',
    async ({ sleep }) => {
      if (hasRead)
        await setImmediate()
          .then(() => setImmediate())
          .then(outage)
      hasRead = true
      await sleep('pause', 1)
    },
  ],
])('does not wait for other code because of %s', async (_what, handler) => {
  const { start, queue } = await setup(handler, { retryFor: [RangeError], defaultRetryDelay: 1 })
  const result = await start()
  await queue.advance(5)
  expect(await result.status()).toBe('SUCCESS')
  expect(queue.attempts().length).toBeLessThanOrEqual(3)
})
const outage = once(new RangeError('unreachable'))

it('retries each step by itself, with a backoff that holds no slot and no retry of the call', async () => {
  const { start, queue, ran, describe, double } = await setup(
    async ({ step, request }) => {
      for (const name of 'abcdef') {
        const work = () => (ran.push(name), ran.length % 3 === 0 ? name : fail('busy')())
        await step(name, work, { retries: 2, retryBackoff: 10, retryJitter: false })
      }
      return request.retries
    },
    { retryFor: [RangeError] },
  )
  const result = await start()
  expect(await (await double.delay(1)).get()).toBe(2)
  await queue.advance(29)
  expect(ran).toEqual(['a', 'a'])
  expect((await describe(result)).steps).toMatchObject([{ state: 'waiting', outcome: 'RangeError: busy' }])
  expect([await result.get(), ran.length]).toEqual([0, 18])
  expect((await describe(result)).steps[0]).toMatchObject({ state: 'succeeded', dueAt: null })
})

it.each([
  [{ retries: 2 }, {}, 3],
  [{ retries: 2 }, { retryFor: [RangeError] }, 3],
  [{ retries: 2 }, { retryFor: [TypeError] }, 1],
  [{ retries: 2, retryFor: [TypeError] }, { retryFor: [RangeError], maxRetries: 1 }, 2],
])(
  'tries a step with %j in a task with %j, and again in a retry of the failure',
  async (own, options, tries) => {
    const { app, finish, ran, queue } = await setup(
      ({ step }) => step('a', () => (ran.push('a'), fail('no')()), own),
      options,
    )
    await expect(finish()).rejects.toThrow('no')
    await queue.drain()
    expect(ran).toHaveLength(tries)
    for await (const failure of app.failures()) await failure.retry()
    await queue.drain()
    expect(ran).toHaveLength(2 * tries)
  },
)

it('gives catch the plain fields of the last error, in every run, and does not show them', async () => {
  const cause = Object.assign(new TypeError('socket'), { errno: -104 })
  const response = { status: 409, body: { hint: 'canary' }, socket: new Map() }
  const error = Object.assign(new Error('taken', { cause }), {
    code: 'P2002',
    response,
    huge: 'x'.repeat(1e5),
  })
  const { finish, ran, start, describe } = await setup(async ({ step, sleep }) => {
    await step('a', () => Promise.reject(error), { retries: 1 }).catch((caught) => ran.push(caught))
    await sleep('pause', 1)
  })
  await finish()
  expect(ran[0]).toMatchObject({
    code: 'P2002',
    cause: { name: 'TypeError', message: 'socket', errno: -104 },
  })
  expect([ran[0].response, ran[0].huge]).toEqual([{ status: 409, body: { hint: 'canary' } }, undefined])
  expect({ ...ran[1] }).toEqual({ ...ran[0] })
  expect(JSON.stringify(await describe(await start()))).not.toContain('canary')
})

it.each([
  [1, ({ step, sleep }) => step('a', fail('no')).catch(() => sleep('pause', 1))],
  [1, ({ step }) => Promise.allSettled([step('a', fail('no'))])],
  [1, ({ step }) => step('a', fail('no')).catch((cause) => Promise.reject(new Error('wrapped', { cause })))],
  [0, ({ step }) => Promise.all([step('a', fail('no')), step('b', fail('no'))])],
  [0, ({ step }) => step('a', fail('no'), { retries: 0 }).catch(() => null)],
])('warns %i times that a caught error is not retried', async (count, handler) => {
  const { start, queue, logs } = await setup(handler, { retryFor: [RangeError] })
  await start()
  await queue.drain()
  expect(logs.filter((line) => line.includes('retryFor does not retry'))).toHaveLength(count)
})

it('gives back the types of a value that JSON changes', async () => {
  const value = { bytes: Buffer.from('hi'), list: [5n, undefined, 2 ** 60, 2n ** 70n, Uint8Array.of(1)] }
  const { finish, ran } = await setup(async ({ step, sleep }) => {
    ran.push([await step('a', () => value), await step('b', () => 5n), await step('c', () => new URL('a:b'))])
    await sleep('pause', 1)
  })
  await finish()
  expect(ran).toStrictEqual(Array(2).fill([value, 5n, 'a:b']))
})

it('writes only records that a worker of the last release reads', async () => {
  const { limits, start } = await setup(async ({ step }) => {
    await setImmediate().then(() => setImmediate())
    await step('a', fail('no'), { retries: 1, retryJitter: false })
  })
  await start()
  const store = limits.journal.inMemory
  const [{ entries }] = await store.readJournals(await store.findJournals('call:'))
  expect(entries.map(({ value }) => JSON.parse(value))).toMatchObject([
    {
      type: 'call',
      task: 'flow',
      seed: expect.any(String),
      version: expect.any(Number),
      input: { names: ['id', 'password'] },
    },
    { type: 'began', name: 'a', kind: 'step', attempt: 0, tries: 1 },
    { type: 'end', state: null, isLoose: true },
  ])
})
