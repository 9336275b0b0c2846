import { Celeriac, chord, MemoryBackend, MemoryResults, type CeleriacOptions } from '@celeriac/tasks'
import {
  createTestDatabase,
  TcpProxy,
  testAmqpUrl,
  testRedisUrl,
  useTestRabbit,
  useTestRedis,
} from '@celeriac/testkit'
import { drizzle } from 'drizzle-orm/node-postgres'
import pg from 'pg'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { BrokerMarks } from '../../src/outbox/broker-marks.ts'

let rabbit, database, pool: pg.Pool
const marks = new Set<string>()
beforeAll(async () => {
  ;[rabbit, database] = await Promise.all([useTestRabbit(), createTestDatabase()])
  pool = new pg.Pool({ connectionString: database.url })
})
afterAll(async () => {
  await pool.end()
  const queues = [...marks].map((mark) => `${rabbit.topology.prefix}celeriac.outbox.${mark}`)
  await rabbit.remove({ queues, exchanges: [] })
  await Promise.all([rabbit.close(), database.drop()])
})

const long = { timeout: 20_000 }
let tables = 0

/** Applications that share an outbox table and their results. */
function setup(shared: Partial<CeleriacOptions> = {}) {
  const table = `outbox_${++tables}`
  const results = new MemoryResults()
  const ran = []
  const createApp = (options: Partial<CeleriacOptions> = {}) => {
    const app = new Celeriac({
      broker: rabbit.url,
      prefix: rabbit.topology.prefix,
      backend: new MemoryBackend({ results }),
      outbox: { url: database.url, table },
      ...shared,
      ...options,
    })
    onTestFinished(() => app.stop())
    marks.add(new BrokerMarks({ broker: rabbit.url, ...shared, ...options }).own)
    const echo = app.task('echo', z.tuple([z.unknown()]), ([value]) => (ran.push(value), value))
    return { app, echo }
  }
  const rows = async () => (await pool.query(`select * from ${table} order by id`)).rows
  return { ...createApp(), createApp, ran, rows, table }
}

async function begin(on = pool) {
  const client = await on.connect()
  onTestFinished(() => client.release(true))
  await client.query('begin')
  return client
}

test('a call is sent when its transaction commits, and never after a rollback', async () => {
  const { app, echo, ran, rows } = setup()
  await app.worker()
  const [slow, failed, quick] = [await begin(), await begin(), await begin()]
  const late = await echo.applyAsync({ args: ['slow'], tx: slow })
  await echo.applyAsync({ args: ['failed'], tx: failed })
  await failed.query('rollback')
  await quick.query('savepoint undone')
  await app.sendTask('echo', ['undone'], {}, { tx: quick })
  await quick.query('rollback to undone')
  const early = await echo.applyAsync({ args: ['quick \0 \ud800 \'"\\'], tx: quick })
  await quick.query('commit')
  await early.get()
  expect(ran).toEqual(['quick \0 \ud800 \'"\\'])
  // Its row is older than the one that was just relayed.
  await slow.query('commit')
  expect(await late.get()).toBe('slow')
  await expect.poll(rows).toEqual([])
  expect(ran).toHaveLength(2)
})

test('a call that a rollback overtakes is refused, wherever its connection is by then', async () => {
  const { app, echo, rows } = setup()
  let resume
  app.use({ call: (_, next) => new Promise((resolve) => (resume = () => resolve(next()))) })
  const tx = await begin()
  for (const [before, after] of [
    ['savepoint inner_part', 'rollback to inner_part'],
    ['select 1', 'rollback; begin'],
    ['select 1', 'rollback'],
    ['select 1', 'select 1'],
  ]) {
    await tx.query(before)
    const call = echo.applyAsync({ args: [after], tx })
    await tx.query(after)
    resume()
    await expect(call).rejects.toThrow('its transaction is not open')
  }
  expect(await rows()).toEqual([])
})

test('a call is not sent when another one beside it fails the transaction', async () => {
  const { app, echo } = setup()
  const strict = app.task('strict', z.tuple([z.string()]), () => null)
  let call
  const failed = drizzle(pool).transaction((tx) =>
    Promise.all([(call = echo.applyAsync({ args: [1], tx })), strict.applyAsync({ args: [1], tx })]),
  )
  await expect(failed).rejects.toThrow('are not valid')
  await expect(call).rejects.toThrow('its transaction is not open')
})

test('calls that are made together share their transaction', async () => {
  const { app, echo } = setup()
  await app.worker()
  const results = await drizzle(pool).transaction((tx) =>
    Promise.all([1, 2, 3].map((value) => echo.applyAsync({ args: [value], tx }))),
  )
  expect(await Promise.all(results.map((result) => result.get()))).toEqual([1, 2, 3])
})

