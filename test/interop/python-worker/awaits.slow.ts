import { expect, test, vi } from 'vitest'
import { compareWithDef, getAll, useAwaits } from './awaits-rig.ts'
import { findPython } from './comparison.ts'
import { isRunning, patiently, recordHistory } from './probe-rig.ts'

const pids = (calls: readonly unknown[]) => calls.map(() => expect.any(Number))

test.each([
  ['rabbitmq', 'all'],
  ['redis', 'after'],
] as const)(
  '500 coroutines on %s with %s hooks run at once, and end as they do with def',
  (broker, hooks) => compareWithDef(broker, 500, { hooks }),
  300_000,
)

test.each([
  ['5.4', 'without hooks before them', { hooks: 'after' }],
  ['5.6', 'with Sentry', {}],
] as const)(
  'coroutines on Celery %s %s end as they do with def',
  (version, _, play) => compareWithDef('rabbitmq', 50, { ...findPython(version), ...play }),
  600_000,
)

test('coroutines without hooks or results need no thread, and report their whole runtime', async () => {
  const { start, call, sendMany, waitAt, open } = await useAwaits('rabbitmq', { hooks: 'none' })
  const worker = await start(['-l', 'info'])
  await sendMany('silent', 'end', 50, { ignoreResult: true })
  await waitAt('end', 50)
  open('end')
  const listRuntimes = () =>
    [...worker.output.matchAll(/silent\[.*] succeeded in ([\d.e-]+)s/g)].map(([, s]) => Number(s))
  await vi.waitFor(() => expect(listRuntimes()).toHaveLength(50), patiently)
  // Each has slept for this long.
  expect(Math.min(...listRuntimes())).toBeGreaterThan(0.19)
  expect(worker.output.match(/silent\[.*] received/g)).toHaveLength(50)
  expect(await call('threads', 'count_threads')).toBe(0)
  expect(await call('unfit', 'wait_late')).toContain('TypeError')
}, 300_000)

test("coroutines store their states with django-db, and use Django's async queries", async () => {
  const { rig, worker } = await compareWithDef('rabbitmq', 50, { withDjango: true })
  await rig.send('query', 'query')
  const read = () => rig.readFile('journal')
  await vi.waitFor(
    async () => expect(await read()).toContain('["query", 0, "task_postrun SUCCESS"]'),
    patiently,
  )
  expect(worker.output).not.toContain('SynchronousOnlyOperation')
}, 300_000)

test.each(['all', 'none'] as const)(
  'with %s hooks, a time limit or a termination cancels its call alone, even one that resists',
  async (hooks) => {
    const { app, start, send, call, sendMany, waitAt, open, waitForFile, readFile } = await useAwaits(
      'rabbitmq',
      { hooks },
    )
    const worker = await start()
    const bystanders = await sendMany('wait_early', 'end', 5)
    const { pid } = (await waitAt('end', 5))[0]!

    const soft = { softTimeLimit: 0.2 }
    expect(await call('saving', 'save_at_limit', [], soft)).toBe('saved')
    expect(await call('soft', 'wait_early', ['never'], soft)).toContain('SoftTimeLimitExceeded')
    expect(await call('hard', 'wait_early', ['never'], { timeLimit: 0.2 })).toMatch(/\bTimeLimitExceeded/)
    await waitForFile('cancelled-hard')

    const revoked = await send('revoked', 'wait_late', ['revocation'])
    await waitAt('revocation', 1)
    await app.control.terminate('revoked')
    await waitForFile('cancelled-revoked')
    expect(await getAll([revoked])).toEqual([expect.stringContaining('Revoked')])

    expect(await call('exit', 'raise_base', ['exit'])).toContain('WorkerLostError')
    expect(await call('cancel', 'raise_base', ['cancel'])).toContain('CancelledError')

    expect(await call('blocker', 'block_loop', [], { timeLimit: 0.2 })).toMatch(/\bTimeLimitExceeded/)
    expect(worker.output).toMatch(
      /blocked by task block_loop\[blocker].*\n.*awaits\.py", line \d+.*\n +time\.sleep/,
    )
    expect(await call('soft-blocker', 'block_loop', [], soft)).toContain('SoftTimeLimitExceeded')

    expect(await call('deaf', 'ignore_cancellation', [], { timeLimit: 0.2 })).toMatch(/\bTimeLimitExceeded/)
    await waitForFile('closed')

    // An ordinary child is killed, too.
    expect(await call('ordinary', 'block', ['never'], { timeLimit: 0.2 })).toMatch(/\bTimeLimitExceeded/)
    expect(Number(await readFile('blocking-never'))).not.toBe(pid)

    open('end')
    expect(await getAll(bystanders)).toEqual(bystanders.map(() => pid))
    // Code of the deaf call may still be running there.
    await vi.waitFor(() => expect(isRunning(String(pid))).toBe(false), patiently)
  },
  300_000,
)

