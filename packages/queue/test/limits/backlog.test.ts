import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { noteHeader } from '../../src/limits/call-note.ts'
import { MemoryLimitStore } from '../../src/limits/memory-limit-store.ts'
import { resolveLimits } from '../../src/limits/task-limits.ts'
import { Reject } from '../../src/index.ts'
import { limitedApp } from './limited-app.ts'

const numbered = z.tuple([z.int()])
const oneKey = (): string => 'key'
const range = (count: number): number[] => Array.from({ length: count }, (_, n) => n)
const valuesOf = (results) => Promise.all(results.map((result) => result.result()))

async function setUp(limits: object, options = {}) {
  const setup = await limitedApp(options)
  const ran: number[] = []
  const task = setup.app.task('job', numbered, ([n]) => (ran.push(n), n), limits)
  const filler = setup.app.task('filler', z.tuple([]), () => setup.work(200))
  const fill = (count: number) => setup.app.applyMany(range(count).map(() => filler.si()))
  return { ...setup, ran, task, fill }
}

describe('behind a backlog', () => {
  it('quick calls of many keys are not stored', async () => {
    const { app, task, ran, pass, startWorker } = await setUp({ concurrency: { key: ([n]) => n, max: 1 } })
    await app.applyMany(range(400).map((n) => task.si(n)))
    const { count } = await startWorker(8)
    await pass(5_000)
    expect(ran).toHaveLength(400)
    expect(await count('task_limit_waits_total')).toBeLessThan(100)
  })

  it('calls that lack only a slot stay in their queue, or are reserved', async () => {
    const { app, pass, work, connect, startWorker } = await limitedApp()
    const task = app.task('slow', numbered, () => work(1_000), { concurrency: { key: ([n]) => n, max: 1 } })
    await app.applyMany(range(100).map((n) => task.si(n)))
    const { worker } = await startWorker(1)
    await pass(2_500)
    expect(await (await connect()).depths(['celery'])).toMatchObject([{ messages: 94 }])
    expect([worker.plain.held.all('reserved').length, worker.plain.limiter.waiting]).toEqual([3, 0])
  })

  it('a call that waits for a slot can expire or be revoked', async () => {
    const { app, pass, work, startWorker } = await limitedApp()
    const task = app.task('slow', numbered, () => work(3_000), { concurrency: { key: ([n]) => n, max: 1 } })
    await startWorker(1)
    const results = [
      await task.delay(1),
      await task.applyAsync({ args: [2], expires: 1 }),
      await task.delay(3),
    ]
    await pass(500)
    await results[2].revoke()
    await pass(4_000)
    expect(await Promise.all(results.map((each) => each.status()))).toEqual(['SUCCESS', 'REVOKED', 'REVOKED'])
  })

  it('unique calls that were made before the run share it, however long the backlog takes', async () => {
    const { app, task, ran, pass, work, startWorker } = await setUp({ unique: { key: oneKey, for: 0 } })
    const slow = app.task('slow', z.tuple([]), () => work(60_000))
    const results = []
    for (const n of range(3)) {
      results.push(await task.delay(n))
      await app.applyMany(range(10).map(() => slow.si()))
      await pass(100)
    }
    await startWorker(1)
    await pass(1_900_000, 20_000)
    expect([await valuesOf(results), ran]).toEqual([[0, 0, 0], [0]])
  })

  it('debounced calls form bursts by the times at which they were made', async () => {
    const { task, ran, fill, pass, startWorker } = await setUp({ debounce: { key: oneKey, wait: 2 } })
    const results = []
    for (const [n, pauseMs] of [500, 500, 5_000, 500, 5_000].entries()) {
      results.push(await task.delay(n))
      await fill(20)
      await pass(pauseMs, 500)
    }
    await startWorker(1)
    await pass(25_000)
    expect([await valuesOf(results), ran]).toEqual([
      [2, 2, 2, 4, 4],
      [2, 4],
    ])
  })

  it('a debounced call runs although its queue is never empty', async () => {
    const { app, task, ran, pass, work, startWorker } = await setUp({ debounce: { key: oneKey, wait: 2 } })
    const steady = app.task('steady', z.tuple([]), () => work(200).then(() => void steady.delay()))
    await app.applyMany(range(30).map(() => steady.si()))
    await startWorker(1)
    for (const n of range(4)) {
      await task.delay(n)
      await pass(5_000)
    }
    await pass(9_000)
    expect(ran).toEqual(range(4))
  })
})

