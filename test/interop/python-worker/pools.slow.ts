import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { usePools } from './pools-rig.ts'
import { isRunning, patiently, recordHistory } from './probe-rig.ts'

test('a task that is terminated with SIGUSR1 has as long as it needs for its checkpoint', async () => {
  const { app, start, send, waitForFile, readFile } = await usePools('redis')
  await start([])
  await send('train', 'train', [7])
  await waitForFile('training')
  await app.control.terminate('train', { signal: 'SIGUSR1' })
  expect(await readFile('state-train')).toBe('SUCCESS')
}, 300_000)

test('gevent from the settings runs thousands of calls at once, each with its own request', async () => {
  const { start, send, call } = await usePools('rabbitmq')
  await start(['-c', '20000'], 'gevent setting')
  const ids = Array.from({ length: 2_000 }, (_, index) => `call-${index}`)
  const results = await Promise.all(ids.map((id) => send(id, 'gather', [ids.length])))
  expect(await Promise.all(results.map((each) => each.get({ timeout: 240 })))).toEqual(ids)
  expect(await call('coroutine', 'plain_coroutine')).toContain('use another pool than gevent')
}, 300_000)

test.each(['threads', 'gevent', 'solo'])(
  'the pool %s has limits per key, delays and a history',
  async (pool) => {
    const { names, start, call } = await usePools('redis')
    const { records } = await recordHistory(names)
    await start(['-P', pool, '-c', '4'])
    const ids = ['a', 'b', 'c', 'd']
    expect(await Promise.all(ids.map((id) => call(id, 'limited', ['acme'])))).toEqual(ids.map(() => 'acme'))
    expect(await call('exit', 'leave')).toContain('WorkerLostError')
    expect(await call('delayed', 'limited', ['later'], { countdown: 1 })).toBe('later')
    const findEnd = (id: string) => records.findLast((each) => each.id === id)
    await vi.waitFor(() => expect(findEnd('delayed')).toMatchObject({ result: "'later'" }), patiently)
    expect(findEnd('exit')).toMatchObject({ state: 'failed', reason: 'worker_lost' })
  },
  300_000,
)

test.each(['threads', 'gevent', 'solo'])(
  'the pool %s stays alive during a call, returns it at a cold stop, and finishes it at a warm one',
  async (pool) => {
    const { folder, start, send, waitForFile } = await usePools('rabbitmq')
    const first = await start(['-P', pool])
    const result = await send('held', 'hold')
    await waitForFile('holding')
    for (const name of ['alive', 'holding']) rmSync(join(folder, name), { force: true })
    await waitForFile('alive')
    first.child.kill('SIGQUIT')
    await first.closed
    expect(existsSync(join(folder, 'farewell'))).toBe(true)

    const second = await start(['-P', pool])
    await waitForFile('holding')
    second.child.kill('SIGTERM')
    await vi.waitFor(() => expect(second.output).toContain('worker is stopping'), patiently)
    writeFileSync(join(folder, 'go'), '')
    expect(await result.get({ timeout: 120 })).toBe('done')
    expect(await second.closed).toBe(0)
  },
  300_000,
)

test('a cold stop of the pool threads ends the programs of its calls', async () => {
  const { start, send, readFile } = await usePools('redis')
  const worker = await start(['-P', 'threads'])
  await send('convert', 'convert', ['cold'])
  const program = await readFile('program-cold')
  worker.child.kill('SIGQUIT')
  await vi.waitFor(() => expect(isRunning(program)).toBe(false), patiently)
}, 300_000)

test('a dry run starts no bootstep, and --without-heartbeat sends no heartbeat_sent', async () => {
  const { folder, launch, start, waitForFile } = await usePools('redis')
  expect(await launch(['--dry-run']).closed).toBe(0)
  const journal = join(folder, 'journal')
  expect(existsSync(journal) ? readFileSync(journal, 'utf8') : '').not.toContain(' step')
  await start(['--without-heartbeat'])
  await waitForFile('alive')
  expect(existsSync(join(folder, 'heartbeats'))).toBe(false)
}, 300_000)

test("a bootstep that uses the consumer's connection is refused by name", async () => {
  const worker = (await usePools('redis')).launch(['-A', 'pools'], { POOLS_CASE: 'connection step' })
  expect(await worker.closed).toBe(78)
  expect(worker.output).toContain('the bootstep pools.Topology cannot start')
}, 300_000)

test('a call is confirmed even if the application has used its connections at import', async () => {
  const { start, call } = await usePools('rabbitmq')
  await start(['-P', 'threads'], 'early connection')
  expect(await call('refused', 'send_to_full_queue')).toContain('MessageNacked')
}, 300_000)

test('joblib uses other processes in a child of prefork', async () => {
  const { start, call } = await usePools('redis')
  await start([])
  expect(await call('joblib', 'use_joblib')).toBe(true)
}, 300_000)

test('the pool gevent grows on command, and a task can shut its worker down', async () => {
  const { app, start, call } = await usePools('redis')
  const worker = await start(['-P', 'gevent'])
  await app.control.request('pool_grow', { n: 2 }, { limit: 1, timeout: 120 })
  const ids = ['a', 'b', 'c']
  expect(await Promise.all(ids.map((id) => call(id, 'gather', [3])))).toEqual(ids)
  expect(await call('last', 'shut_down')).toContain('WorkerLostError')
  expect(await worker.closed).toBe(0)
}, 300_000)
