import { silentLogger } from '@celeriac/runtime'
import { chain, chord, group, Ignore } from '@celeriac/tasks'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { limitedApp } from '../limits/limited-app.ts'
import { flowApp } from './flow-app.ts'

/** `sync` replaces itself with the canvas that `replacement` makes. */
async function setUp(replacement?, options = {}) {
  const served = await flowApp()
  const handler = ([page], context) => {
    served.ran.push('sync')
    const next = replacement({ ...served, sync, page })
    return next === null ? page : context.replace(next)
  }
  const sync = served.app.task('sync', z.tuple([z.number()]), handler, options)
  await served.startWorker()
  return { ...served, sync }
}
const fanOut = ({ job, finish }) => chord([job.si('a', 3_000), job.si('b')], finish.s())
const inRow = ({ job, finish }) => chain(job.si('a', 3_000), job.si('b'), finish.s())

describe('a chord', () => {
  it('runs its body once when all failed members are retried, and repeats no other member', async () => {
    const { app, job, finish, broken, ran, finished, pass, retryAll, failures } = await setUp()
    broken.add('b').add('c')
    const members = [job.si('a'), job.si('b'), chain(job.si('c'), job.si('d'))]
    const flow = await app.apply(chain(chord(members, finish.s()), job.si('after')))
    await pass(1_000)
    expect(await flow.status()).toBe('FAILURE')
    broken.delete('b')
    await retryAll()
    expect(finished).toEqual([])
    broken.clear()
    await retryAll()
    expect(finished).toEqual([['A', 'B', 'D']])
    expect(ran.toSorted((a, b) => a.localeCompare(b)).join()).toBe('a,after,b,b,c,c,c,d')
    expect(await failures()).toEqual([])
  })

  it('runs its body once when retried members end together', async () => {
    const { app, job, finish, broken, finished, pass, retryAll } = await setUp()
    broken.add('a').add('b')
    await app.apply(chord([job.si('a', 200), job.si('b', 200)], finish.s()))
    await pass(1_000)
    broken.clear()
    await retryAll()
    expect(finished).toEqual([['A', 'B']])
  })

  it('succeeds under its own id if a member is retried while another still runs', async () => {
    const served = await setUp()
    const { app, broken, finished, pass, retryAll } = served
    broken.add('b')
    const flow = await app.apply(fanOut(served))
    await pass(500)
    broken.clear()
    await retryAll()
    await pass(3_000)
    expect([await flow.result(), finished.length]).toEqual([['A', 'B'], 1])
  })

  it('lists its body as failed if the results of the other members were not kept', async () => {
    const { app, job, finish, broken, pass, retryAll, failures } = await setUp()
    const secret = app.task('secret', z.tuple([]), () => 'hunter2', { sensitive: true })
    broken.add('a')
    await app.apply(chord([job.si('a'), secret.si()], finish.s()))
    await pass(1_000)
    broken.clear()
    await retryAll()
    const error = { type: 'ChordError', message: expect.stringContaining('apply the chord again') }
    expect(await failures()).toMatchObject([{ task: 'finish', error }])
    await expect(retryAll()).rejects.toMatchObject({ details: { reason: 'dependency' } })
  })

  it.each([
    ['nested', ({ job, finish }) => chord([chord([job.si('a')], finish.s()), job.si('b')], finish.s())],
    ['settled', ({ job, finish }) => chord([job.si('a')], finish.s(), { settled: true })],
  ])('refuses the retry of a member if it is %s', async (_, canvas) => {
    const served = await setUp()
    served.broken.add('a')
    await served.app.apply(canvas(served))
    await served.pass(1_000)
    await expect(served.retryAll()).rejects.toMatchObject({ details: { reason: 'chord_member' } })
  })

  it.each([
    ['a task', (finish) => finish.s()],
    ['a chain', (finish) => chain(finish.s(), finish.s())],
    ['a group', (finish) => group(finish.s(), finish.s())],
  ])('passes settled outcomes to %s', async (_, body) => {
    const { app, job, finish, broken, finished, pass } = await setUp()
    broken.add('b')
    const settled = chord([job.si('a'), job.si('b')], body(finish), { settled: true })
    const flows = await app.applyMany([settled, chain(job.si('before'), settled, job.si('after'))])
    await pass(2_000)
    for (const flow of flows) expect(await flow.successful()).toBe(true)
    for (const outcomes of finished)
      expect(outcomes).toEqual([
        { status: 'fulfilled', value: 'A' },
        { status: 'rejected', reason: { type: 'RangeError', message: 'b is broken' } },
      ])
  })
})

