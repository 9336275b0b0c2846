import { describe, expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { Celeriac, type TaskSchedule } from '../../src/index.ts'
import { createTestQueue } from '../../src/testing/index.ts'
import { limitedApp } from '../limits/limited-app.ts'

const none = z.object({})
const range = (first: number, last: number, step = 1) =>
  Array.from({ length: (last - first) / step + 1 }, (_, index) => first + index * step)

/** Each worker has its own application, as after a deploy. `due` holds seconds since the start, which is a multiple of 100. */
async function createFleet() {
  const fleet = await limitedApp()
  const startedAt = fleet.clock.now()
  const [due, ids]: [number[], string[]] = [[], []]
  const deploy = async (schedule?: TaskSchedule, limitStore = fleet.limitStore, workMs = 0) => {
    const app = await fleet.createApp({ limitStore })
    app.task(
      'tick',
      none,
      (_, { request }) => {
        due.push((Date.parse(request.headers['celeriac_due'] as string) - startedAt) / 1_000)
        ids.push(request.id)
        return workMs > 0 ? fleet.work(workMs) : undefined
      },
      { schedule },
    )
    return fleet.startWorker(4, app)
  }
  return { ...fleet, due, ids, deploy, wait: (seconds: number) => fleet.pass(seconds * 1_000, 1_000) }
}

describe('a schedule beside its task', () => {
  it('fires each due time once, however many workers declare it', async () => {
    const { deploy, wait, due, logs } = await createFleet()
    await Promise.all([1, 2, 3].map(() => deploy({ every: 1 })))
    await wait(100)
    expect(due).toEqual(range(1, 100))
    expect(logs).toEqual([])
  })

  describe.each([
    ['repeats no call that has ended', 0, 0],
    ['repeats a running call once at most', 500, 1],
  ])('loses no due time and %s', (_, workMs, repeats) => {
    it.each(range(1, 10))('if its worker dies at step %i of a firing', async (last) => {
      const { deploy, wait, due, ids, limitStore } = await createFleet()
      let left = Infinity
      const step = () => (--left > 0 ? Promise.resolve() : new Promise(() => {}))
      const dying = new Proxy(limitStore, {
        get: (store, name) =>
          name === 'readRecord' || name === 'swapRecord'
            ? (given: never) =>
                step()
                  .then(async () => store[name](given))
                  .then((answer) => step().then(() => answer))
            : Reflect.get(store, name),
      })
      const { worker } = await deploy({ every: 2 }, dying, workMs)
      left = last
      await wait(2)
      await worker.abort()
      await deploy({ every: 2 })
      await wait(18)
      expect([...new Set(due)]).toEqual(range(2, 20, 2))
      expect(new Set(ids).size).toBe(10)
      expect(due.length).toBeLessThanOrEqual(10 + repeats)
    })
  })

  it.each([
    ['has ended', 0],
    ['is still running', 60_000],
  ])('runs a call once if its confirmation is lost and it %s when it is resent', async (_, workMs) => {
    const { deploy, wait, due, logs, limitStore } = await createFleet()
    const { broker } = await deploy({ every: 100 }, limitStore, workMs)
    const publish = broker.publish.bind(broker)
    broker.publish = (messages) => {
      if (!messages.some(({ headers }) => headers?.['task'] === 'tick')) return publish(messages)
      broker.publish = publish
      return publish(messages).then(() => new Promise(() => {}))
    }
    await wait(190)
    expect(logs).toContainEqual(expect.objectContaining({ msg: 'an unconfirmed due time is sent again' }))
    expect(due).toEqual([100])
  })

  // Workers of two releases share a schedule during a deploy, so never edit this message.
  it('resends a call with the id and headers that 0.5.0 gave it', async () => {
    const { deploy, wait } = await createFleet()
    const { broker } = await deploy({ every: 100 })
    const publish = broker.publish.bind(broker)
    const sent = []
    broker.publish = (messages) => {
      const call = messages.find(({ headers }) => headers?.['task'] === 'tick')
      return call && sent.push(call) === 1 ? new Promise(() => {}) : publish(messages)
    }
    await wait(190)
    expect(sent[1].headers).toMatchObject({
      id: '1a20e5af-9ea5-57a4-bca2-1c3097ed350e',
      celeriac_call: '1700000100000.0000 - 1a20e5af-9ea5-57a4-bca2-1c3097ed350e',
      celeriac_due: '2023-11-14T22:15:00.000Z',
      celeriac_resent: true,
    })
  })

  it("loses no due time that is a fraction of a millisecond ahead by the store's clock", async () => {
    const { deploy, pass, wait, due } = await createFleet()
    await (await deploy({ cron: '* * * * * *' })).worker.stop()
    await pass(1_999.5)
    await deploy({ cron: '* * * * * *' })
    await wait(2)
    expect(due).toEqual([1, 2, 3])
  })

  it('makes up a short gap in full, and fires only the latest due time after downtime', async () => {
    const { deploy, wait, due, logs } = await createFleet()
    for (const gap of [35, 200, 0]) {
      const { worker } = await deploy({ every: 10 })
      await wait(1)
      await worker.stop()
      await wait(gap)
    }
    expect(due).toEqual([10, 20, 30, 230])
    expect(logs).toMatchObject([{ task: 'tick', msg: expect.stringContaining('missed due times') }])
  })

  it('follows the newer expression while its workers live, and the older one after a rollback', async () => {
    const { deploy, wait, due } = await createFleet()
    await deploy({ every: 10 })
    await wait(26)
    const newer = await deploy({ every: 25 })
    await wait(10)
    await deploy({ every: 10 })
    await wait(40)
    await newer.worker.abort()
    await wait(44)
    expect(due).toEqual([10, 20, 50, 75, 80, 90, 100, 110, 120])
  })

  it('keeps a due time that both expressions have when a deploy stops every worker', async () => {
    const { deploy, wait, due } = await createFleet()
    await (await deploy({ every: 100 })).worker.stop()
    await wait(105)
    await deploy({ every: 50 })
    await wait(45)
    expect(due).toEqual([100, 150])
  })

  it('stops firing when it leaves the code', async () => {
    const { deploy, wait, due } = await createFleet()
    const { worker } = await deploy({ every: 10 })
    await deploy()
    await wait(15)
    await worker.stop()
    await wait(60)
    expect(due).toEqual([10])
  })

  it('reports an outage of the store, and keeps the newer expression through it', async () => {
    const { deploy, wait, due, store, logs } = await createFleet()
    await deploy({ every: 10 })
    await deploy({ every: 25 })
    store.isDown = true
    await wait(55)
    store.isDown = false
    await wait(20)
    expect(due).toEqual([25, 50, 75])
    expect(logs.filter(({ msg }) => msg.includes('cannot fire'))).toHaveLength(2)
  })

  it('is left to other workers by one that has lost its broker', async () => {
    const { deploy, wait, due } = await createFleet()
    await (await deploy({ every: 1 })).broker.stop()
    await deploy({ every: 1 })
    await wait(3)
    expect(due).toEqual([1, 2, 3])
  })

  it('is shown by inspect registered', async () => {
    const { deploy, app } = await createFleet()
    await deploy({ cron: '0 7 * * *', timezone: 'Europe/Berlin' })
    const replies = await app.control.request('registered', {}, { limit: 1 })
    expect([...replies.values()].flat()).toContain('tick [schedule=0 7 * * * Europe/Berlin]')
  })

  it.each([
    [{ cron: '0 25 * * *' }, none, /tick is invalid: cron '0 25/],
    [{ cron: '0 0 30 2 *' }, none, /never matches/],
    [{ cron: '@daily', timezone: 'CST' }, none, /timezone 'CST'.*America\/Chicago/],
    [{ every: 5 }, z.object({ id: z.string() }), /give each one a default/],
  ])('refuses %j when the worker starts', async (schedule, schema, message) => {
    const { app, startWorker } = await limitedApp()
    app.task('tick', schema, () => {}, { schedule })
    await expect(startWorker()).rejects.toThrow(message)
  })

  it('is refused without a store when the worker starts', async () => {
    const { createApp, startWorker } = await limitedApp()
    const app = await createApp({ backend: 'rpc://' })
    app.task('tick', none, () => {}, { schedule: { every: 5 } })
    await expect(startWorker(1, app)).rejects.toThrow(/schedule of tick needs a store/)
  })

  it('is refused at once in a wrong form, or as a default for all tasks', () => {
    const app = new Celeriac({ broker: 'memory://' })
    for (const schedule of [
      '@daily',
      {},
      { every: 0 },
      { every: 5, cron: '@daily' },
      { every: 5, timezone: 'UTC' },
    ])
      expect(() => app.task('tick', none, () => {}, { schedule } as never)).toThrow(/schedule/)
    expect(() => new Celeriac({ broker: 'memory://', taskDefaults: { schedule: { every: 5 } } })).toThrow(
      /schedule/,
    )
  })
})

describe('a schedule in the test kit', () => {
  async function setUp(schedule: TaskSchedule, options = {}) {
    const app = new Celeriac({ broker: 'memory://' })
    const times: string[] = []
    const schema = z.object({ days: z.number().default(1) })
    app.task('tick', schema, () => void times.push(queue.now.toISOString().slice(5, 16)), {
      schedule,
      queue: 'own',
    })
    const queue = await createTestQueue(app, options)
    onTestFinished(() => queue.stop())
    return { app, queue, times }
  }

  it.each([
    ['2027-03-27', ['03-27T01:30', '03-28T01:00', '03-29T00:30']],
    ['2027-10-30', ['10-30T00:30', '10-31T00:30', '11-01T01:30']],
  ])('fires once a day when the clocks change after %s', async (day, expected) => {
    const { queue, times } = await setUp(
      { cron: '30 2 * * *', timezone: 'Europe/Berlin' },
      { now: new Date(day) },
    )
    await queue.advance(3 * 86_400)
    expect(times).toEqual(expected)
  })

  it('does not keep drain going, and lets a year pass', async () => {
    const { queue } = await setUp({ cron: '@monthly' }, { now: new Date('2027-01-15') })
    expect(await queue.drain()).toEqual([])
    expect(await queue.advance(365 * 86_400)).toHaveLength(12)
  })

  it('fires a task that is stubbed, or declared after the worker has started', async () => {
    const { app, queue } = await setUp({ every: 60 })
    queue.stub('tick', () => null)
    app.task('late', z.tuple([]), () => {}, { schedule: { every: 60 } })
    expect((await queue.advance(60)).map(({ name }) => name).toSorted()).toEqual(['late', 'tick'])
  })

  it('does not use up the attempts of a drive', async () => {
    const { queue } = await setUp({ every: 5 }, { maxAttempts: 3 })
    expect((await queue.advance(60)).length).toBeGreaterThan(10)
  })

  it('can be turned off', async () => {
    const { queue } = await setUp({ every: 1 }, { schedules: false })
    expect(await queue.advance(86_400)).toEqual([])
  })
})

it('accepts waitForNewerWorker: 0', () => {
  expect(() => new Celeriac({ broker: 'memory://', waitForNewerWorker: 0 })).not.toThrow()
})
