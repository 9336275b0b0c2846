import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { TcpProxy } from '@celeriac/testkit'
import { expect, onTestFinished, test, vi } from 'vitest'
import { patiently } from './probe-rig.ts'
import { useUpsets } from './upset-rig.ts'

const minutes = 600_000

async function proxyFor(url: string) {
  const link = await TcpProxy.before(url)
  onTestFinished(() => link.proxy.close())
  return link
}

test(
  'a Redis that returns to a snapshot repeats no call',
  async () => {
    const { redis, queue, start, configure, send, open, waitFor, list } = await useUpsets('rabbitmq')
    const { proxy, url } = await proxyFor(redis.url)
    await start('one', ['-c', '2'], configure({ backend: url }))
    await send('limited_early', 'first', 'key', 'go')
    await waitFor('start', 'first')
    for (const mode of ['early', 'late']) await send(`limited_${mode}`, mode, 'key', 'go')
    await send('limited_late', 'second', 'key')
    await vi.waitFor(async () => expect(await queue.counts()).toMatchObject({ limited: 2 }), patiently)
    const keys = (await redis.client.keys(`${redis.keyPrefix}celeriac-limit:*`)).filter((key) =>
      /queue|calls|messages/.test(key),
    )
    const snapshot = await Promise.all(keys.map((key) => redis.client.dumpBuffer(key)))
    open('go')
    await waitFor('end', 'early', 'second')
    await vi.waitFor(async () => expect(await queue.counts()).toMatchObject({ running: 0 }), patiently)

    proxy.refuse()
    proxy.cut()
    for (const [at, key] of keys.entries()) await redis.client.restore(key, 0, snapshot[at], 'REPLACE')
    proxy.admit()
    for (const mode of ['early', 'late']) await send(`limited_${mode}`, `last ${mode}`, 'key')
    await waitFor('end', 'last early', 'last late')
    expect(list('start')).toEqual([...new Set(list('start'))])
  },
  minutes,
)

test(
  'limited calls outlast an outage of their store, and run once',
  async () => {
    const { redis, start, configure, send, open, waitFor, list } = await useUpsets('rabbitmq')
    const { proxy, url } = await proxyFor(redis.url)
    const worker = await start('one', ['-c', '2'], configure({ conf: { celeriac_limit_store: url } }))
    const results = [
      await send('limited_early', 'early', 'a', 'go'),
      await send('limited_late', 'late', 'b', 'go'),
    ]
    await waitFor('start', 'early', 'late')
    proxy.refuse()
    proxy.cut()
    await vi.waitFor(() => expect(worker.output).toContain('outlived its lease'), patiently)
    proxy.admit()
    open('go')
    expect(await Promise.all(results.map((each) => each.get({ timeout: 120 })))).toEqual(['early', 'late'])
    expect(list('start')).toHaveLength(2)
  },
  minutes,
)

test.each([
  ['their own keys', (at: number) => String(at)],
  ['a key with room', () => 'roomy'],
])(
  'limited calls with %s that lack only a child are backlog',
  async (_, keyOf) => {
    const { app, names, redis, queue, start, send, waitFor } = await useUpsets('redis')
    const list = `${new URL(names.broker).searchParams.get('global_keyprefix')}celery`
    const worker = await start('one')
    for (let at = 0; at < 40; at++) await send('roomy', `job ${at}`, keyOf(at), 'never')
    await waitFor('start', 'job 0')
    const [url = ''] = /http:\S+\/metrics/.exec(worker.output) ?? []
    await vi.waitFor(async () => {
      const [reserved] = (await app.control.inspect.reserved({ limit: 1, timeout: 120 })).values()
      expect([await redis.client.llen(list), reserved?.length]).toEqual([35, 4])
      expect(await (await fetch(url)).text()).toMatch(/task_queue_messages\{.*\} 35\n/)
    }, patiently)
    expect(await queue.counts()).toMatchObject({ limited: 0, waiting: 39, delayed: 0 })
  },
  minutes,
)

test(
  'with worker_disable_prefetch, no call waits behind a long one, and queues take turns',
  async () => {
    const { start, configure, send, open, waitFor, list } = await useUpsets('redis')
    const env = configure({ conf: { worker_disable_prefetch: true } })
    await start('one', [], env)
    await send('early', 'long', 'key', 'go')
    await waitFor('start', 'long')
    await start('two', [], env)
    await send('early', 'first', 'key', 'begin')
    await waitFor('start', 'first')
    const short = ['celery', 'urgent'].flatMap((queue) => [1, 2, 3].map((n) => `${queue} ${n}`))
    for (const name of short) await send('early', name, name, null, { queue: name.split(' ')[0] })
    open('begin')
    await waitFor('end', ...short)
    expect(list('start').slice(2, 6).toSorted()).toEqual(['celery 1', 'celery 2', 'urgent 1', 'urgent 2'])
    open('go')
  },
  minutes,
)

