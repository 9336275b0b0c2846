import { AppError } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { MemoryLimitStore } from '../../../src/limits/memory-limit-store.ts'
import { limitedApp } from '../../limits/limited-app.ts'

it.each([
  [1, {}, {}],
  [4, { backend: 'disabled://' }, {}],
  [6, { queues: [{ name: 'jobs', type: 'quorum' }], defaultQueue: 'jobs' }, {}],
  [6, { queues: [{ name: 'jobs', type: 'quorum', deliveryLimit: 2 }], defaultQueue: 'jobs' }, {}],
  [6, {}, { concurrency: { max: 10 } }],
])(
  'parks only the tasks that kill a worker without children, with %i slots, %j and %j',
  async (concurrency, options, limits) => {
    const { createApp, connect, pass, work, clock, app: caller } = await limitedApp(options)
    const store = new MemoryLimitStore({ clock })
    const isLimited = 'concurrency' in limits
    const [ended, parked] = [[] as string[], [] as string[]]
    let [deaths, isAlive] = [0, false]
    for (const name of ['slow', 'crash', 'quick', 'crash too', 'slow too'])
      await caller.sendTask('job', [name])
    for (let round = 0; round < (isLimited ? 600 : 60) && parked.length + ended.length < 5; round++) {
      if (!isAlive) {
        const broker = await connect()
        let isDead = false
        // A dead worker returns nothing to the store.
        const limitStore = new Proxy(store, {
          get:
            (target, name) =>
            (...args) =>
              isDead ? Promise.reject(new AppError('STORE_UNAVAILABLE', 'dead')) : target[name](...args),
        })
        const app = await createApp({ broker, ...options, ...(isLimited && { limitStore, limitLease: 4 }) })
        const handler = async ([name]) => {
          if (isDead) return
          await work(name.startsWith('slow') ? 2_000 : 100)
          if (isDead) return
          if (!name.startsWith('crash')) return void ended.push(name)
          ;[isDead, isAlive, deaths] = [true, false, deaths + 1]
          await broker.stop()
          void worker.abort()
        }
        app.task('job', z.tuple([z.string()]), handler, {
          ...limits,
          onFailure: ([name], error) => parked.push(`${name}: ${error.name}`),
        })
        isAlive = true
        const worker = await app.worker({ concurrency, logger: silentLogger() })
      }
      await pass(1_000, 250)
    }
    expect(parked.toSorted()).toEqual(['crash too: WorkerLostError', 'crash: WorkerLostError'])
    expect([ended.toSorted(), deaths <= (isLimited ? 42 : 20)]).toEqual([['quick', 'slow', 'slow too'], true])
  },
)

/** `job` takes the given time. A suspect has the count of a call that was in three workers when they died. */
async function servedApp() {
  const rig = await limitedApp()
  const app = await rig.createApp({ backend: 'disabled://' })
  const events: string[] = []
  const handler = async ([name, ms], { request, retry }) => {
    events.push(`${name} starts`)
    await rig.work(ms)
    if (name === 'retried' && request.retries === 0) return retry({ countdown: 0 })
    events.push(`${name} ends`)
  }
  const job = app.task('job', z.tuple([z.string(), z.number()]), handler, {
    onFailure: ([name]) => events.push(`${name} fails`),
  })
  const start = (options) => app.worker({ logger: silentLogger(), ...options })
  const sendSuspect = (...args) => job.applyAsync({ args, headers: { celeriac_crashes: 3 } })
  return { ...rig, app, job, events, start, sendSuspect }
}

it('does not take deploys that interrupt a long task for crashes', async () => {
  const { job, events, start, pass } = await servedApp()
  await job.delay('long', 3_600_000)
  for (let deploys = 0; deploys < 10; deploys++) {
    const worker = await start({ drainTimeout: 1 })
    await pass(500)
    await Promise.all([worker.stop(), pass(3_000, 500)])
  }
  expect(events).toEqual(Array(10).fill('long starts'))
})

it.each([{ concurrency: 1 }, { concurrency: 4, queueConcurrency: { celery: 1 } }])(
  'runs a suspect within the slots of %j',
  async (options) => {
    const { job, events, start, pass, sendSuspect } = await servedApp()
    await start(options)
    await job.delay('long', 70_000)
    await sendSuspect('suspect', 0)
    await pass(75_000, 2_500)
    expect(events).toEqual(['long starts', 'long ends', 'suspect starts', 'suspect ends'])
  },
)

it('does not start a call that is revoked while a suspect holds it back', async () => {
  const { app, job, events, start, pass, sendSuspect } = await servedApp()
  await start()
  await sendSuspect('suspect', 2_000)
  const { id } = await job.delay('other', 0)
  await pass(1_000)
  await Promise.all([app.control.revoke([id]), pass(3_000)])
  expect(events).toEqual(['suspect starts', 'suspect ends'])
})

it('does not suspect the retry of a call that has run alone', async () => {
  const { job, events, start, pass, sendSuspect } = await servedApp()
  await start()
  await sendSuspect('retried', 2_000)
  await pass(3_000)
  await job.delay('other', 0)
  await pass(6_000, 250)
  expect(events).toEqual(['retried starts', 'retried starts', 'other starts', 'other ends', 'retried ends'])
})