test('a drizzle transaction carries a chord and a batch', async () => {
  const { app, echo, ran } = setup()
  await app.worker()
  const db = drizzle(pool)
  const rolledBack = db.transaction(async (tx) => {
    await echo.applyAsync({ args: ['never'], tx })
    tx.rollback()
  })
  await expect(rolledBack).rejects.toThrow('Rollback')
  const [all, many] = await db.transaction(async (tx) => [
    await app.apply(chord([echo.s(1), echo.s(2)], echo.s()), { tx }),
    await app.applyMany(
      Array.from({ length: 1_200 }, (_, index) => echo.s(index)),
      { tx },
    ),
  ])
  expect(await all.get()).toEqual([1, 2])
  expect(await many.at(-1).get()).toBe(1_199)
  await expect.poll(() => ran.length).toBe(1_203)
  expect(ran).not.toContain('never')
})

test('a call is made while the broker is unreachable, and another process sends it', async () => {
  const { proxy, url } = await TcpProxy.before(testAmqpUrl())
  onTestFinished(() => proxy.close())
  const { app, createApp, rows } = setup({ broker: url })
  proxy.refuse()
  const cutOff = createApp()
  const tx = await begin()
  const { id } = await cutOff.echo.applyAsync({ args: ['kept'], tx })
  await tx.query('commit')
  await cutOff.app.stop()
  expect(await rows()).toHaveLength(1)
  proxy.admit()
  await app.worker()
  expect(await app.result(id).get()).toBe('kept')
})

test('a program that stops right after its commit sends the call first', async () => {
  const { app, echo, rows, createApp } = setup()
  const tx = await begin()
  const { id } = await echo.applyAsync({ args: ['last'], tx })
  await tx.query('commit')
  await app.stop()
  expect(await rows()).toEqual([])
  const other = createApp().app
  await other.worker()
  expect(await other.result(id).get()).toBe('last')
})

test.each(['RabbitMQ', 'Redis'])(
  'a delayed call waits in the table until it is due, on %s',
  async (broker) => {
    const redis = await useTestRedis()
    onTestFinished(() => redis.close())
    const { app, echo, rows, table, ran } = setup(
      broker === 'Redis' ? { broker: `${testRedisUrl()}?global_keyprefix=${redis.keyPrefix}` } : {},
    )
    await app.worker()
    const tx = await begin()
    await echo.applyAsync({ args: ['tomorrow'], countdown: 86_400, tx })
    const soon = await echo.applyAsync({ args: ['soon'], countdown: 1.2, tx })
    await tx.query('commit')
    expect(await soon.get()).toBe('soon')
    await expect.poll(rows).toHaveLength(1)
    const { rows: due } = await pool.query(
      `select round(extract(epoch from due_at - now()) / 3600) as hours from ${table}`,
    )
    expect(due).toEqual([{ hours: '24' }])
    expect(ran).toEqual(['soon'])
  },
)

test('a row that cannot be published stays, with its reason, and holds up no other', async () => {
  const { app, echo, rows, table } = setup()
  await app.worker()
  const tx = await begin()
  await echo.applyAsync({ args: [1], exchange: 'amq.direct', routingKey: 'nobody', tx })
  await tx.query(`insert into ${table} (due_at, message) values (now(), 'null')`)
  const good = await echo.applyAsync({ args: [2], tx })
  await tx.query('commit')
  expect(await good.get()).toBe(2)
  await expect
    .poll(async () => (await rows()).map((row) => row.last_error), long)
    .toEqual(['no queue takes the call', 'the row is not a call'])
})

test('a call of a handler is the child of its task', async () => {
  const { app } = setup()
  const whose = app.task('whose', z.tuple([]), (_, { request }) => request.parentId)
  const parent = app.task('parent', z.tuple([]), () =>
    drizzle(pool).transaction(async (tx) => (await whose.applyAsync({ tx })).id),
  )
  await app.worker()
  const result = await parent.delay()
  expect(await app.result(await result.get()).get()).toBe(result.id)
})

test('the table is found whatever the search path of the transaction, also after it was restored', async () => {
  const { app, echo, table } = setup()
  await app.worker()
  await expect
    .poll(async () => (await pool.query('select to_regclass($1)', [table])).rows[0].to_regclass)
    .toBe(table)
  await pool.query(
    `create table copy (like ${table} including all); drop table ${table}; alter table copy rename to ${table}`,
  )
  const tx = await begin()
  await tx.query('set local search_path = pg_temp')
  const result = await echo.applyAsync({ args: [1], tx })
  await tx.query('commit')
  expect(await result.get()).toBe(1)
})

