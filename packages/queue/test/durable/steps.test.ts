import { setImmediate } from 'node:timers/promises'
import { Celeriac, chain, chord, group } from '@celeriac/tasks'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { fail, setup } from './durable-app.ts'

const day = 86_400

it('sleeps on the test clock without a slot or a retry, past its expiry, and repeats no step', async () => {
  const { app, queue, ran, start, double } = await setup(async ({ note, sleep, step, request }) => {
    await note('before')
    const date = await step('date', () => new Date(5))
    await sleep('pause', 90 * day).finally(() => ran.push('finally'))
    return [await note('after'), date.getTime(), request.retries]
  })
  const result = await start({}, { expires: 60 })
  expect(queue.attempts().map(({ state }) => state)).toEqual(['STARTED'])
  expect(await (await double.delay(1)).get()).toBe(2)
  await queue.advance(90 * day - 1)
  expect(ran).toEqual(['before'])
  expect(await app.metrics()).toMatch(/limited\{queue="celery"\} 0.*sleeping\{queue="celery"\} 1/s)
  expect(await result.get()).toEqual(['after', 5, 0])
  expect(ran).toEqual(['before', 'finally', 'after'])
})

it('delivers an early or a later event, keeps the first value, and remembers a timeout', async () => {
  const { app, queue, start } = await setup(async ({ waitFor }) => [
    await waitFor('early', { schema: z.coerce.string() }),
    await waitFor('missed', { timeout: 5 }),
    await waitFor('later'),
  ])
  expect([await app.emit('early', 1), await app.emit('early', 2)]).toEqual([true, false])
  await expect(app.emit('other', null)).rejects.toThrow('cannot be null')
  await expect(app.emit('deep', JSON.parse('['.repeat(600) + ']'.repeat(600)))).rejects.toMatchObject({
    message: expect.stringMatching(/event "deep".* 500 levels/),
    details: { path: expect.stringMatching(/^.{80}…$/) },
  })
  const result = await start()
  await queue.drain()
  await app.emit('missed', 3)
  await app.emit('later')
  expect(await result.get()).toEqual(['1', null, true])
})

it('lets the times decide a race that no worker has watched', async () => {
  const { app, queue, start } = await setup(({ waitFor, sleep }) =>
    Promise.all([Promise.race([sleep('patience', 9), waitFor('timely')]), waitFor('late', { timeout: 9 })]),
  )
  const result = await start()
  await app.queue().pause()
  await app.emit('timely', 1)
  await queue.advance(10)
  await app.emit('late', 2)
  await app.queue().resume()
  expect(await result.get()).toEqual([1, null])
})

it('replays races and caught errors as they first went', async () => {
  const { ran, finish } = await setup(async ({ step, sleep, note }) => {
    const fast = Promise.resolve().then(() => step('fast', () => 'fast'))
    const slow = step('slow', () => fast.then(() => 'slow'))
    await note(`won by ${await Promise.race([slow, fast])}`)
    await step('broken', fail('no')).catch((error) =>
      note(`${error.name} ${error.message} ${error instanceof RangeError}`),
    )
    await sleep('pause', 1)
  })
  await finish()
  expect(ran).toEqual(['won by fast', 'RangeError no false'])
})

it('is not suspended by a wait that it has not awaited yet', async () => {
  const { app, finish } = await setup(async ({ step, waitFor }) => {
    const answer = waitFor('answer', { timeout: 5 })
    for (let turn = 0; turn < 9; turn++) await setImmediate()
    await step('ask', () => app.emit('answer', 42))
    return answer
  })
  expect(await finish()).toBe(42)
})

it('matches steps by name after a change of code, and fails for another kind', async () => {
  const { code, ran, start } = await setup(async ({ note, sleep }) => [
    await note('a'),
    await note('old'),
    await sleep('pause', 1),
  ])
  const [kept, broken] = [await start(), await start({ id: 'kind' })]
  code.handler = async ({ note, id }) =>
    id === 'kind' ? note('pause') : [await note('new'), await note('a')]
  expect(await kept.get()).toEqual(['new', 'a'])
  await expect(broken.get()).rejects.toThrow('"pause" was recorded by ctx.sleep and is now a ctx.step')
  expect(ran).toEqual(['a', 'old', 'a', 'old', 'new'])
})

