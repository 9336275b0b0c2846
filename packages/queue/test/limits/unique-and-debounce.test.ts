import { chain, chord, Ignore } from '@celeriac/tasks'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { sentHeader } from '../../src/limits/call-note.ts'
import { limitedApp } from './limited-app.ts'

const schema = z.tuple([z.string(), z.int()])
const key = ([name]: [string, number]): string => name

/** A task that takes a second and returns its number. A negative one fails. */
async function setUp(limit: object, onRun = (_context): void => {}) {
  const setup = await limitedApp()
  const ran: number[] = []
  const handler = async ([, n], context) => {
    ran.push(n)
    await setup.work(1_000)
    onRun(context)
    if (n < 0) throw new RangeError(`failed with ${n}`)
    return n
  }
  const task = setup.app.task('job', schema, handler, limit)
  const workers = [await setup.startWorker(), await setup.startWorker()]
  const call = async (n: number, options = {}) => {
    const result = await task.applyAsync({ args: ['key', n], ...options })
    await setup.pass(100)
    return result
  }
  return { ...setup, task, ran, workers, call }
}

const valuesOf = (results) => Promise.all(results.map((result) => result.result()))

describe('a unique task', () => {
  const unique = { unique: { key, for: 60 } }

  it('runs once per key and period, and gives every duplicate the first result', async () => {
    const { task, createApp, ran, call, pass, workers } = await setUp(unique)
    const stranger = await createApp()
    const results = [await call(1), await call(2), await stranger.sendTask('job', ['key', 3])]
    results.push(await task.delay('other', 4))
    await pass(50_000, 500)
    results.push(await call(5))
    await pass(10_000, 500)
    results.push(await call(6))
    await pass(1_000)
    expect(await valuesOf(results)).toEqual([1, 1, 1, 4, 1, 6])
    expect(ran).toEqual([1, 4, 6])
    const counts = await Promise.all(workers.map(({ count }) => count('task_limit_duplicates_total')))
    expect(counts[0] + counts[1]).toBe(3)
  })

  it('shares a failure with the duplicates that waited for it, and then frees the key', async () => {
    const { ran, call, pass } = await setUp(unique)
    const [first, duplicate] = [await call(-1), await call(2)]
    await pass(800)
    await expect(first.get()).rejects.toThrow('failed with -1')
    await pass(2_000)
    await expect(duplicate.get()).rejects.toThrow('failed with -1')
    const again = await call(3)
    await pass(1_000)
    expect([await again.get(), ran]).toEqual([3, [-1, 3]])
  })

  it('answers the delayed calls that were made before its run ended', async () => {
    const { ran, call, pass } = await setUp({ unique: { key, for: 0 } })
    const results = []
    for (const n of [1, 2, 3]) results.push(await call(n, { countdown: 3 * n }))
    await pass(6_000)
    results.push(await call(4, { countdown: 6 }))
    await pass(9_000)
    expect([await valuesOf(results), ran]).toEqual([
      [1, 1, 1, 4],
      [1, 4],
    ])
  })

  it('handles many keys at once', async () => {
    const { app, task, ran, pass, startWorker } = await setUp(unique)
    await startWorker(50)
    const results = await app.applyMany(Array.from({ length: 80 }, (_, n) => task.si(`key${n % 40}`, n % 40)))
    await pass(15_000, 250)
    expect(await valuesOf(results)).toEqual(results.map((_, n) => n % 40))
    expect(ran).toHaveLength(40)
  })

  it('keeps its key during a retry', async () => {
    const { ran, call, pass } = await setUp({ unique: { key, for: 0 } }, (context) => {
      if (context.request.retries === 0) context.retry({ countdown: 300 })
    })
    const results = [await call(1), await call(2)]
    await pass(370_000, 1_000)
    expect([await valuesOf(results), ran]).toEqual([
      [1, 1],
      [1, 1],
    ])
  })

  it('lets a duplicate run in place of a call that is revoked', async () => {
    const { call, pass } = await setUp(unique)
    const [first, duplicate] = [await call(1), await call(2)]
    await first.revoke({ terminate: true })
    await pass(4_000)
    expect([await first.status(), await duplicate.result()]).toEqual(['REVOKED', 2])
  })

  it('lets a duplicate run in place of a call that ends with Ignore', async () => {
    const { ran, call, pass } = await setUp(unique, () => {
      if (ran.length === 1) throw new Ignore()
    })
    await call(1)
    const duplicate = await call(2)
    await pass(4_000)
    expect(await duplicate.result()).toBe(2)
  })

  it('lets a duplicate run in place of a call whose message is lost', async () => {
    const { ran, call, pass } = await setUp(unique, (context) => {
      if (ran.length === 1) context.retry({ countdown: 1, options: { queue: 'nobody' } })
    })
    await call(1)
    const duplicate = await call(2)
    await pass(200_000, 1_000)
    expect(await duplicate.result()).toBe(2)
  })

  it('is purged with its duplicates, which frees its key', async () => {
    const { app, task, ran, call, pass } = await setUp({ ...unique, rate: { limit: '1/m' } })
    await task.delay('other', 0)
    await pass(2_000)
    await call(1)
    await call(2)
    expect(await app.purge()).toBe(2)
    const next = await call(3)
    await pass(65_000, 1_000)
    expect([await next.result(), ran]).toEqual([3, [0, 3]])
  })

  it.each([
    [-1, 1],
    [0, 2],
  ])('answers a late call that was made %i ms from the end of a run with run %i', async (offsetMs, run) => {
    let endedAt = 0
    const { createApp, clock, call, pass } = await setUp(
      { unique: { key, for: 0 } },
      () => (endedAt = clock.now()),
    )
    await call(1)
    await pass(2_000)
    const headers = { [sentHeader]: String(endedAt + offsetMs) }
    const late = await (await createApp()).sendTask('job', ['key', 2], {}, { headers })
    await pass(3_000)
    expect(await late.result()).toBe(run)
  })

  it('continues the chains and chords of its duplicates', async () => {
    const { app, task, ran, pass } = await setUp(unique)
    const double = app.task('double', z.tuple([z.int()]), ([n]) => 2 * n)
    const list = app.task('list', z.tuple([z.array(z.int())]), ([all]) => all)
    await task.delay('key', 1)
    await pass(100)
    const results = [
      await app.apply(chain(task.si('key', 2), double.s())),
      await app.apply(chord([task.si('key', 3), task.si('other', 4)], list.s())),
    ]
    await pass(5_000)
    expect(await valuesOf(results)).toEqual([2, [1, 4]])
    expect(ran).toEqual([1, 4])
  })

  it('does not run a redelivered copy beside or after the original', async () => {
    const { ran, call, pass, workers, startWorker } = await setUp(unique)
    const result = await call(1)
    await startWorker()
    await Promise.all(workers.map(({ broker }) => broker.stop()))
    await pass(3_000)
    expect([await result.result(), ran]).toEqual([1, [1]])
  })

  it('records its result after an outage of the store, without holding a slot', async () => {
    const { ran, call, pass, store, workers } = await setUp(unique)
    const results = [await call(1), await call(2)]
    store.isDown = true
    await pass(5_000)
    expect(workers.map(({ worker }) => worker.counts().active)).toEqual([0, 0])
    store.isDown = false
    await pass(40_000, 500)
    expect([await valuesOf(results), ran]).toEqual([[1, 1], [1]])
  })
})