test('a call that crashes or freezes its child fails alone, and the late-acknowledged calls beside it finish', async () => {
  const { start, call, sendMany, waitAt, open } = await useAwaits('rabbitmq')
  await start()
  const bystanders = await sendMany('wait_late', 'end', 3)
  await waitAt('end', 3)
  expect(await call('frozen', 'hold_interpreter', [], { timeLimit: 0.2 })).toMatch(/\bTimeLimitExceeded/)
  await waitAt('end', 6)
  const crashed = call('crash', 'crash')
  // After their second crash, they run one by one.
  await waitAt('end', 7)
  open('end')
  expect(await crashed).toContain('WorkerLostError')
  expect(await getAll(bystanders)).toEqual(pids(bystanders))
}, 300_000)

test.each(['rabbitmq', 'redis'] as const)(
  'coroutines and ordinary calls on %s have their own slots, also with limits per key',
  async (broker) => {
    const rig = await useAwaits(broker, { conf: { celeriac_async_concurrency: 30 } })
    const { app, start, send, call, sendMany, waitAt, listAt, open, waitForFile } = rig
    await start()
    const ordinary = [await send('one', 'block', ['one']), await send('two', 'block', ['two'])]
    await Promise.all(['blocking-one', 'blocking-two'].map(waitForFile))

    const tenants = Array.from({ length: 30 }, (_, index) => `tenant-${index % 10}`)
    const limited = await Promise.all(
      tenants.map((each, at) => send(`limited-${at}`, 'wait_limited', ['limited', each])),
    )
    await waitAt('limited', 20)
    const queue = app.queue(`${rig.names.prefix}celery`)
    await vi.waitFor(async () => expect((await queue.counts()).limited).toBe(10), patiently)
    const others = await sendMany('wait_late', 'other', 15)
    await waitAt('other', 10)
    const [active] = (await app.control.inspect.active({ limit: 1, timeout: 120 })).values()
    expect(active).toHaveLength(32)

    for (const gate of ['one', 'two']) open(gate)
    expect(await getAll(ordinary)).toEqual(['one', 'two'])
    expect(await call('further', 'block', ['one'])).toBe('one')
    expect(await call('mixed', 'block_limited', ['one', 'tenant'])).toBe('one')
    expect([listAt('limited').length, listAt('other').length]).toEqual([20, 10])

    for (const gate of ['limited', 'other']) open(gate)
    expect(await getAll([...limited, ...others])).toEqual(pids([...limited, ...others]))
  },
  300_000,
)

test('a worker with async tasks leaves a backlog of ordinary calls to other workers', async () => {
  const { names, start, send, sendMany, waitAt, open } = await useAwaits('rabbitmq')
  await start()
  const coroutines = await sendMany('wait_late', 'end', 300)
  await waitAt('end', 300)
  const ordinary = await Promise.all(
    Array.from({ length: 200 }, (_, at) => send(`o-${at}`, 'block', ['end'])),
  )
  const { broker } = await recordHistory(names)
  const countReady = async () => (await broker.depths([`${names.prefix}celery`]))[0]?.messages
  await vi.waitFor(async () => expect(await countReady()).toBeGreaterThan(150), patiently)
  open('end')
  expect(await getAll(ordinary)).toEqual(ordinary.map(() => 'end'))
  expect(await getAll(coroutines)).toEqual(pids(coroutines))
}, 300_000)