describe.each([
  ['a chord', fanOut, ['A', 'B']],
  ['a chain', inRow, 'B'],
  ['a chord of chains', (each) => chord([inRow(each), each.job.si('c')], each.finish.s()), ['B', 'C']],
])('a task that replaces itself with %s', (_, replacement, value) => {
  const unique = { unique: { key: () => 'account', for: 0 } }

  it.each([{ task: 'sync' }, { task: 'job' }, {}])(
    'fails with it, and a retry of %j finishes it',
    async (filter) => {
      const { sync, broken, ran, finished, pass, failures, retryAll } = await setUp(replacement)
      broken.add('b')
      const { id } = await sync.delay(0)
      await pass(4_000)
      expect(await failures({ task: 'sync' })).toMatchObject([{ id }])
      broken.clear()
      ran.length = 0
      await retryAll(filter)
      expect([ran, finished.at(-1), await failures()]).toEqual([['b'], value, []])
    },
  )

  it.each([
    ['succeeds', '', false, 'SUCCESS'],
    ['fails', 'a', false, 'FAILURE'],
    ['fails without a stored result', 'a', true, 'FAILURE'],
  ])('holds its unique key until that %s', async (_name, name, ignoreResult, state) => {
    const { sync, broken, ran, pass } = await setUp((each) => replacement(each).set({ ignoreResult }), unique)
    const countRuns = () => ran.filter((each) => each === 'sync').length
    broken.add(name)
    await sync.delay(0)
    await pass(1_000)
    const duplicate = await sync.delay(0)
    await pass(3_000)
    expect([countRuns(), await duplicate.status()]).toEqual([1, state])
    await sync.delay(0)
    await pass(1_000)
    expect(countRuns()).toBe(2)
  })

  it.each([
    ['succeeds', 'SUCCESS'],
    ['fails again', 'FAILURE'],
  ])('takes its unique key again until the retry %s', async (_name, state) => {
    const { sync, broken, ran, pass, retryAll } = await setUp(replacement, unique)
    const countRuns = () => ran.filter((each) => each === 'sync').length
    broken.add('a')
    await sync.delay(0)
    await pass(4_000)
    if (state === 'SUCCESS') broken.clear()
    await retryAll({ task: 'sync' })
    const duplicate = await sync.delay(0)
    await pass(4_000)
    expect([countRuns(), await duplicate.status()]).toEqual([1, state])
    if (state === 'SUCCESS') expect(await duplicate.result()).toEqual(value)
    await sync.delay(0)
    await pass(1_000)
    expect(countRuns()).toBe(2)
  })
})

describe('the unique key of a replaced task', () => {
  const unique = { unique: { key: () => 'account', for: 0 } }

  it('does not hold up a replacement that needs the same key', async () => {
    const nextPage = ({ sync, job, page }) => (page < 3 ? chain(job.si('a', 500), sync.si(page + 1)) : null)
    const { sync, ran, pass } = await setUp(nextPage, unique)
    const calls = [await sync.delay(0), await sync.delay(0)]
    await pass(4_000)
    expect([await calls[0].result(), await calls[1].result(), ran.length]).toEqual([3, 3, 7])
  })

  it('is freed by the result that a Python worker stores', async () => {
    const { app, sync, ran, pass, clock } = await setUp(
      (each) => each.app.signature('py', { queue: 'python' }),
      unique,
    )
    const [{ id }, duplicate] = [await sync.delay(0), await sync.delay(0)]
    await pass(3_000)
    const meta = {
      task_id: id,
      status: 'SUCCESS',
      result: 7,
      traceback: null,
      children: [],
      date_done: new Date(clock.now()).toISOString(),
    }
    await (await app.forWorker()).backend.store([{ meta, replyTo: null }])
    await pass(100)
    await sync.delay(0)
    await pass(3_000)
    expect([await duplicate.result(), ran]).toEqual([7, ['sync', 'sync']])
  })

  it('is freed when the queue of its replacement is purged', async () => {
    const elsewhere = ({ job, page }) => (page === 0 ? job.si('a').set({ queue: 'elsewhere' }) : null)
    const { app, sync, pass } = await setUp(elsewhere, unique)
    await sync.delay(0)
    await pass(1_000)
    const next = await sync.delay(1)
    await app.purge(['elsewhere'])
    await pass(3_000)
    expect(await next.result()).toBe(1)
  })

  it('is freed soon if a retry leaves its chord waiting for another failed member', async () => {
    const { app, sync, broken, pass, skip } = await setUp(
      (each) => (each.page === 0 ? fanOut(each) : null),
      unique,
    )
    broken.add('a').add('b')
    await sync.delay(0)
    await pass(4_000)
    broken.clear()
    await (await app.failures({ task: 'job' }).next()).value.retry()
    await pass(4_000)
    skip(61_000)
    const next = await sync.delay(1)
    await pass(1_000)
    expect(await next.result()).toBe(1)
  })

  it('is freed if a task of its retry is purged', async () => {
    const { app, sync, pass, retryAll } = await setUp(({ page }) => (page === 0 ? later.si() : null), unique)
    let runs = 0
    const later = app.task('later', z.tuple([]), (_, ctx) =>
      runs++ === 0 ? Promise.reject(new RangeError('no')) : ctx.retry({ countdown: 600 }),
    )
    await sync.delay(0)
    await pass(3_000)
    await retryAll()
    const next = await sync.delay(1)
    await pass(1_000)
    expect(await next.status()).toBe('PENDING')
    await app.purge()
    const last = await sync.delay(2)
    await pass(3_000)
    expect(await last.result()).toBe(2)
  })

  it('outlasts the expiry of the call', async () => {
    const { sync, ran, pass } = await setUp(fanOut, unique)
    const first = await sync.applyAsync({ args: [0], expires: 0.5 })
    await sync.delay(0)
    await pass(2_500)
    expect([await first.ready(), ran]).toEqual([false, ['sync', 'a', 'b']])
  })

  it.each([
    ['is invalid', () => chain(), 1_000],
    ['ends with Ignore', ({ app }) => app.signature('ignore'), 1_000],
    ['is lost', ({ job }) => job.si('a').set({ queue: 'nobody' }), 90_000_000],
  ])('is freed if the replacement %s', async (_, replacement, ms) => {
    const { app, sync, pass, skip } = await setUp(
      (each) => (each.page === 0 ? replacement(each) : null),
      unique,
    )
    app.task('ignore', z.tuple([]), () => Promise.reject(new Ignore()))
    await sync.delay(0)
    await pass(1_000)
    skip(ms)
    const next = await sync.delay(1)
    await pass(2_000)
    expect(await next.result()).toBe(1)
  })
})

