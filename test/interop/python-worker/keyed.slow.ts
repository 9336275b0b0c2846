import { expect, test, vi } from 'vitest'
import { cliPath } from '../../support/processes.ts'
import { python } from '../stock-celery.ts'
import { checkCallLogs } from './call-logs.ts'
import { findPython } from './comparison.ts'
import { answeredBy, failedWith, useKeyed } from './keyed-rig.ts'
import { patiently } from './probe-rig.ts'

test.each(['prefork', 'threads', 'gevent', 'solo'])(
  'the pool %s merges calls, and a slow key holds up no other task',
  async (pool) => {
    const { start, play, playDuplicates, open } = await useKeyed('redis')
    await start('one', '-P', pool)
    open('other name')
    expect(await playDuplicates(['pickle', 'retry', 'replace'])).toEqual({
      pickle: [answeredBy('pickle'), 1],
      retry: [answeredBy('retry'), 1],
      // The replacement has the same key, and must not wait for it.
      replace: [answeredBy('replace'), 2],
    })
    expect(await play('one_by_one')).toEqual([20, [1, 1, 3, 4], 3])
    if (pool !== 'gevent') expect(await play('awaited')).toEqual([true])
    expect(await play('bursts')).toEqual([Array(6).fill(2), ['a', 'b'].map((product) => [product, 2])])
    expect(await play('slow_keys')).toEqual(['passed', ['slow0'], expect.stringContaining('TypeError')])
  },
  300_000,
)

test('duplicates get a large result, a crash and a time limit, and one runs in place of a revoked call', async () => {
  const { app, start, playDuplicates, open, read, waitForLines } = await useKeyed('redis')
  await start('one')
  const large = expect.stringContaining('xxxxx')
  expect(await playDuplicates(['large', 'exit'])).toEqual({
    large: [[large, large, large, large], 1],
    exit: [failedWith(expect.stringContaining('WorkerLostError')), 1],
  })
  expect(await playDuplicates(['hang'], () => {})).toEqual({
    hang: [failedWith(expect.stringContaining('TimeLimitExceeded')), 1],
  })
  const revoke = async (id: string): Promise<void> => {
    await app.control.revoke(id, { terminate: true })
    await waitForLines(id, 2)
    open(id)
  }
  expect(await playDuplicates(['revoked'], revoke)).toEqual({
    revoked: [[expect.stringContaining('TaskRevokedError'), ...answeredBy('revoked2').slice(1)], 2],
  })
  expect(read('errbacks').map(([id]) => id)).toEqual(['exit2', 'hang2'])
}, 300_000)

test("a killed worker's unique key is freed, and a call fails if its key keeps raising", async () => {
  const { start, play, playDuplicates, open, read } = await useKeyed('redis')
  const first = await start('first')
  let missing: Promise<unknown> | undefined
  const kill = async (id: string): Promise<void> => {
    first.child.kill('SIGKILL')
    await first.closed
    open(id)
    await start('second')
    missing = play('missing_row')
  }
  expect(await playDuplicates(['killed'], kill)).toEqual({
    killed: [[expect.stringContaining('WorkerLostError'), ...answeredBy('killed2').slice(1)], 2],
  })
  expect(await missing).toEqual(['FileNotFoundError', 'FAILURE'])
  await vi.waitFor(() => expect(read('errbacks').map(([id]) => id)).toEqual(['gone']), patiently)
}, 400_000)

test('going back to Celery releases a debounced call, and repeats no attempt that has asked for a retry', async () => {
  const { app, names, start, run, read, waitForLimited } = await useKeyed('redis')
  const worker = await start('one')
  await app.sendTask('postpone')
  await vi.waitFor(() => expect(read('postponed')).toHaveLength(1), patiently)
  const call = await app.sendTask('later')
  await waitForLimited(2)
  worker.child.kill('SIGTERM')
  await worker.closed
  const flags = ['--broker-url', names.broker, '--queue-prefix', names.prefix]
  const release = run(process.execPath, [cliPath, 'queue', 'release', `${names.prefix}celery`, ...flags])
  expect(await release.closed, release.output).toBe(0)
  run(python, ['-m', 'celery', '-A', 'keyed', 'worker', '-c', '1', '--without-mingle', '--without-gossip'])
  expect(await call.get({ timeout: 120 })).toBe('later')
  expect(await (await app.sendTask('echo', [1])).get({ timeout: 120 })).toBe(1)
  expect(read('postponed')).toHaveLength(1)
}, 300_000)

test.each(['threads', 'gevent', 'solo'])(
  'a call shows its progress and its log in %s',
  checkCallLogs,
  300_000,
)

test("a key reads Django's database, and waits for a row that is not committed yet", async () => {
  const { start, play, playDuplicates } = await useKeyed('redis', { withDjango: true })
  await play('migrate')
  await start('one')
  expect(await play('uncommitted_row')).toEqual(['first', 'first'])
  expect(await playDuplicates(['replace'])).toEqual({ replace: [answeredBy('replace'), 2] })
}, 300_000)

test('merged calls get their results from the rpc backend', async () => {
  const { start, play } = await useKeyed('redis', { conf: { result_backend: 'rpc://' } })
  await start('one')
  expect(await play('one_by_one')).toEqual([20, [1, 1, 3, 4], 3])
}, 300_000)

test('Celery 5.4 merges calls on RabbitMQ, across two workers', async () => {
  const { start, play, playDuplicates, open } = await useKeyed('rabbitmq', findPython('5.4'))
  await Promise.all([start('one'), start('two')])
  open('other name')
  expect(await playDuplicates(['retry', 'fail', 'replace'])).toEqual({
    retry: [answeredBy('retry'), 1],
    fail: [failedWith("Refused('fail', 7)"), 1],
    replace: [answeredBy('replace'), 2],
  })
  expect(await play('slow_keys')).toEqual([
    'passed',
    [expect.any(String)],
    expect.stringContaining('TypeError'),
  ])
}, 600_000)