test('coroutines finish at a restart and a warm shutdown, and return after a cold one or a kill', async () => {
  const { start, send, sendMany, waitAt, listAt, open, waitForFile } = await useAwaits('rabbitmq')
  let worker = await start()
  for (const signal of ['SIGHUP', 'SIGTERM'] as const) {
    const calls = await sendMany('wait_early', signal, 20)
    const { pid } = (await waitAt(signal, 20))[0]!
    worker.child.kill(signal)
    // A service manager signals every process.
    process.kill(pid, signal)
    open(signal)
    expect(await getAll(calls)).toEqual(calls.map(() => pid))
    await vi.waitFor(() => expect(isRunning(String(pid))).toBe(false), patiently)
  }
  expect(await worker.closed).toBe(0)

  worker = await start()
  const [late, early] = [
    await sendMany('wait_late', 'late', 20),
    await send('early', 'wait_early', ['early']),
  ]
  await Promise.all([waitAt('late', 20), waitAt('early', 1)])
  worker.child.kill('SIGQUIT')
  expect(await worker.closed).toBe(130)
  await waitForFile('cancelled-late-0')
  expect(await getAll([early])).toEqual([expect.stringContaining('WorkerLostError')])

  worker = await start()
  await waitAt('late', 40)
  worker.child.kill('SIGKILL')
  await vi.waitFor(() => expect(isRunning(String(listAt('late')[39]?.pid))).toBe(false), patiently)
  await start()
  open('late')
  expect(await getAll(late)).toEqual(pids(late))
}, 300_000)

test('a child is forked for the first coroutine, and a worn one finishes its calls', async () => {
  const { app, names, start, send, call, waitAt, open } = await useAwaits('redis')
  const { records } = await recordHistory(names)
  await start(['--max-tasks-per-child', '2'])
  const [stats] = (await app.control.inspect.stats({ limit: 1, timeout: 120 })).values()
  expect(stats).toMatchObject({ pool: { processes: [expect.any(Number), expect.any(Number)] } })
  open('free')
  const long = await send('long', 'wait_early', ['end'])
  const { pid } = (await waitAt('end', 1))[0]!
  expect(await call('first', 'wait_early', ['free'])).toBe(pid)
  expect(await call('delayed', 'wait_early', ['free'], { countdown: 1 })).toBe(pid)
  expect(await call('third', 'wait_early', ['free'])).not.toBe(pid)
  open('end')
  expect(await getAll([long])).toEqual([pid])
  const recorded = expect.objectContaining({ id: 'long', state: 'succeeded' })
  await vi.waitFor(() => expect(records).toContainEqual(recorded), patiently)
  await vi.waitFor(() => expect(isRunning(String(pid))).toBe(false), patiently)
}, 300_000)

test('the pool threads runs its coroutines on one loop', async () => {
  const { start, sendMany, waitAt, open } = await useAwaits('redis', { pool: 'threads' })
  await start(['-P', 'threads', '-c', '5'])
  const calls = await sendMany('visit', 'open', 5)
  await waitAt('open', 5)
  open('open')
  const seen = (id: string) => Array.from({ length: 3 }, () => [id, id, 'visit', id])
  expect(await getAll(calls)).toEqual(calls.map(({ id }) => seen(id)))
}, 300_000)

test('a coroutine can use other tasks and the loop of worker_process_init, also where its def hides it', async () => {
  const { start, send, call, readFile } = await useAwaits('rabbitmq')
  await start()
  expect(await call('user', 'use_others')).toEqual([3, 'user', 'from-thread', true])
  expect(await readFile('journal')).toContain('["user", 0, "after_task_publish report"]')
  expect(await call('hidden', 'hidden', [], { softTimeLimit: 0.5 })).toBe('saved')
  await send('vain', 'retry_in_vain')
  const rejected = '["vain", 0, "task_postrun REJECTED"]'
  await vi.waitFor(async () => expect(await readFile('journal')).toContain(rejected), patiently)
}, 300_000)

test('an invalid number of coroutines stops the start', async () => {
  const { launch } = await useAwaits('redis', { conf: { celeriac_async_concurrency: 0 } })
  const worker = launch(['-A', 'awaits', '--dry-run'])
  expect(await worker.closed).not.toBe(0)
  expect(worker.output).toContain('celeriac_async_concurrency must be a whole number above zero')
}, 300_000)

test('a secret that a coroutine removes from its arguments stays masked in the history', async () => {
  const { app, names, start } = await useAwaits('redis', { hooks: 'none' })
  const { records } = await recordHistory(names)
  await start()
  await app.sendTask('log_in', [{ pin: 'hunter22' }])
  const failed = await vi.waitUntil(() => records.find(({ state }) => state === 'failed'), patiently)
  expect(failed).toMatchObject({ exception_message: '*** is wrong' })
}, 300_000)