describe('a revocation', () => {
  it.each([
    ['of a chord covers its members', fanOut, {}, []],
    ['of a chain covers only its last step', inRow, {}, ['a', 'b']],
    [
      'of a flow covers all steps',
      (each) => chain(inRow(each), fanOut(each), inRow(each)),
      { flow: true },
      [],
    ],
  ])('%s', async (_, canvas, options, expected) => {
    const served = await flowApp()
    const flow = await served.app.apply(canvas(served))
    await flow.revoke(options)
    await served.startWorker()
    await served.pass(4_000)
    expect([served.ran, await flow.status()]).toEqual([expected, 'REVOKED'])
  })

  it('of a replaced task covers its replacement, but not a later call with its id', async () => {
    const { sync, ran, pass, failures } = await setUp(inRow)
    const flow = await sync.applyAsync({ args: [0], taskId: 'x' })
    await pass(1_000)
    await flow.revoke()
    await pass(3_000)
    expect([ran, await flow.status(), await failures()]).toEqual([['sync', 'a'], 'REVOKED', []])
    await sync.applyAsync({ args: [0], taskId: 'x' })
    await pass(4_000)
    expect(ran.slice(2)).toEqual(['sync', 'a', 'b'])
  })
})

it('gives each call of a reused id the result of the group that replaces it', async () => {
  const { sync, pass } = await setUp(({ job, page }) => group(job.si('a'), job.si(`${page}`)))
  for (const page of [1, 2]) {
    const call = await sync.applyAsync({ args: [page], taskId: 'x' })
    await pass(500)
    expect(await call.result()).toEqual(['A', `${page}`])
  }
})

it('frees the unique key of a retried flow whose task is parked', async () => {
  const { app: caller, createApp, connect, limitStore, pass, work } = await limitedApp()
  let [isDead, isRetried] = [true, false]
  const keepServing = async (rounds: number): Promise<void> => {
    for (let round = 0; round < rounds; round++, await pass(1_000, 250)) {
      if (!isDead) continue
      isDead = false
      const broker = await connect()
      const app = await createApp({ broker, limitStore })
      const job = app.task('job', z.tuple([]), async () => {
        await work(100)
        if (!isRetried) throw new RangeError('no')
        await broker.stop()
        void worker.abort()
        isDead = true
      })
      app.task('sync', z.tuple([z.int()]), ([page], ctx) => page || ctx.replace(job.si()), {
        unique: { for: 0, key: () => 'all' },
      })
      const worker = await app.worker({ logger: silentLogger() })
    }
  }
  await caller.sendTask('sync', [0])
  await keepServing(2)
  isRetried = true
  for await (const failure of caller.failures()) await failure.retry()
  await keepServing(14)
  const next = await caller.sendTask('sync', [1])
  await keepServing(2)
  expect(await next.status()).toBe('SUCCESS')
})