it.each([
  ['"a" is used twice', ({ note }) => note('a').then(() => note('a'))],
  ['"map" cannot be stored', ({ step }) => step('map', () => new Map([[1, 2]]))],
  ['"f" cannot be stored', ({ step }) => step('f', () => () => 1)],
  ['"inner" is inside another step', ({ step, sleep }) => step('outer', () => sleep('inner', 1))],
  ['"nap" is invalid: seconds', ({ sleep }) => sleep('nap', '1h')],
  ['"child" needs a signature', ({ call }) => call('child', 'double')],
  [
    '"big" takes the journal past its limit of 4 MiB.*ctx.replace',
    ({ step }) => step('big', () => 'x'.repeat(2 ** 22)),
  ],
  [
    '"n1000" takes the journal past its limit of 1,000 steps',
    ({ note }) => Promise.all(Array.from({ length: 1_001 }, (_, index) => note(`n${index}`))),
  ],
])('fails once with: %s', async (message, misuse) => {
  const { finish, queue } = await setup((ctx) => misuse(ctx).catch(() => 'caught'), { retryFor: [Error] })
  await expect(finish()).rejects.toThrow(new RegExp(message))
  expect(queue.attempts()).toHaveLength(1)
})

it('retries only the step that ended the handler, with the same key', async () => {
  const keys: string[] = []
  const { finish, ran } = await setup(
    async ({ step, note, sleep }) => {
      await step('caught', () => (ran.push('caught'), fail('no')())).catch(() => null)
      const flaky = step('flaky', ({ key }) => (keys.push(key) < 3 ? fail('busy')() : 'done'))
      await Promise.all([note('beside'), sleep('pause', 1)])
      return flaky
    },
    { retryFor: [RangeError] },
  )
  expect(await finish()).toBe('done')
  expect([ran, keys.length, new Set(keys).size]).toEqual([['caught', 'beside'], 3, 1])
})

it('calls tasks and canvases with one slot, and gets their errors', async () => {
  const { app, finish, double, queue } = await setup(async ({ call }) => [
    await call('one', double.s(1)),
    await call('group', group(double.s(1), chain(double.s(2), double.s()), group(double.s(3), double.s(4)))),
    await call('none', group()),
    await call('fan', chain(double.s(1), group(double.s(), double.s()))),
    await call('lone fan', group(chain(double.s(1), group(double.s(), double.s())))),
    await call('chord', chord([double.s(1), double.s(2)], app.signature('sum'))),
    await call('bad', group(double.s(1), chain(double.s(-1), double.s()))).catch(String),
    await call('bad chord', chord([double.s(-1), double.s(2)], app.signature('sum'))).catch(
      ({ name }) => name,
    ),
    await call('silent', app.signature('nobody')).catch(({ message }) => message),
  ])
  queue.stub('sum', ([[left, right]]) => left + right)
  expect(await finish()).toEqual([
    2,
    [2, 8, 6, 8],
    [],
    [4, 4],
    [[4, 4]],
    6,
    'RangeError: negative',
    'ChordError',
    expect.stringContaining('"silent" got no answer in time'),
  ])
})

it.each([{}, { unique: { for: 0 } }])(
  'ends a revoked call now, with its open children: %j',
  async (options) => {
    const { start, double, queue, describe } = await setup(
      ({ call }) => call('child', double.s(1).set({ countdown: 60 })),
      options,
    )
    const result = await start()
    await result.revoke()
    await queue.advance(0)
    expect((await result.meta()).status).toBe('REVOKED')
    expect(await describe(result)).toMatchObject({ state: 'revoked', steps: [{ state: 'abandoned' }] })
    await queue.drain()
    expect(queue.attempts('double')).toEqual([])
  },
)

