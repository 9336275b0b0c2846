/** Messages and calls that wait: on RabbitMQ with PostgreSQL as the backend and limit store, and on Redis alone. */
import { randomUUID } from 'node:crypto'
import { pathToFileURL } from 'node:url'
import { buildTopology } from '@celeriac/broker'
import { connect } from 'amqplib'
import { expect } from 'vitest'
import { until } from '../../../support/until.ts'
import { placeModule } from '../../version.ts'
import { finish, get, post, type Scenario } from '../scenario.ts'
import { prefix, type Site } from '../site.ts'

/** Sets before 0.3.0 have `redisBackend`, because Redis was no broker then. */
const stores = {
  postgres: (site: Site) => ({ broker: site.amqpUrl, backend: site.databaseUrl }),
  redis: (site: Site) => ({ broker: site.redisUrl, backend: site.redisUrl }),
  redisBackend: (site: Site) => ({ broker: site.amqpUrl, backend: site.redisUrl }),
}
const read = (result) => result.get({ timeout: 120 })

async function loadTasks(site: Site, store: string) {
  const queue = `${prefix}${store}`
  const options = { ...stores[store](site), prefix, defaultQueue: queue, history: { sample: 2 } }
  const file = placeModule(site.version, 'frozen/tasks.mjs')
  return { queue, options, file, tasks: await import(pathToFileURL(file).href) }
}

async function withWorker(site: Site, store: string, side: string, use) {
  const { queue, options, file, tasks } = await loadTasks(site, store)
  const idleQueue = `${queue}-idle`
  const env = { APP_OPTIONS: JSON.stringify(options), CELERIAC_QUEUE_PREFIX: prefix, SIDE: side }
  const queues = side === 'old' ? queue : `${queue},${idleQueue}`
  const args = ['worker', '--import', file, '--broker-url', options.broker, '-c', '2', '-Q', queues]
  const worker = await site.start(args, env)
  const app = tasks.createApp(options)
  return use({ ...tasks, app, worker, queue, idleQueue }).finally(() =>
    Promise.all([worker.stop(), app.stop()]),
  )
}

/** Returns the id of each call with the value that it must end with. */
async function leaveCalls({ app, worker, queue, idleQueue, chain, chord, group }) {
  const send = (name: string, value: unknown, options = {}) => app.sendTask(name, [value], {}, options)
  const signature = (name: string, value?: unknown) => app.signature(name, { args: value ? [value] : [] })
  const values = {}
  const expectValue = (result, value: unknown) => (values[result.id] = value)

  const failed = await send('broken', 'failed')
  await read(failed).catch(String)
  const done = await send('sign', 'done')
  expectValue(done, await read(done))
  const saved = await app.apply(group(signature('sign', 1), signature('sign', 2)))
  await read(saved)
  await saved.save()
  const header = [signature('sign', 1), app.signature('sign', { args: [2], options: { queue: idleQueue } })]
  const halves = [
    [1, 'old'],
    [2, 'new'],
  ]
  expectValue(await app.apply(chord(header, signature('echo'))), halves)
  await read(await send('echo', 'after the first half'))

  const durable = await send('remember', null)
  expectValue(durable, ['old', ['child', 'old'], 'event', 'new'])
  await until(async () => expect(await app.queue(queue).counts()).toMatchObject({ sleeping: 1 }))
  const holder = await send('held', 'holder')
  await until(async () => expect(await holder.status()).toBe('RETRY'))
  expectValue(holder, ['holder', 'new'])
  expectValue(await send('held', 'in line'), ['in line', 'new'])
  await read(await app.apply(signature('unique', 'first')))
  for (const value of ['early', 'late'])
    expectValue(await app.apply(signature('debounced', value)), ['late', 'new'])
  const paced = await app.applyMany([1, 2, 3, 4, 5, 6, 7, 8].map((n) => signature('paced', n)))
  expectValue(paced[0], await read(paced[0]))
  expectValue(paced.at(-1), [8, 'new'])

  await worker.stop()
  expectValue(await send('sign', 'queued'), ['queued', 'new'])
  expectValue(await app.apply(chain(signature('echo', 'chained'), signature('sign'))), ['chained', 'new'])
  const kept = { hasLimits: true, hasFailures: true }
  return { values, failed: failed.id, group: saved.id, ...kept }
}