describe('a line', () => {
  it('lets a steady stream of debounced calls run after the longest wait', async () => {
    const { task, ran, pass, startWorker } = await setUp({ debounce: { key: oneKey, wait: 2, maxWait: 4.5 } })
    await startWorker()
    for (const n of range(10)) {
      await task.delay(n)
      await pass(1_000)
    }
    expect(ran).toEqual([4, 9])
  })

  it('is emptied by a purge, after which new calls get the next turns', async () => {
    const { app, task, ran, pass, startWorker } = await setUp({ rate: { limit: '10/s' } })
    await startWorker()
    await app.applyMany(range(200).map(() => task.si(-1)))
    await pass(1_000)
    expect((await app.purge()) + ran.splice(0).length).toBe(200)
    await app.applyMany(range(10).map((n) => task.si(n)))
    await pass(1_100)
    expect(ran).toEqual(range(10))
  })

  it.each([
    ['a faster rate', { rate: { limit: '100/s' } }],
    ['another limit', { rate: { name: 'each', limit: '1/h', key: ([n]) => n } }],
    ['no limit', {}],
  ])('follows a deploy with %s', async (_, limits) => {
    const { app, createApp, limitStore, task, ran, pass, startWorker } = await setUp({
      rate: { limit: '1/h' },
    })
    const { worker } = await startWorker()
    await app.applyMany(range(20).map((n) => task.si(n)))
    await pass(1_000)
    await worker.stop()
    const deployed = await createApp({ limitStore })
    deployed.task('job', numbered, ([n]) => void ran.push(n), limits)
    deployed.task('other', numbered, () => null, { concurrency: { max: 1 } })
    await startWorker(4, deployed)
    await pass(1_000, 10)
    expect(ran.toSorted((a, b) => a - b)).toEqual(range(20))
  })

  it('shares the slots between keys and with plain tasks', async () => {
    const { app, pass, work, startWorker } = await limitedApp()
    const ran: string[] = []
    const handler = ([name]) => (ran.push(name), work(100))
    const limited = app.task('limited', z.tuple([z.string()]), handler, {
      concurrency: { key: ([name]) => name, max: 9 },
    })
    const plain = app.task('plain', z.tuple([z.string()]), handler)
    await startWorker(1)
    await app.applyMany([...range(20).map(() => limited.si('hot')), limited.si('cold'), plain.si('plain')])
    await pass(800, 20)
    expect(ran).toEqual(expect.arrayContaining(['cold', 'plain']))
  })

  it('frees a unique key at once when its retry is revoked, and keeps it when the retry has other arguments', async () => {
    const { app, pass, startWorker } = await limitedApp()
    const handler = ([n], { retry }) => (n > 0 ? n : retry({ args: [7], countdown: n === 0 ? 600 : 1 }))
    const task = app.task('job', numbered, handler, { unique: { for: 0 } })
    await startWorker()
    const [revoked, changed, duplicate] = [await task.delay(0), await task.delay(-1), await task.delay(-1)]
    await pass(300)
    await revoked.revoke()
    const again = await task.delay(0)
    await pass(2_000)
    expect([await revoked.status(), await again.status()]).toEqual(['REVOKED', 'RETRY'])
    expect(await valuesOf([changed, duplicate])).toEqual([7, 7])
  })

  it.each([0, 3_600])(
    'runs the call that a unique handler makes for its own key (for: %i)',
    async (period) => {
      const { app, pass, startWorker } = await limitedApp()
      const ran: number[] = []
      const handler = async ([n]) => void (ran.push(n), n < 4 && (await task.delay(n + 1)))
      const task = app.task('page', numbered, handler, { unique: { key: oneKey, for: period } })
      await startWorker()
      await task.delay(0)
      await pass(2_000)
      expect(ran).toEqual(range(5))
    },
  )

  it("sends a rejected call to its queue's dead letters, from where it can run again", async () => {
    const queues = [{ name: 'jobs', deadLetter: { exchange: '', routingKey: 'dead' } }]
    const { app, connect, pass, startWorker } = await limitedApp({ queues })
    let runs = 0
    const handler = () => (++runs === 1 ? Promise.reject(new Reject('not now', false)) : 'ran')
    const task = app.task('job', z.tuple([]), handler, { queue: 'jobs', unique: { for: 0 } })
    const [broker, dead] = [await connect(), []]
    await broker.declare({ queues: [{ name: 'dead', type: 'classic' }] })
    await broker.consume({ queue: 'dead', prefetch: 9, onDelivery: (delivery) => dead.push(delivery) })
    await (await startWorker()).worker.plain.addQueue('jobs')
    await task.delay()
    await pass(500)
    expect([dead.length, runs]).toEqual([1, 1])
    const { [noteHeader]: _note, ...headers } = dead[0].headers
    const { body, contentType, contentEncoding } = dead[0]
    await broker.publish([{ exchange: '', routingKey: 'jobs', body, contentType, contentEncoding, headers }])
    await pass(500)
    expect([dead.length, runs]).toEqual([1, 2])
  })

  it('parks a stored call that has been lost with too many workers, and lets its key go on', async () => {
    const { app, limitStore, task, ran, pass, startWorker } = await setUp({ rate: { limit: '1/m' } })
    const { worker } = await startWorker()
    const results = await app.applyMany(range(3).map((n) => task.si(n)))
    await pass(500)
    await worker.stop()
    const idle = {
      queue: 'celery',
      rules: {},
      leaseMs: 1_000,
      releases: [],
      ends: [],
      entries: [],
      reviews: 0,
    }
    for (const round of range(21)) {
      await pass(1_000, 1_000)
      const { claims } = await limitStore.exchangeCalls({ ...idle, token: `lost-${round}`, slots: 1 })
      expect(claims).toMatchObject([{ returns: round }])
    }
    await pass(1_000, 1_000)
    const { broker } = await startWorker()
    await pass(40_000, 1_000)
    expect([ran, await results[1].status()]).toEqual([[0, 2], 'FAILURE'])
    expect(await broker.depths(['celeriac.dead-letter'])).toMatchObject([{ messages: 1 }])
  })

  it.each([
    ['unique', { unique: { key: oneKey, for: 0 } }, 2_000, false],
    ['debounced', { debounce: { key: oneKey, wait: 0.1 } }, 2_000, false],
    ['replacing', { concurrency: { max: 1 } }, 300, true],
  ])(
    'runs a %s call again whose worker was lost, although an earlier call had its id',
    async (_, limits, gapMs, replace) => {
      const { app, pass, work, startWorker } = await limitedApp()
      const started: number[] = []
      const task = app.task('job', numbered, ([n]) => (started.push(n), work(1_000)), limits)
      const { worker } = await startWorker()
      await task.applyAsync({ args: [1], taskId: 'asset' })
      await pass(gapMs)
      await task.applyAsync({ args: [2], taskId: 'asset', replace })
      while (started.length < 2) await pass(100)
      await worker.abort()
      await startWorker()
      await pass(65_000, 1_000)
      expect(started).toEqual([1, 2, 2])
    },
  )

  it('takes over the calls that a worker of 0.3 has sent back to wait', async () => {
    const { createApp, clock, ran, pass, startWorker } = await setUp({ debounce: { key: oneKey, wait: 1 } })
    const [stranger, results] = [await createApp(), []]
    for (const n of [2, 1]) {
      const position = {
        arrivedAt: clock.now() - 9_000 + n,
        order: clock.now() - 9_000 + n,
        isUnordered: false,
      }
      const headers = { [noteHeader]: JSON.stringify({ id: `old-${n}/0`, waits: 3, position, missed: null }) }
      results.push(await stranger.sendTask('job', [n], {}, { taskId: `old-${n}`, headers }))
    }
    await startWorker()
    await pass(2_000)
    expect([await valuesOf(results), ran]).toEqual([[2, 2], [2]])
  })

  it.each([
    ['unique', { unique: { key: oneKey, for: 0 } }],
    ['debounced', { debounce: { key: oneKey, wait: 1 } }],
  ])('lets a %s call follow one that a worker of 0.3 has chosen to run', async (_, limits) => {
    const { task, createApp, limitStore, clock, ran, pass, startWorker } = await setUp(limits)
    const positionOf = (n: number) => ({
      arrivedAt: clock.now() - 9_000 + n,
      order: clock.now() - 9_000 + n,
      isUnordered: false,
    })
    const owner = { id: 'old-2/0', ...positionOf(2), dueAt: clock.now(), deadline: clock.now() + 90_000 }
    const { key } = resolveLimits(task.declaration, { args: [1], kwargs: {} }, '').merge
    const value = JSON.stringify({ writtenAt: 0, owner, last: null, isFollowed: true })
    await limitStore.swapRecord({ key, expected: null, value, keepMs: 600_000 })
    const stranger = await createApp()
    const send = (n: number, countdown: number) => {
      const note = JSON.stringify({ id: `old-${n}/0`, waits: 1, position: positionOf(n), missed: null })
      return stranger.sendTask(
        'job',
        [n],
        {},
        { taskId: `old-${n}`, countdown, headers: { [noteHeader]: note } },
      )
    }
    await startWorker()
    const results = [await send(1, 0), await send(2, 5)]
    await pass(10_000)
    expect([await valuesOf(results), ran]).toEqual([[2, 2], [2]])
  })

  it('works in a custom store that has only leases, turns and records', async () => {
    const inner = new MemoryLimitStore()
    const names = 'start stop acquireLease releaseLease takeTurn readRecord swapRecord removeExpired'.split(
      ' ',
    )
    const limitStore = Object.fromEntries(names.map((name) => [name, inner[name].bind(inner)]))
    const { app, task, ran, pass, logs, startWorker } = await setUp(
      { concurrency: { max: 1 } },
      { limitStore },
    )
    await startWorker()
    await app.applyMany(range(5).map((n) => task.si(n)))
    await pass(1_000)
    expect([ran, logs.map(({ msg }) => msg)]).toEqual([range(5), [expect.stringContaining('has no lines')]])
  })
})