describe('a debounced task', () => {
  const debounce = { debounce: { key, wait: 2.5 } }

  it('runs the last call of a burst when the wait is over, and gives its result to all', async () => {
    const { ran, call, pass } = await setUp(debounce)
    const results = []
    for (const n of [1, 2, 3]) {
      results.push(await call(n))
      await pass(2_200)
    }
    expect(ran).toEqual([])
    await pass(300)
    expect(ran).toEqual([3])
    await pass(20_000, 500)
    expect([await valuesOf(results), ran]).toEqual([[3, 3, 3], [3]])
  })

  it('runs the last of many calls that are made in the same millisecond', async () => {
    const { app, task, ran, pass } = await setUp(debounce)
    const results = await app.applyMany(Array.from({ length: 100 }, (_, n) => task.si('key', n)))
    await pass(10_000)
    expect([new Set(await valuesOf(results)), ran]).toEqual([new Set([99]), [99]])
  })

  it('goes by the time of the call, not by the order of arrival', async () => {
    const { createApp, clock, ran, pass } = await setUp(debounce)
    const stranger = await createApp()
    const send = async (n: number) => {
      const headers = { [sentHeader]: String(clock.now() - 10_000 + n * 1_000) }
      const result = await stranger.sendTask('job', ['key', n], {}, { headers })
      await pass(100)
      return result
    }
    const results = [await send(3), await send(1), await send(2)]
    await pass(10_000)
    expect([await valuesOf(results), ran]).toEqual([[3, 3, 3], [3]])
  })

  it.each([
    [[0, 4, 2], undefined, [4]],
    [[0, 8, 4, 2, 6], undefined, [8]],
    [[0, 2, 4, 1], 3, [2, 4]],
    [[2, 9, 0], undefined, [2, 9]],
  ])(
    'forms the same bursts if the calls of the seconds %j arrive in that order',
    async (order, maxWait, runs) => {
      const { createApp, clock, ran, pass } = await setUp({ debounce: { key, wait: 2.5, maxWait } })
      const [stranger, start] = [await createApp(), clock.now() - 20_000]
      for (const n of order) {
        await stranger.sendTask(
          'job',
          ['key', n],
          {},
          { headers: { [sentHeader]: String(start + n * 1_000) } },
        )
        await pass(100)
      }
      await pass(10_000)
      expect(ran).toEqual(runs)
    },
  )

  it('does not start a call in its line whose burst a late call has linked to the next', async () => {
    const { task, createApp, clock, ran, pass } = await setUp({ ...debounce, rate: { limit: '6/m' } })
    await task.delay('other', -1)
    await pass(3_000)
    const [stranger, start] = [await createApp(), clock.now() - 20_000]
    for (const n of [0, 4, 2]) {
      await stranger.sendTask('job', ['key', n], {}, { headers: { [sentHeader]: String(start + n * 1_000) } })
      await pass(1_500)
    }
    await pass(30_000, 500)
    expect(ran).toEqual([-1, 4])
  })

  it.each([
    [true, [0, 6, 11], 0],
    [false, Array.from({ length: 12 }, (_, n) => n), 1],
  ])('with coalesce: %s, runs the edits %j behind a slow run', async (coalesce, runs, warnings) => {
    const { app, startWorker, work, pass, logs } = await limitedApp()
    const ran: number[] = []
    const handler = ([, n]) => (ran.push(n), work(60_000).then(() => n))
    const task = app.task('slow', schema, handler, { debounce: { key, wait: 5, coalesce } })
    await startWorker()
    const results = []
    for (let n = 0; n < 12; n++) {
      results.push(await task.delay('key', n))
      await pass(10_000, 1_000)
    }
    await pass(60_000 * runs.length, 5_000)
    expect(ran).toEqual(runs)
    expect(await valuesOf(results)).toEqual(results.map((_, n) => runs.find((run) => run >= n)))
    expect(logs.filter(({ msg }) => msg.includes('coalesce'))).toHaveLength(warnings)
  })

  it('runs again for a call that arrives during a run, whatever time its caller gives', async () => {
    const { createApp, ran, call, pass } = await setUp(debounce)
    const stranger = await createApp()
    const first = await call(1)
    await pass(2_800)
    const late = await stranger.sendTask('job', ['key', 2], {}, { headers: { [sentHeader]: '1' } })
    await pass(5_000)
    expect([await valuesOf([first, late]), ran]).toEqual([
      [1, 2],
      [1, 2],
    ])
  })

  it('does not let a redelivered call without a time supersede the last one', async () => {
    const { sendUnstamped, connect, ran, pass, startWorker, workers } = await setUp(debounce)
    await Promise.all(workers.map(({ worker }) => worker.stop()))
    const doomed = await connect()
    await doomed.consume({ queue: 'celery', prefetch: 1, onDelivery: () => {} })
    const older = await sendUnstamped('job', ['key', 1])
    await startWorker()
    const last = await sendUnstamped('job', ['key', 2])
    await pass(500)
    await doomed.stop()
    await pass(20_000, 500)
    expect([await valuesOf([older, last]), ran]).toEqual([
      [1, 2],
      [2, 1],
    ])
  })

  it.each([
    ['before', 500],
    ['during', 3_000],
    ['after', 10_000],
  ])("answers an undeclared call that arrives %s the run of its caller's next call", async (_, lateMs) => {
    const { createApp, connect, ran, pass, startWorker, workers } = await setUp(debounce)
    await Promise.all(workers.map(({ worker }) => worker.stop()))
    const [stranger, frozen] = [await createApp(), await connect()]
    await frozen.consume({ queue: 'celery', prefetch: 1, onDelivery: () => {} })
    const older = await stranger.sendTask('job', ['key', 1])
    await startWorker()
    const last = await stranger.sendTask('job', ['key', 2])
    await pass(lateMs)
    await frozen.stop()
    await pass(20_000, 500)
    expect([await valuesOf([older, last]), ran]).toEqual([[2, 2], [2]])
  })

  it.each([
    ['the same process', 'web1', '', [2]],
    ['another process', 'web2', '', [2]],
    ['a transaction', 'web1', '+', [2, 1]],
  ])('runs an older call from %s only if its order is in doubt', async (_, origin, mark, runs) => {
    const { sendUnstamped, clock, ran, pass } = await setUp(debounce)
    const now = clock.now()
    await sendUnstamped('job', ['key', 2], { origin: 'web1', headers: { celeriac_call: `${now}` } })
    await pass(5_000)
    await sendUnstamped('job', ['key', 1], { origin, headers: { celeriac_call: `${now - 1}${mark}` } })
    await pass(5_000)
    expect(ran).toEqual(runs)
  })

  it('runs an earlier call when the last one is revoked', async () => {
    const { ran, call, pass } = await setUp(debounce)
    const [first, last] = [await call(1), await call(2)]
    await last.revoke()
    await pass(15_000, 500)
    expect([await first.result(), await last.status(), ran]).toEqual([1, 'REVOKED', [1]])
  })

  it('lets a new call supersede a retry', async () => {
    const { ran, call, pass } = await setUp(debounce, (context) => {
      if (ran.length === 1) context.retry({ countdown: 20 })
    })
    const first = await call(1)
    await pass(5_000)
    const last = await call(2)
    await pass(25_000, 500)
    expect([await valuesOf([first, last]), ran]).toEqual([
      [2, 2],
      [1, 2],
    ])
  })
})