async function finishCalls({ app }, notes): Promise<void> {
  await expect(read(app.result(notes.failed))).rejects.toThrow('broken')
  expect((await read(await app.restoreGroup(notes.group))).flat()).toEqual([1, 'old', 2, 'old'])
  if (notes.hasFailures) {
    const { value: failure } = await app.failures({ task: 'broken' }).next()
    expect(await read(await failure.retry())).toEqual(['failed', 'new'])
    await app.emit('upgraded', 'event')
  }
  if (notes.hasLimits)
    expect(await read(await app.apply(app.signature('unique', { args: ['second'] })))).toEqual([
      'first',
      'old',
    ])
  for (const [id, value] of Object.entries(notes.values)) expect(await read(app.result(id))).toEqual(value)
}

/** Call it just before the brokers are copied, so that the delay has not passed. It adds its calls to the notes of `queuedWork`. */
export async function leaveDelayedCalls(old: Site, { calls }): Promise<void> {
  for (const [store, { values }] of Object.entries(calls)) {
    const { tasks, options } = await loadTasks(old, store)
    const app = tasks.createApp(options)
    values[(await app.sendTask('sign', ['delayed'], {}, { countdown: 30 })).id] = ['delayed', 'new']
    await app.stop()
  }
}

/** A worker of operators parks a message whose version it does not know. */
export const parkedMessage: Scenario = {
  async leave(old) {
    const connection = await connect(old.amqpUrl)
    const channel = await connection.createConfirmChannel()
    const headers = { task: 'celeriac.run_operator', id: randomUUID(), celeriac_version: 99 }
    const properties = {
      headers,
      contentType: 'application/json',
      contentEncoding: 'utf-8',
      persistent: true,
    }
    channel.sendToQueue(`${prefix}celeriac.local`, Buffer.from('[[], {}, {}]'), properties)
    const { deadLetter } = buildTopology({ prefix })
    await until(async () => expect((await channel.checkQueue(deadLetter)).messageCount).toBe(1))
    await connection.close()
    return {}
  },
  async check({ api }) {
    const { items } = await get(api, 'parked-messages')
    expect(items).toMatchObject([{ queue: expect.stringContaining('celeriac.local'), body_bytes: 12 }])
    expect(await post(api, 'parked-messages/replay', { ids: [items[0].id] })).toMatchObject({ replayed: 1 })
  },
}

const queuedRun = `
name: queued
dag:
  operator_list: [read]
  operator_details:
    read: { algo_name: algo_local_read_file, params: { data_id: 7 }, lock: warehouse }
`

/** It is left last, when no worker of operators is running. */
export const queuedWork: Scenario = {
  async leave(old) {
    const { id } = await old.api.submit(queuedRun)
    await until(async () => expect((await old.api.run(id)).operators[0].state).toBe('queued'))
    const leave = async (store: string) => [store, await withWorker(old, store, 'old', leaveCalls)]
    const calls = Object.fromEntries(await Promise.all(['postgres', 'redis'].map(leave)))
    await until(() => get(old.api, `task-calls/${calls.postgres.failed}`))
    await post(old.api, 'task-revocations', { filter: { name: 'nothing' }, background: true })
    return { id, calls }
  },
  async check(now, { id, calls }) {
    expect((await finish(now.api, { id })).operators).toMatchObject([{ attempt: 1 }])
    await Promise.all(
      Object.entries(calls).map(([store, notes]) =>
        withWorker(now, store, 'new', (tasks) => finishCalls(tasks, notes)),
      ),
    )
  },
}