test.each(['rabbitmq', 'redis'] as const)(
  'a worker waits for %s as the application says',
  async (kind) => {
    const { names, redis, launch, configure } = await useUpsets(kind)
    const { proxy, url: broker } = await proxyFor(kind === 'redis' ? redis.url : names.broker)
    proxy.refuse()
    const patient = launch(
      'patient',
      [],
      configure({ broker, conf: { broker_connection_max_retries: null } }),
    )
    const stopped = launch('stopped', [], configure({ broker }))
    const hasty = launch(
      'hasty',
      [],
      configure({ broker, conf: { broker_connection_retry_on_startup: false } }),
    )
    const conf = { broker_connection_max_retries: 3, broker_connection_retry_on_startup: true }
    const limited = launch('limited', [], configure({ broker, conf }))
    expect([await hasty.closed, await limited.closed]).toEqual([69, 69])
    stopped.child.kill('SIGTERM')
    expect(await stopped.closed).toBe(0)
    const once = launch('once', [], configure({ broker, conf: { ...conf, broker_connection_retry: false } }))
    proxy.admit()
    for (const worker of [patient, once])
      await vi.waitFor(() => expect(worker.output).toContain('is ready'), patiently)
    proxy.refuse()
    proxy.cut()
    expect(await once.closed).not.toBe(0)
    expect(patient.child.exitCode).toBeNull()
    proxy.admit()
  },
  minutes,
)

test(
  'a late call is cancelled with its connection if the application asks for that',
  async () => {
    const { names, start, configure, send, open, waitFor, list } = await useUpsets('rabbitmq')
    const { proxy, url: broker } = await proxyFor(names.broker)
    const conf = { worker_cancel_long_running_tasks_on_connection_loss: true }
    await start('one', ['-c', '2'], configure({ broker, conf }))
    for (const mode of ['early', 'late']) await send(mode, mode, mode, 'go')
    await waitFor('start', 'early', 'late')
    proxy.cut()
    await vi.waitFor(() => expect(list('start').toSorted()).toEqual(['early', 'late', 'late']), patiently)
    open('go')
    await waitFor('end', 'early', 'late')
    await send('late', 'last')
    await waitFor('end', 'last')
    expect(list('end').toSorted()).toEqual(['early', 'last', 'late'])
  },
  minutes,
)

test(
  'a remapped SIGTERM lets short calls finish, and then hands a late one back',
  async () => {
    const { queue, start, configure, send, open, waitFor, list } = await useUpsets('redis')
    const env = configure({ conf: { worker_soft_shutdown_timeout: 8 } }, { REMAP_SIGTERM: 'SIGQUIT' })
    const worker = await start('one', ['-c', '2'], env)
    const short = await send('early', 'short', 'a', 'go')
    await send('late', 'long', 'b', 'never')
    await waitFor('start', 'short', 'long')
    worker.child.kill('SIGTERM')
    await vi.waitFor(() => expect(worker.output).toContain('worker is stopping'), patiently)
    open('go')
    await worker.closed
    expect([await short.get({ timeout: 120 }), list('end')]).toEqual(['short', ['short']])
    expect(await queue.counts()).toMatchObject({ waiting: 1 })
  },
  minutes,
)

test(
  'SIGHUP restarts a worker after its calls, and a second SIGTERM ends none',
  async () => {
    const { folder, start, send, open, waitFor } = await useUpsets('redis')
    const pidFile = join(folder, 'worker.pid')
    const worker = await start('one', ['--pidfile', pidFile])
    const before = await send('early', 'before', 'a', 'first')
    await waitFor('start', 'before')
    worker.child.kill('SIGHUP')
    await vi.waitFor(() => expect(worker.output).toContain('worker is stopping'), patiently)
    const after = await send('early', 'after', 'a', 'second')
    open('first')
    await waitFor('start', 'after')
    await vi.waitFor(() => expect(worker.output.split('"worker is ready"')).toHaveLength(3), patiently)
    expect(readFileSync(pidFile, 'utf8')).toBe(`${worker.child.pid}\n`)
    worker.child.kill('SIGTERM')
    await vi.waitFor(() => expect(worker.output.split('worker is stopping')).toHaveLength(3), patiently)
    worker.child.kill('SIGTERM')
    open('second')
    expect([await worker.closed, await before.get(), await after.get()]).toEqual([0, 'before', 'after'])
  },
  minutes,
)

test(
  "a killed worker's early call gets WorkerLostError and is listed, without a scheduler",
  async () => {
    const { app, redis, start, send, waitFor, list } = await useUpsets('rabbitmq')
    const worker = await start('one')
    const lost = await send('early', 'lost', 'a', 'never')
    await waitFor('start', 'lost')
    const findKept = () => redis.client.keys(`${redis.keyPrefix}*celeriac.running*`)
    await vi.waitFor(async () => expect(await findKept()).not.toEqual([]), patiently)
    worker.child.kill('SIGKILL')
    await worker.closed
    await start('one')
    await expect(lost.get({ timeout: 120 })).rejects.toMatchObject({ excType: 'WorkerLostError' })
    await vi.waitFor(async () => expect((await app.failures().next()).value?.id).toBe('lost'), patiently)
    expect(list('start')).toEqual(['lost'])
  },
  minutes,
)

test(
  'pool_restart replaces the children, and ends no call',
  async () => {
    const { app, start, configure, send, open, waitFor } = await useUpsets('redis')
    const flags = ['--without-mingle', '--without-heartbeat']
    const worker = await start('one', flags, configure({ conf: { worker_pool_restarts: true } }))
    const findPid = async () => (await app.sendTask('find_pid')).get({ timeout: 120 })
    const restart = () => app.control.request('pool_restart', {}, { limit: 1, timeout: 120 })
    const pids = [await findPid()]
    await restart()
    pids.push(await findPid())
    const running = await send('early', 'running', 'a', 'go')
    await waitFor('start', 'running')
    expect([...(await restart()).values()]).toEqual([{ ok: 'reload started' }])
    open('go')
    expect(await running.get({ timeout: 120 })).toBe('running')
    expect(new Set([...pids, await findPid()]).size).toBe(3)
    expect(worker.output).not.toContain('has no effect')
  },
  minutes,
)