test('a transaction on another database is refused, and can go on', async () => {
  const { echo } = setup()
  const other = await createTestDatabase()
  const otherPool = new pg.Pool({ connectionString: other.url })
  onTestFinished(() => otherPool.end().then(() => other.drop()))
  const tx = await begin(otherPool)
  await expect(echo.applyAsync({ args: [1], tx })).rejects.toThrow('not on the database that `outbox` names')
  expect((await tx.query('commit')).command).toBe('COMMIT')
})

test('what is no transaction is refused, and so is a transaction without an outbox', async () => {
  const { echo, createApp, rows } = setup()
  for (const tx of [pool, drizzle(pool), {}, null])
    await expect(echo.applyAsync({ args: [1], tx })).rejects.toThrow(
      'tx must be a pg client or a drizzle transaction',
    )
  expect(await rows()).toEqual([])
  const without = createApp({ outbox: undefined })
  await expect(without.echo.applyAsync({ args: [1], tx: await begin() })).rejects.toThrow(
    'needs the option `outbox`',
  )
  expect(() => createApp({ outbox: 'mysql://db/shop' })).toThrow('options are invalid')
})

test('applications that share a table but not a broker each relay their own calls', async () => {
  const [redis, other] = await Promise.all([useTestRedis(), useTestRedis()])
  onTestFinished(() => Promise.all([redis.close(), other.close()]))
  const brokerOf = ({ url, keyPrefix }) => ({ broker: `${url}?global_keyprefix=${keyPrefix}`, prefix: '' })
  const { app, echo, createApp, rows } = setup(brokerOf(redis))
  const stranger = createApp(brokerOf(other))
  const tx = await begin()
  await echo.applyAsync({ args: ['own'], tx })
  await app.stop()
  await stranger.echo.applyAsync({ args: ['other'], tx })
  await tx.query('commit')
  await expect.poll(async () => (await rows()).length, long).toBeLessThan(2)
  expect(await stranger.app.purge()).toBe(1)
  await app.start()
  await expect.poll(rows, long).toEqual([])
  expect(await app.purge()).toBe(1)
})

test('a process that knows the broker under another address relays its calls too', async () => {
  const { proxy, url } = await TcpProxy.before(rabbit.url)
  onTestFinished(() => proxy.close())
  const { app, createApp, ran } = setup()
  const writer = createApp({ broker: url })
  const tx = await begin()
  await writer.echo.applyAsync({ args: ['left behind'], tx })
  await writer.app.stop()
  await tx.query('commit')
  await app.worker()
  await expect.poll(() => ran, long).toEqual(['left behind'])
})

test('a delayed call in the outbox is counted, found and purged', async () => {
  const redis = await useTestRedis()
  onTestFinished(() => redis.close())
  const { app, echo, rows } = setup({
    broker: `${redis.url}?global_keyprefix=${redis.keyPrefix}`,
    prefix: '',
  })
  const tx = await begin()
  const { id } = await echo.applyAsync({ args: ['later'], countdown: 3_600, tx })
  await echo.applyAsync({ args: ['kept'], countdown: 3_600, queue: 'other', tx })
  await tx.query('commit')
  expect(await app.queue().counts()).toMatchObject({ delayed: 1, waiting: 0 })
  expect(await app.findCall(id)).toMatchObject({
    state: 'delayed',
    isCertain: true,
    task: 'echo',
    queue: 'celery',
  })
  expect(await app.purge(undefined, { delayed: false })).toBe(0)
  expect(await app.purge()).toBe(1)
  expect(await rows()).toHaveLength(1)
})

test("Prisma's transaction works as it is, and a wrapper always gets a list of values", async () => {
  const { app, echo, ran } = setup()
  await app.worker()
  const client = await begin()
  const run = async (text, ...values) => (await client.query(text, values)).rows
  // Prisma runs a statement only once `then` is called, and has a property for each model, whatever its name.
  const prisma = {
    query: { findMany() {} },
    // oxlint-disable-next-line unicorn/no-thenable
    $queryRawUnsafe: (...args) => ({ then: (...handlers) => run(...args).then(...handlers) }),
  }
  await echo.applyAsync({ args: ['prisma'], tx: prisma })
  await echo.applyAsync({ args: ['wrapped'], tx: { query: (text, values) => run(text, ...values) } })
  await client.query('commit')
  await expect.poll(() => ran, long).toEqual(['prisma', 'wrapped'])
})
