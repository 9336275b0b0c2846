import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { connectRedis, createRedisClient, parseRedisUrl } from '@celeriac/broker'
import { createLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { useTestRedis } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { OwnRedis } from '../../../../test/support/own-redis.ts'
import { RedisLimitStore } from '../../src/limits/redis-limit-store.ts'

const patience = { timeout: 20_000 }

/** Stands in for a hosted server that answers `INFO` to a client, but not to a script. */
async function forbidInfoInScripts(port: number): Promise<number> {
  const proxy = createServer((client) => {
    const server = connect(port, '127.0.0.1')
    client.on('data', (data) =>
      server.write(data.toString('latin1').replaceAll("call('INFO'", "call('NONE'"), 'latin1'),
    )
    client.on('close', () => server.destroy())
    for (const socket of [client, server]) socket.on('error', () => client.destroy())
    server.pipe(client)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void proxy.close())
  return proxy.address().port
}
const withoutScriptInfo = '# scripts cannot call INFO'

/** The limit store has a server of its own, apart from the broker. */
async function setUp(...settings: string[]) {
  const [server, shared] = [await OwnRedis.start(settings), await useTestRedis()]
  const port = settings.includes(withoutScriptInfo) ? await forbidInfoInScripts(server.port) : server.port
  const url = `redis://127.0.0.1:${port}`
  const admin = await createRedisClient(parseRedisUrl(url).server, {})
  await connectRedis(admin)
  const logs: string[] = []
  const destination = { write: (line: string) => void logs.push(JSON.parse(line).msg) }
  const logger = createLogger({ service: 'worker', level: 'warn', destination })
  const app = new Celeriac({
    broker: `${shared.url}?global_keyprefix=${shared.keyPrefix}`,
    limitStore: url,
    logger,
  })
  const store = new RedisLimitStore(parseRedisUrl(url).server)
  await store.start()
  onTestFinished(async () => {
    await Promise.all([app.stop(), store.stop()])
    admin.disconnect()
    await Promise.all([server.kill(), shared.close()])
  })
  const exchange = (lines: string[], more = {}) =>
    store.exchangeCalls({
      queue: 'q',
      token: crypto.randomUUID(),
      rules: { one: 1, slow: 600_000 },
      leaseMs: 600_000,
      releases: [],
      ends: [],
      entries: lines.map((line) => ({
        id: crypto.randomUUID(),
        line,
        group: '',
        delayMs: 0,
        rank: 0,
        note: '',
        generation: 0,
        priority: 0,
        message: 'm',
        hasCopy: true,
        ...more,
      })),
      slots: 9,
      reviews: 0,
    })
  return { app, admin, store, logs, exchange }
}

const withoutInfo = 'user default on nopass ~* &* +@all -info'

test.each([[[]], [[withoutInfo]]])('evictions take no lease, turn, hold or record (%j)', async (settings) => {
  const { admin, store, exchange } = await setUp('maxmemory-policy volatile-lru', ...settings)
  await admin.config('SET', 'maxmemory', '1')
  const lines = ['one=a', 'slow=rate:b']
  expect((await exchange(lines)).claims).toHaveLength(2)
  await store.acquireLease({ key: 'c', holder: 'h', max: 1, leaseMs: 600_000 })
  await store.swapRecord({ key: 'record', expected: null, value: 'kept', keepMs: 600_000 })
  expect((await exchange([...lines, 'one=c'])).claims).toEqual([])
  await Promise.all(['d', 'rate:e'].map((key) => store.holdKey({ key, holdMs: 600_000 })))
  expect((await exchange(['one=d', 'slow=rate:e'])).claims).toEqual([])
  expect((await store.readRecord('record')).value).toBe('kept')
})

test.each([[[]], [[withoutInfo]], [[withoutScriptInfo]]])(
  'a full store still takes the calls that can start (%j)',
  async (settings) => {
    const { admin, exchange } = await setUp(...settings)
    await exchange(['one=a', 'one=a'])
    await admin.config('SET', 'maxmemory', '1')
    const answer = await exchange(['one=a', 'one=b', 'one=b'])
    expect(answer).toMatchObject({ waiting: 1, claims: [{ line: 'one=b' }], refused: [0, 2] })
    expect((await exchange(['one=c'], { group: 'g' })).claims).toHaveLength(1)
    // A call without a copy comes from this same server, so storing it takes no more room.
    expect((await exchange(['one=a'], { hasCopy: false })).waiting).toBe(2)
  },
)

test('a backlog that does not fit stays at the broker, and all of it runs', async () => {
  const { app, admin, logs } = await setUp()
  const used = Number(/used_memory:(\d+)/.exec(await admin.info('memory'))[1])
  await admin.config('SET', 'maxmemory', used + 3 * 2 ** 20)
  let open
  const gate = new Promise((resolve) => (open = resolve))
  const ran: number[] = []
  const task = app.task('job', z.tuple([z.int(), z.string()]), ([n]) => gate.then(() => ran.push(n)), {
    concurrency: { max: 2 },
  })
  const other = app.task('other', z.tuple([]), () => 'ran')
  await app.applyMany(Array.from({ length: 150 }, (_, n) => task.si(n, 'x'.repeat(20_000))))
  await app.worker({ concurrency: 3 })
  expect(await (await other.delay()).get({ timeout: 60 })).toBe('ran')
  const written = await admin.set('other', '1').catch(String)
  open()
  expect(written).toBe('OK')
  await expect.poll(() => new Set(ran).size, patience).toBe(150)
  expect(ran).toHaveLength(150)
  expect(logs).toContainEqual(expect.stringContaining('nearly full'))
})

test.each([
  ['maxmemory-policy allkeys-lru', 'may evict leases'],
  [withoutInfo, 'does not report'],
])('a worker warns of a store that may evict any key (%s)', async (setting, warning) => {
  const { app, logs } = await setUp(setting)
  app.task('job', z.tuple([]), () => null, { concurrency: { max: 1 } })
  await app.worker()
  expect(logs).toContainEqual(expect.stringContaining(warning))
})

test('a worker with limits refuses a cluster before it takes a call', async () => {
  const { app } = await setUp('cluster-enabled yes')
  app.task('job', z.tuple([]), () => null, { concurrency: { max: 1 } })
  await expect(app.worker()).rejects.toThrow(/limit store.*Cluster/)
})
