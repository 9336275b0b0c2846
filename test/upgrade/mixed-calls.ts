import { pathToFileURL } from 'node:url'
import { useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { expect } from 'vitest'
import { leaveDurableCalls } from './durable-calls.ts'
import { placeModule, type Service, thisVersion, type Version } from './version.ts'

type Env = Readonly<Record<string, string>>
type Start = (version: Version, args: readonly string[], env: Env) => Promise<Service>

const get = (result) => result.get({ timeout: 120 })
const getAll = (results) => Promise.all(results.map(get))
const callMany = (app, name: string, length: number) =>
  app.applyMany(Array.from({ length }, (_, n) => app.signature(name, { args: [n] })))

/** Callers and workers of both versions share queues, results and limits: on RabbitMQ with PostgreSQL, and on Redis alone. */
export async function mixTaskWorkers(old: Version, databaseUrl: string, start: Start): Promise<void> {
  const [rabbit, redis] = [await useTestRabbit(), await useTestRedis()]
  const { prefix } = rabbit.topology
  try {
    await mixOn({ broker: rabbit.url, backend: databaseUrl, prefix }, old, start)
    const onRedis = { broker: `${redis.url}?global_keyprefix=${redis.keyPrefix}`, prefix }
    const finishDurableCalls = await leaveDurableCalls(old, onRedis, start)
    await finishDurableCalls()
    await mixOn(onRedis, old, start)
  } finally {
    await rabbit.remove({ queues: [`${prefix}durable`, `${prefix}celeriac.copies.durable`], exchanges: [] })
    await Promise.all([rabbit.close(), redis.close()])
  }
}

async function openSide(version: Version, options, start: Start) {
  const file = placeModule(version, 'mixed-tasks.mjs')
  const { createApp, chain, chord } = await import(pathToFileURL(file).href)
  const env = { APP_OPTIONS: JSON.stringify(options), CELERIAC_QUEUE_PREFIX: options.prefix }
  const startWorker = (queue = 'celery') =>
    start(
      version,
      ['worker', '--import', file, '--broker-url', options.broker, '-c', '2', '-Q', options.prefix + queue],
      env,
    )
  return { app: createApp(options), chain, chord, startWorker }
}

async function mixOn(options: object, old: Version, start: Start): Promise<void> {
  const [before, now] = [await openSide(old, options, start), await openSide(thisVersion, options, start)]
  try {
    // An old worker alone runs the calls of a new caller, and the child of a durable call.
    let oldWorker = await before.startWorker()
    const durableWorker = await now.startWorker('durable')
    const parent = await now.app.sendTask('parent', [1], {}, { queue: `${options['prefix']}durable` })
    await (
      await sendEveryKind(now, 'to-old')
    )()
    await get(await before.app.sendTask('echo', ['first'], {}, { taskId: 'reused' }))
    const paced = await callMany(before.app, 'paced', 30)
    await get(paced[1])
    await oldWorker.stop()

    // A new worker alone runs the calls that the old version left in the broker and in the limit store.
    const checkLeft = await sendEveryKind(before, 'to-new')
    const newWorker = await now.startWorker()
    await checkLeft()
    expect(await get(now.app.result('reused'))).toBe('first')
    const reused = await now.app.sendTask('echo', ['second'], {}, { taskId: 'reused' })
    expect(await get(reused)).toBe('second')
    expect(await get(before.app.result('reused'))).toBe('second')
    expect(await get(await now.app.sendTask('unique', [{ key: 'to-old', n: 9 }]))).toMatchObject({ n: 0 })
    const failures = []
    for await (const { error } of now.app.failures({ task: 'fail' })) failures.push(error.message)
    expect(failures).toContain('to-new')

    oldWorker = await before.startWorker()
    for (const check of [await sendEveryKind(before, 'old-to-both'), await sendEveryKind(now, 'new-to-both')])
      await check()
    await checkSharing([before.app, now.app])
    expect(await getAll(paced)).toEqual([...paced.keys()])
    await now.app.emit('go', 'gone')
    expect(await get(before.app.result(parent.id))).toEqual([2, 'gone'])
    await Promise.all([oldWorker.stop(), newWorker.stop(), durableWorker.stop()])
  } finally {
    await Promise.all([before.app.stop(), now.app.stop()])
  }
}

/** The returned function waits for the outcomes and checks them. */
async function sendEveryKind({ app, chain, chord }, key: string): Promise<() => Promise<void>> {
  const sign = (name: string, ...args: unknown[]) => app.signature(name, { args })
  const members = [1, 2, 3, 4].map((n) => sign('increment', n))
  const results = [
    await app.sendTask('echo', ['delayed'], {}, { countdown: 1 }),
    await app.sendTask('echo', ['named'], {}, { taskId: key }),
    await app.sendTask('retried', ['retried']),
    await app.apply(chain(sign('increment', 0), sign('increment'), sign('increment'))),
    await app.apply(chord(members, sign('echo'))),
    await app.sendTask('unique', [{ key, n: 0 }]),
  ]
  const burst = []
  for (const n of [0, 1, 2]) burst.push(await app.apply(sign('debounced', { key, n })))
  const failed = await app.sendTask('fail', [key])
  return async () => {
    const values = await getAll([...results, burst.at(-1)])
    const expected = ['delayed', 'named', 'retried', 3, [2, 3, 4, 5], { key, n: 0 }, { key, n: 2 }]
    expect(values, `${key}: ${JSON.stringify(values)}`).toEqual(expected)
    await getAll(burst)
    expect(await get(failed).catch(String)).toContain(key)
  }
}

/** Both workers take calls, and yet they never run two calls of a limited task at once. */
async function checkSharing(apps: readonly unknown[]): Promise<void> {
  const run = async (name: string) =>
    getAll((await Promise.all(apps.map((app) => callMany(app, name, 20)))).flat())
  expect(new Set((await run('free')).map(({ pid }) => pid)).size).toBe(2)
  const runs = (await run('exclusive')).toSorted((a, b) => a.from - b.from)
  expect(runs.filter(({ from }, index) => index > 0 && from < runs[index - 1].to)).toEqual([])
}
