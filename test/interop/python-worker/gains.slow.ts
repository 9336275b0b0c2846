import { expect, test, vi } from 'vitest'
import { cliPath, freePort } from '../../support/processes.ts'
import { python } from '../stock-celery.ts'
import { useGains } from './gains-rig.ts'
import { patiently } from './probe-rig.ts'

test.each([
  ['options', [], ['echo.celeriac.unique.for', 'keep.celeriac.concurrency.0.max', 'rate.0.limit']],
  [
    'keys',
    [],
    [
      'the key tenant is not a parameter of the task echo',
      'the key pk is not a parameter of the task keep',
      'shares this limit and declares',
      'rare.celeriac.debounce.max_wait: it must be at least',
      'only Redis as the broker keeps the order',
    ],
  ],
  ['store', ['-B'], ['the limits of hold, rare need', 'celeriac_limit_store']],
  ['beat', ['-B', '--scheduler', 'shop:Missing'], ['the beat scheduler shop:Missing cannot be imported']],
])('the start is refused for the fault %s', async (fault, args, messages) => {
  const worker = (await useGains('rabbitmq')).launch(['-A', 'gains', ...args], { GAINS_FAULT: fault })
  expect(await worker.closed).toBe(78)
  for (const message of messages) expect(worker.output).toContain(message)
})

test("a killed worker's key is freed, a stock worker is warned of, and gets the released calls", async () => {
  const { app, names, redis, start, run, read, go, waitForLines, waitForLimited } = await useGains('rabbitmq')
  const first = await start('first')
  const held = await app.sendTask('hold', ['a'])
  await waitForLines('holds', 1)
  const second = await start('second')
  const waiting = await app.sendTask('hold', ['b'])
  await waitForLimited(1)
  first.child.kill('SIGKILL')
  await first.closed
  go()
  expect([await held.get({ timeout: 120 }), await waiting.get({ timeout: 120 })]).toEqual(['a', 'b'])
  expect(read('holds').map(([step]) => step)).toEqual(['start', 'start', 'end', 'start', 'end'])

  const calls = await Promise.all([1, 2, 3].map(() => app.sendTask('rare', ['acme'])))
  await waitForLimited(2)
  second.child.kill('SIGTERM')
  await second.closed
  const queue = `${names.prefix}celery`
  const store = [
    '--broker-url',
    names.broker,
    '--result-backend',
    `${redis.url}?global_keyprefix=${redis.keyPrefix}`,
  ]
  const release = run(process.execPath, [cliPath, 'queue', 'release', queue, ...store])
  await release.closed
  expect(release.output).toContain('2 limited calls are back')
  const flags = ['-c', '1', '-n', 'stock@test', '--without-mingle', '--without-gossip']
  run(python, ['-m', 'celery', '-A', 'gains', 'worker', ...flags])
  for (const call of calls) expect(await call.get({ timeout: 120 })).toBe('acme')

  const third = await start('third')
  await vi.waitFor(
    () => expect(third.output).toContain(`stock@test consumes ${queue} and ignores`),
    patiently,
  )
  expect(second.output).not.toContain('and ignores')
}, 400_000)

test("going back to Celery keeps a killed worker's calls, and its revocations", async () => {
  const { app, names, start, run, read, go, waitForLines, waitForLimited } = await useGains('redis')
  const worker = await start('killed')
  const first = await app.sendTask('hold', ['first'])
  await waitForLines('holds', 1)
  const stored = await app.sendTask('hold', ['stored'])
  await waitForLimited(1)
  await app.control.revoke(first.id, { terminate: true })
  await waitForLines('holds', 2)
  const prefetched = await app.sendTask('echo', ['prefetched'])
  const revoked = await app.sendTask('keep', [1, 'revoked'], {}, { countdown: 3_600 })
  await app.control.revoke(revoked.id)
  const stock = run(python, ['-m', 'celery', '-A', 'gains', 'worker', '-c', '1', '-l', 'info'])
  await vi.waitFor(() => expect(stock.output).toContain(' ready.'), patiently)
  worker.child.kill('SIGKILL')
  await worker.closed
  go()

  const flags = ['--broker-url', names.broker, '--queue-prefix', names.prefix]
  const release = run(process.execPath, [cliPath, 'queue', 'release', `${names.prefix}celery`, ...flags])
  await release.closed
  expect(release.output).toContain('1 delayed and 1 limited calls are back')
  expect(release.output).toContain('a worker still holds calls')
  expect(await stored.get({ timeout: 120 })).toBe('stored')
  expect(await prefetched.get({ timeout: 120 })).toBe('prefetched')
  await vi.waitFor(() => expect(stock.output).toContain(`revoked task: keep[${revoked.id}]`), patiently)
  expect(read('kept')).toEqual([])
}, 400_000)

test('a scheduler lists the beat entries and a lost call, which task retry sends again whole', async () => {
  const { app, names, start, run, read, waitForLines } = await useGains('redis')
  const port = String(await freePort())
  const env = { CELERIAC_TASK_BROKER_URL: names.broker, CELERIAC_SERVER: `http://127.0.0.1:${port}` }
  const platform = run(process.execPath, [cliPath, 'standalone', '--http-port', port], env)
  await vi.waitFor(() => expect(platform.output).toContain(' is ready'), patiently)
  const celeriac = async (...args: string[]): Promise<string> => {
    const command = run(process.execPath, [cliPath, ...args], env)
    await command.closed
    return command.output
  }
  const expectOutput = (args: string[], text: string) =>
    vi.waitFor(async () => expect(await celeriac(...args)).toContain(text), { ...patiently, interval: 3_000 })
  const first = await start('only', '-B')
  await expectOutput(['schedules', 'list'], '0 9 1-7 * +1 Europe/Berlin (echo)')
  await app.sendTask('send_doomed')
  await expectOutput(['task', 'list', '--state', 'running'], 'doomed')
  first.child.kill('SIGKILL')
  await first.closed
  await start('only')
  await expectOutput(['task', 'list', '--state', 'failed'], 'doomed')
  expect(await celeriac('task', 'retry', 'doomed')).not.toContain('left out')
  await waitForLines('kept', 2)
  const seen = ['x', [900, null]]
  expect(Object.fromEntries(read('kept'))).toEqual({ callback: seen, chain: seen })
}, 400_000)