it.each([
  [{ concurrency: { max: 1 } }, 'a1 a2 b1 b2', 0],
  [{ concurrency: { max: 1, ordered: true } }, 'a1 b1 a2 b2', 1],
  [{ unique: { for: 0, key: () => 'all' } }, 'a1 b1', 1],
])('frees concurrency and keeps unique and order while it waits: %j', async (options, order, backlog) => {
  const { app, start, queue, ran, limits } = await setup(
    async ({ note, waitFor, sleep, id }) => [
      await note(`a${id}`),
      await waitFor('go'),
      await sleep('pause', id),
      await note(`b${id}`),
    ],
    options,
  )
  const [, second] = [await start({ id: 1 }), await start({ id: 2 })]
  await queue.advance(9 * day)
  await queue.drain()
  expect([await limits.countWaiting('celery'), queue.enqueued().length]).toEqual([backlog, backlog])
  await app.emit('go')
  await second.get()
  expect(ran.join(' ')).toBe(order)
})

it('gives each call with a reused id its own steps', async () => {
  const { start, ran } = await setup(({ note }) => note('a'))
  for (let count = 0; count < 2; count++) await start({}, { taskId: 'x' })
  expect(ran).toEqual(['a', 'a'])
})

it('begins a new journal for a replacement', async () => {
  const { flow, double, start, ran } = await setup(async ({ note, sleep, replace, id }) => {
    await Promise.all([note('a'), sleep('pause', 1)])
    const next = flow.si({ id: id + 1 })
    return id === 4 ? id : replace(id === 1 ? next : chord([double.s(1), double.s(2)], next))
  })
  await (await start({ id: 1 }, { taskId: 'x' })).get()
  expect(ran).toHaveLength(4)
})

it.each([{}, { unique: { for: 0 } }])('purges waiting calls with their journals: %j', async (options) => {
  const { app, start, describe, queue } = await setup(({ sleep }) => sleep('pause', 5), options)
  const result = await start()
  expect(await app.purge()).toBe(1)
  expect([await describe(result), await queue.drain()]).toEqual([null, []])
})

it('lets middleware end around each run, and see the calls of children', async () => {
  const { app, finish, double, ran } = await setup(({ call }) => call('child', double.s(1)))
  app.use({
    call: ({ task }, next) => (ran.push(`call ${task}`), next()),
    run: ({ task }, next) => next().catch(() => ran.push(`swallowed ${task}`)),
  })
  expect(await finish()).toBe(2)
  expect(ran).toEqual(['call flow', 'call double', 'swallowed flow'])
})

it.each([false, true])('describes steps without secrets, with sensitive: %s', async (sensitive) => {
  const { app, start, describe } = await setup(
    async ({ step, waitFor, password }) => {
      await step('login', () => ({ user: 'ada', token: 'canary-1' }))
      await step('token', () => 'canary-2')
      await step('broken', fail(`ada ${password}`)).catch(() => null)
      await waitFor('form')
      await waitFor(`ada:${password}`, { timeout: 5 })
    },
    { sensitive },
  )
  await app.emit('form', { secret: 'canary-3' })
  const description = await describe(await start({ password: 'canary-4' }))
  expect(description).toMatchObject({ task: 'flow', state: 'waiting' })
  expect(description.steps.map(({ state }) => state).join()).toBe(
    'succeeded,succeeded,failed,succeeded,waiting',
  )
  expect(JSON.stringify(description)).not.toContain('canary')
  expect(JSON.stringify(description).includes('ada')).toBe(!sensitive)
})

it.each([
  [{ broker: 'amqp://localhost:41299' }, {}, 'needs a store'],
  [{ broker: 'memory://' }, { acksLate: false }, 'acksLate'],
  [{ broker: 'memory://' }, { debounce: { wait: 1 } }, 'debounced'],
])('refuses a durable task with %j and %j', (app, options, message) => {
  expect(() => new Celeriac(app).task('t', z.tuple([]), () => 1, { durable: true, ...options })).toThrow(
    message,
  )
})
