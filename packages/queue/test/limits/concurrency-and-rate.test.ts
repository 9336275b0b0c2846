import { once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { limitedApp, Overlaps } from './limited-app.ts'

const keyed = z.tuple([z.string()])
const byKey = ([key]: [string]): string => key
const times = <Item>(count: number, make: (index: number) => Item): Item[] =>
  Array.from({ length: count }, (_, index) => make(index))
const statuses = async (results): Promise<Set<string>> =>
  new Set(await Promise.all(results.map((result) => result.status())))
const allSucceeded = new Set(['SUCCESS'])

describe('a concurrency limit', () => {
  it('holds per key across workers, and across the tasks that share its name', async () => {
    const { app, startWorker, pass, work } = await limitedApp()
    const overlaps = new Overlaps()
    const [read, write] = ['read', 'write'].map((name) =>
      app.task(name, keyed, ([key]) => overlaps.during(key, () => work(200)), {
        concurrency: { name: 'api', key: byKey, max: 2 },
      }),
    )
    await Promise.all(times(3, () => startWorker()))
    const results = await app.applyMany(times(60, (n) => (n % 2 === 0 ? read : write).si(`key${n % 3}`)))
    await pass(8_000)
    expect(await statuses(results)).toEqual(allSucceeded)
    expect([...overlaps.most.values()]).toEqual([2, 2, 2])
  })

  it('runs 1,000 short tasks of one key back to back', async () => {
    const { app, startWorker, pass, work, clock } = await limitedApp()
    const starts: number[] = []
    const task = app.task('short', z.tuple([]), () => (starts.push(clock.now()), work(10)), {
      concurrency: { max: 1 },
    })
    await Promise.all(times(2, () => startWorker()))
    await app.applyMany(times(1_000, () => task.si()))
    await pass(12_000, 10)
    expect(starts).toHaveLength(1_000)
    expect(starts.at(-1) - starts[0]).toBeLessThan(11_000)
  })

  it('sets each waiting task aside once, and lets other keys pass', async () => {
    const { app, startWorker, pass, work } = await limitedApp()
    const task = app.task('job', keyed, ([key]) => work(key === 'busy' ? 3_600_000 : 0), {
      concurrency: { key: byKey, max: 1 },
    })
    const { worker, count } = await startWorker(2)
    await app.applyMany(times(500, () => task.si('busy')))
    const other = await task.delay('other')
    await expect.poll(() => pass(1).then(() => other.status()), { interval: 1 }).toBe('SUCCESS')
    await pass(180_000, 500)
    expect(worker.counts().active).toBe(1)
    expect(worker.plain.held.all()).toHaveLength(1)
    expect(await count('task_limit_waiting')).toBe(499)
    expect(await count('task_limit_waits_total')).toBeLessThanOrEqual(501)
  })

  it('renews the lease of a long task, and keeps its redelivered copy out', async () => {
    const { app, startWorker, pass, work, logs } = await limitedApp()
    const overlaps = new Overlaps()
    const task = app.task('long', z.tuple([]), () => overlaps.during('', () => work(100_000)), {
      concurrency: { max: 1 },
    })
    const first = await startWorker()
    await pass(100)
    await task.delay()
    await pass(100)
    const second = await startWorker()
    await first.broker.stop()
    await pass(99_000, 500)
    expect(await second.count('task_limit_waits_total', 'concurrency')).toBeGreaterThan(0)
    expect(overlaps.most.get('')).toBe(1)
    expect(logs.filter(({ msg }) => msg.includes('lease'))).toEqual([])
  })

  it('counts a killed handler that ignores its signal until it returns', async () => {
    const { app, startWorker, pass, work } = await limitedApp()
    const overlaps = new Overlaps()
    const task = app.task('deaf', z.tuple([z.int()]), ([ms]) => overlaps.during('', () => work(ms)), {
      concurrency: { max: 1 },
      timeLimit: 1,
    })
    await startWorker()
    const [deaf, next] = [await task.delay(45_000), await task.delay(0)]
    await pass(44_000, 500)
    expect([await deaf.status(), await next.status()]).toEqual(['FAILURE', 'PENDING'])
    await pass(2_000)
    expect(await next.status()).toBe('SUCCESS')
    expect(overlaps.most.get('')).toBe(1)
  })

  it('reports a handler that blocks for longer than its lease', async () => {
    const { app, startWorker, pass, clock, logs } = await limitedApp()
    const task = app.task('blocks', z.tuple([]), () => clock.advance(61_000), { concurrency: { max: 1 } })
    const { count } = await startWorker()
    await task.delay()
    await pass(100)
    expect(await count('task_limit_lost_leases_total', 'expired')).toBe(1)
    expect(logs.map(({ msg }) => msg)).toContainEqual(expect.stringContaining('outlived its lease'))
  })

  it('does not run a waiting task that is revoked, and hands the others on when its worker stops', async () => {
    const { app, startWorker, pass, work } = await limitedApp()
    const ran: string[] = []
    const task = app.task('job', keyed, ([name]) => (ran.push(name), work(1_000)), {
      concurrency: { max: 1 },
    })
    const { worker } = await startWorker()
    const results = await app.applyMany([task.si('first'), task.si('revoked'), task.si('last')])
    await pass(100)
    await results[1].revoke()
    await pass(100)
    await Promise.all([worker.stop(), pass(1_000)])
    await startWorker()
    await pass(2_000)
    expect(ran).toEqual(['first', 'last'])
    expect(await results[1].status()).toBe('REVOKED')
  })

  it('fails a call whose key cannot be made, and a map that would bypass the limit', async () => {
    const { app, startWorker, pass } = await limitedApp({ waitForNewerWorker: 0 })
    const task = app.task('job', keyed, () => 'ran', { concurrency: { max: 1, key: () => undefined } })
    await startWorker()
    const results = [
      await task.delay('a'),
      await app.sendTask('job', [1]),
      await app.sendTask('celery.map', [], { task: task.signature().toJSON(), it: ['a'] }),
    ]
    await pass(100)
    await expect(results[0].get()).rejects.toThrow('concurrency.key of job must return a string')
    await expect(results[1].get()).rejects.toThrow('the arguments of job are not valid')
    await expect(results[2].get()).rejects.toThrow('celery.map would run job without its limits')
  })
})

describe('a rate limit', () => {
  it('spaces starts across workers, and uses every turn', async () => {
    const { app, startWorker, pass, clock } = await limitedApp()
    const starts: number[] = []
    const task = app.task('job', z.tuple([]), () => void starts.push(clock.now()), {
      rate: { limit: '10/s' },
    })
    await Promise.all(times(3, () => startWorker()))
    await app.applyMany(times(150, () => task.si()))
    await pass(15_500, 20)
    expect(starts).toHaveLength(150)
    expect(new Set(starts.slice(1).map((at, index) => at - starts[index]))).toEqual(new Set([100]))
  })

  it('holds when tasks have waited for a slot or a lease', async () => {
    const { app, startWorker, pass, clock, work } = await limitedApp()
    const starts: number[] = []
    const task = app.task('job', z.tuple([]), () => void starts.push(clock.now()), {
      rate: { limit: '2/s' },
      concurrency: { max: 1 },
    })
    const blocker = app.task('blocker', z.tuple([]), () => work(3_000))
    await startWorker(1)
    await app.applyMany([blocker.si(), ...times(4, () => task.si())])
    await pass(6_000, 50)
    expect(starts.map((at) => at - starts[0])).toEqual([0, 500, 1_000, 1_500])
  })

  it('does not make a redelivered task look new by sending it to the broker', async () => {
    const { app, connect, startWorker, pass } = await limitedApp()
    const task = app.task('job', z.tuple([]), (_args, { request }) => request.redelivered, {
      rate: { limit: '1/m' },
    })
    const results = await app.applyMany([task.si(), task.si()])
    const doomed = await connect()
    await doomed.consume({ queue: 'celery', prefetch: 2, onDelivery: () => {} })
    await pass(100)
    await doomed.stop()
    await startWorker()
    await pass(70_000, 1_000)
    expect([await results[0].result(), await results[1].result()]).toEqual([true, true])
  })

  it('waits in the store for a distant turn', async () => {
    const { app, startWorker, pass } = await limitedApp()
    const task = app.task('job', z.tuple([]), () => null, { rate: { limit: '1/m' } })
    const { worker, count } = await startWorker()
    await pass(100)
    const results = await app.applyMany(times(3, () => task.si()))
    await pass(30_000, 1_000)
    expect([worker.plain.held.all(), await count('task_limit_waiting')]).toEqual([[], 2])
    await pass(92_000, 500)
    expect(await statuses(results)).toEqual(allSucceeded)
    expect(await count('task_limit_waits_total')).toBe(2)
  })
})

describe('an unreachable limit store', () => {
  it('is never asked about tasks without limits', async () => {
    const { app, startWorker, pass, store } = await limitedApp()
    app.task('limited', z.tuple([]), () => null, { rate: { limit: 1 } })
    const plain = app.task('plain', z.tuple([]), () => 'ran')
    await startWorker()
    // A starting worker looks for stored calls.
    await pass(100)
    store.calls = 0
    expect(await (await plain.delay()).get()).toBe('ran')
    await pass(100)
    expect(store.calls).toBe(0)
  })

  it('makes limited tasks wait while others go on, with one log line', async () => {
    const { app, startWorker, pass, store, logs } = await limitedApp()
    const limited = app.task('limited', z.tuple([]), () => null, { concurrency: { max: 50 } })
    const plain = app.task('plain', z.tuple([]), () => 'ran')
    store.isDown = true
    await startWorker(1)
    const results = await app.applyMany(times(30, () => limited.si()))
    expect(await (await plain.delay()).get()).toBe('ran')
    await pass(100_000, 1_000)
    expect(await statuses(results)).toEqual(new Set(['PENDING']))
    store.isDown = false
    await pass(32_000, 1_000)
    expect(await statuses(results)).toEqual(allSucceeded)
    expect(logs.map(({ msg }) => msg)).toEqual([expect.stringContaining('the limit store is unreachable')])
  })

  it('lets a call finish that cannot be handed back, and keeps its key for it after the outage', async () => {
    const { app, startWorker, pass, work, store } = await limitedApp()
    const overlaps = new Overlaps()
    const handler = ([ms]) => overlaps.during('all', () => work(ms))
    const task = app.task('job', z.tuple([z.int()]), handler, { concurrency: { max: 1 }, acksLate: false })
    await Promise.all([startWorker(), startWorker()])
    const long = await task.delay(150_000)
    await pass(300)
    const next = await task.delay(1)
    await pass(450, 50)
    store.isDown = true
    await pass(90_000, 250)
    store.isDown = false
    await pass(70_000, 250)
    expect([await statuses([long, next]), overlaps.most.get('all')]).toEqual([allSucceeded, 1])
  })

  it('ends a handler before its lease runs out, and runs it again', async () => {
    const { app, startWorker, pass, store, clock } = await limitedApp()
    const ranFor: number[] = []
    const handler = async (_args, { signal }) => {
      const startedAt = clock.now()
      if (ranFor.length === 0) await once(signal, 'abort')
      ranFor.push(clock.now() - startedAt)
    }
    const task = app.task('job', z.tuple([]), handler, { concurrency: { max: 1 } })
    await startWorker()
    const result = await task.delay()
    await pass(100)
    store.isDown = true
    // The first renewal is due after 15 seconds, and half a minute without the store must pass unnoticed.
    await pass(48_000, 500)
    expect(ranFor).toHaveLength(0)
    await pass(7_000, 500)
    expect(ranFor).toHaveLength(1)
    store.isDown = false
    await pass(20_000, 500)
    expect(await result.status()).toBe('SUCCESS')
  })
})

it('runs a stored call whose key is a random default', async () => {
  const { app, startWorker, pass, work } = await limitedApp()
  const schema = z.object({ tenant: z.string().default(() => crypto.randomUUID()) })
  const task = app.task('job', schema, () => work(100), {
    concurrency: { max: 1, key: ({ tenant }) => tenant },
  })
  await startWorker(1)
  const results = [await task.delay({}), await task.delay({}), await task.delay({})]
  await pass(1_000)
  expect(await Promise.all(results.map((each) => each.status()))).toEqual(Array(3).fill('SUCCESS'))
})
