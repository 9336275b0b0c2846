import { buildTopology, historyQueue } from '@celeriac/broker'
import { Celeriac, createTaskWorker, Ignore, Reject } from '@celeriac/tasks'
import { createMetrics, silentLogger } from '@celeriac/runtime'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { servedApp } from '../app/served-app.ts'
import { gate, plainSetup } from '../worker/plain/plain-setup.ts'
import { listenToHistory, recordedApp } from './recorded-app.ts'

const none = z.tuple([])
const fail = () => {
  throw new RangeError('no stock')
}

test('a call is recorded when it is sent and when it succeeds', async () => {
  const { app, clock, startWorker, until } = await recordedApp()
  const add = app.task('add', z.tuple([z.number(), z.number()]), ([x, y]) => x + y)
  const call = await add.applyAsync({ args: [2, 3], expires: 60 })
  const at = clock.now()
  const shown = { name: 'add', queue: 'celery', retries: 0, root_id: call.id, args: '[2, 3]', kwargs: '{}' }
  expect(await until(call, 'waiting')).toMatchObject({ ...shown, sent_at: at, expires: at + 60_000 })
  const worker = await startWorker()
  const record = await until(call, 'succeeded')
  expect(record).toMatchObject({
    ...shown,
    worker: worker.nodeName,
    started_at: at,
    runtime_ms: 0,
    result: '5',
  })
  expect(record.message).toBeUndefined()
})

test('a failure has its error and its message, and a retry announces the next attempt', async () => {
  const { app, clock, startWorker, until, heard } = await recordedApp()
  const order = app.task('order', z.tuple([z.string()]), fail, {
    retryFor: [RangeError],
    maxRetries: 1,
    defaultRetryDelay: 4,
  })
  await startWorker()
  const call = await order.delay('tea')
  expect(await until(call, 'retried')).toMatchObject({ retries: 0, exception_message: 'no stock' })
  expect(heard.records).toContainEqual(
    expect.objectContaining({ state: 'waiting', retries: 1, eta: clock.now() + 4_000 }),
  )
  clock.advance(5_000)
  const record = await until(call, 'failed')
  expect(record).toMatchObject({
    retries: 1,
    exception_type: 'RangeError',
    message: { headers: { id: call.id, retries: 1 } },
  })
  expect(record.traceback).toContain('history-outcomes.test.ts')
  expect(JSON.parse(Buffer.from(record.message.body, 'base64').toString())[0]).toEqual(['tea'])
})

test('every other end is recorded, even when no success is', async () => {
  const { app, broker, startWorker, until, total } = await recordedApp({ history: { sample: 0 } })
  const thrown = (name, error) => app.task(name, none, () => Promise.reject(error))
  const plain = app.task('plain', none, () => 1)
  const replace = app.task('replace', none, (_, context) => context.replace(plain.s()))
  const worker = await startWorker()
  await app.control.revoke(['revoked'])
  const bare = (headers, body = '[[], {}, {}]') => ({
    exchange: '',
    routingKey: 'celery',
    contentType: 'application/json',
    headers,
    body: Buffer.from(body),
  })
  await broker.publish([
    bare({ id: 'expired', task: 'plain', expires: '2001-01-01T00:00:00+00:00' }),
    bare({ id: 'revoked', task: 'plain' }),
    bare({ id: 'malformed', task: 'plain' }, '{"password'),
    bare({ id: 'by-user', task: 'plain', celeriac_retry_of: 'old' }),
    bare({}, 'no id'),
  ])
  const [replaced, ignored, rejected, unknown] = [
    await replace.delay(),
    await thrown('ignore', new Ignore()).delay(),
    await thrown('reject', new Reject('no', false)).delay(),
    await app.sendTask('nobody', [1]),
  ]
  await (await plain.delay()).get()
  await Promise.all([replaced.get(), until({ id: 'revoked' }, 'revoked')])
  await worker.stop()
  expect(await until({ id: 'expired' }, 'revoked')).toMatchObject({ reason: 'expired', message: {} })
  expect(await until({ id: 'malformed' }, 'failed')).toMatchObject({
    reason: 'malformed',
    message_omitted: 'malformed',
  })
  expect(await until(unknown, 'failed')).toMatchObject({
    name: 'nobody',
    reason: 'unknown_task',
    args: '(1,)',
    message: {},
  })
  expect(await until(replaced, 'replaced')).toMatchObject({ name: 'replace', nesting: 0 })
  expect(await until(replaced, 'succeeded')).toMatchObject({ name: 'plain', nesting: 1 })
  await Promise.all([
    until(ignored, 'ignored'),
    until(rejected, 'rejected'),
    until({ id: 'by-user' }, 'succeeded'),
  ])
  await expect.poll(() => total('plain', 'succeeded')).toBe(3)
  expect([total('plain', 'succeeded', 'unrecorded'), total('(unknown)', 'failed')]).toEqual([1, 1])
})

test('sends and successes are sampled per second and task name, and counted exactly', async () => {
  const { app, clock, startWorker, heard, total } = await recordedApp()
  const tasks = [['usual'], ['few', { sample: 3 }], ['all', { sample: 'all' }], ['off', false]].map(
    ([name, history]) => app.task(name, none, () => null, { ignoreResult: true, history }),
  )
  const worker = await startWorker()
  for (const second of [1, 2]) {
    await app.applyMany(tasks.flatMap((task) => Array.from({ length: 150 }, () => task.s())))
    await expect.poll(() => worker.counts().processed).toBe(second * 600)
    clock.advance(1_000)
  }
  await Promise.all([worker.stop(), app.stop()])
  await expect.poll(() => tasks.map(({ name }) => total(name, 'succeeded'))).toEqual([300, 300, 300, 300])
  expect(tasks.map(({ name }) => total(name, 'succeeded', 'unrecorded'))).toEqual([100, 294, 0, 300])
  for (const state of ['waiting', 'succeeded']) {
    const recorded = ({ name }) =>
      heard.records.filter((each) => each.name === name && each.state === state).length
    await expect.poll(() => tasks.map(recorded)).toEqual([200, 6, 300, 0])
  }
})

test.each([[{ sample: 0 }], [false]])(
  'the end that a schedule waits for is reported with history: %j',
  async (history) => {
    const { app, startWorker, until } = await recordedApp({ history })
    const task = app.task('nightly', z.tuple([z.string()]), ([text]) => text)
    const worker = await startWorker()
    const call = await task.applyAsync({ args: ['hunter2'], headers: { celeriac_awaited: true } })
    await call.get()
    await worker.stop()
    expect(JSON.stringify(await until(call, 'succeeded')).includes('hunter2')).toBe(history !== false)
  },
)

test('a long task is shown as running, and its success is then never sampled out', async () => {
  const { app, clock, startWorker, until } = await recordedApp({ history: { sample: 1 } })
  const [started, done] = [gate(), gate()]
  const work = app.task('work', z.tuple([z.boolean()]), ([isLong]) => isLong && (started.open(), done.opened))
  const worker = await startWorker()
  const long = await work.delay(true)
  await started.opened
  clock.advance(1_500)
  expect(await until(long, 'running')).toMatchObject({
    started_at: clock.now() - 1_500,
    worker: worker.nodeName,
  })
  await (await work.delay(false)).get()
  done.open()
  await worker.stop()
  expect(await until(long, 'succeeded')).toMatchObject({ runtime_ms: 1_500 })
})

test('a task that a worker sends back until its ETA, or hands back at its end, is waiting', async () => {
  const { client, task, call, bareMessage, startWorker } = await plainSetup()
  const { until } = await listenToHistory(client)
  const started = gate()
  task('stuck', () => (started.open(), new Promise(() => {})))
  const worker = await startWorker()
  const message = bareMessage('stuck', { eta: '2999-01-01T00:00:00Z' })
  await client.publish([message])
  expect(await until({ id: message.correlationId }, 'waiting')).toMatchObject({ eta: Date.UTC(2999, 0) })
  const id = await call('stuck')
  await started.opened
  await worker.abort()
  expect(await until({ id }, 'waiting')).toMatchObject({ worker: worker.nodeName })
})

test('a worker that dies before a failure is confirmed has not acknowledged it, and the next one records it', async () => {
  const { client, connect, task, call, startWorker } = await plainSetup()
  const { until } = await listenToHistory(client)
  let runs = 0
  task('order', () => (runs++, fail()))
  const broker = await connect()
  const publish = broker.publish.bind(broker)
  const [lost, closed] = [gate(), gate()]
  broker.publish = (messages) =>
    messages[0].routingKey === 'celeriac.history' ? (lost.open(), closed.opened) : publish(messages)
  await startWorker({ broker })
  const id = await call('order')
  await lost.opened
  await broker.stop()
  closed.open(['unknown'])
  await startWorker()
  expect(await until({ id }, 'failed')).toMatchObject({ exception_message: 'no stock', message: {} })
  expect(runs).toBe(1)
})

test.each([
  ['worker_lost', 'failed', { kind: 'lost', detail: 'signal SIGKILL' }],
  ['time_limit', 'failed', { kind: 'killed', reason: 'time_limit' }],
  ['terminated', 'revoked', { kind: 'killed', reason: 'terminated' }],
])('a call whose process ends is recorded with the reason %s', async (reason, state, end) => {
  const { client, task, call, startWorker } = await plainSetup()
  const { until } = await listenToHistory(client)
  task('work', () => null, { isolation: 'process' })
  const pool = {
    isolation: 'process',
    children: [],
    resize: async () => {},
    stop: async () => {},
    run: () => ({ end }),
  }
  await startWorker({ pools: [pool] })
  expect(await until({ id: await call('work') }, state)).toMatchObject({ reason })
})

test('a task that kills the process that it is quarantined in is recorded as poison, and parked', async () => {
  const { client, task, bareMessage, startWorker, depth, topology } = await plainSetup()
  const { until } = await listenToHistory(client)
  task('crash', () => null)
  // A message that was rescued from its delivery limit is a suspect.
  const message = bareMessage('crash', { headers: { celeriac_returns: 5, 'x-celeriac-rescues': 1 } })
  const id = message.correlationId
  await client.publish([message])
  const dying = {
    resize: async () => {},
    stop: async () => {},
    run: () => ({ end: { kind: 'lost', detail: 'signal SIGKILL' } }),
  }
  await startWorker({ quarantine: { directory: null, createPool: () => dying } })
  expect(await until({ id }, 'failed')).toMatchObject({
    reason: 'poison',
    exception_type: 'WorkerLostError',
    message: {},
  })
  await expect.poll(() => depth(topology.deadLetter)).toMatchObject({ messages: 1 })
})

test.each(['confirmed', 'rejected', 'unknown'])(
  'a task at its delivery limit waits for a child process if its rescue is %s',
  async (outcome) => {
    const { client, connect, task, bareMessage, startWorker, stateOf } = await plainSetup()
    const { until } = await listenToHistory(client)
    const place = gate<string>()
    task('crash', () => place.open('worker'))
    const declaration = { queues: [{ name: 'bounded', type: 'quorum', deliveryLimit: 1 }] }
    await client.declare(declaration)
    const message = { ...bareMessage('crash', {}), routingKey: 'bounded' }
    const id = message.correlationId
    await client.publish([message])
    const killed = await connect()
    await new Promise((onDelivery) => void killed.consume({ queue: 'bounded', prefetch: 1, onDelivery }))
    await killed.stop()

    const broker = await connect()
    const publish = broker.publish.bind(broker)
    broker.publish = (messages) =>
      Promise.all(
        messages.map(async (each) =>
          each.routingKey === 'bounded' && outcome !== 'confirmed' ? outcome : (await publish([each]))[0],
        ),
      )
    const childStart = gate()
    const pool = {
      resize: () => (place.open('child'), childStart.opened),
      stop: async () => {},
      run: () => ({ end: { kind: 'lost', detail: 'signal SIGKILL' } }),
    }
    await startWorker({
      broker,
      queues: ['bounded'],
      app: { queueDeclarations: new Map([['bounded', declaration]]) },
      quarantine: { directory: null, createPool: () => pool },
    })
    expect([await place.opened, await stateOf(id)]).toEqual(['child', 'PENDING'])
    childStart.open()
    expect(await until({ id }, 'failed')).toMatchObject({ reason: 'poison' })
  },
)

test.each([['missing'], ['full']])(
  'tasks fail and succeed as usual when the history queue is %s',
  async (state) => {
    const { app, broker, startWorker } = await servedApp()
    if (state === 'full')
      await broker.declare({ queues: [{ ...historyQueue({ prefix: '' }), maxLength: 0 }] })
    const [bad, good] = [app.task('bad', none, fail), app.task('good', none, () => 1)]
    const worker = await startWorker()
    await app.applyMany(Array.from({ length: 50 }, () => [bad.s(), good.s()]).flat())
    await expect.poll(() => worker.counts().processed).toBe(100)
  },
)

test('an application without history sends nothing, except for a task that asks for it', async () => {
  const { app, startWorker, until, heard } = await recordedApp({ history: false })
  const [quiet, loud] = [app.task('quiet', none, fail), app.task('loud', none, fail, { history: {} })]
  await startWorker()
  await quiet.delay()
  await until(await loud.delay(), 'failed')
  expect(heard.text).not.toContain('quiet')
})

test.each([[true], [{ sample: -1 }], [{ sample: 0.5 }], [{ redact: 'card' }], [{ samples: 1 }]])(
  'the option history: %j is rejected',
  (history) => {
    const invalid = expect.objectContaining({ code: 'CONFIG_INVALID' })
    const options = { broker: 'amqp://127.0.0.1:1', backend: 'memory://' }
    expect(() => new Celeriac({ ...options, history })).toThrow(invalid)
    expect(() => new Celeriac(options).task('add', none, () => 1, { history })).toThrow(invalid)
  },
)

test('metrics count tasks by name, and all unknown names as one', async () => {
  const { app, broker, clock } = await servedApp({ waitForNewerWorker: 0 })
  const add = app.task('add', none, () => 1)
  const metrics = createMetrics({ processMetrics: false })
  await add.applyAsync({ countdown: 2 })
  await app.applyMany([add.s(), app.signature('x1'), app.signature('x2')])
  clock.advance(5_000)
  const plain = { queues: ['celery'], app: await app.forWorker() }
  const worker = createTaskWorker({
    broker,
    topology: buildTopology(),
    executors: new Map(),
    concurrency: 1,
    plain,
    nodeName: 'w@test',
    logger: silentLogger(),
    clock,
    metrics,
  })
  onTestFinished(() => worker.abort())
  await worker.start()
  await expect.poll(() => worker.counts().processed).toBe(4)
  await metrics.expose()
  const text = await metrics.expose()
  expect(text.split('\n')).toEqual(
    expect.arrayContaining([
      'celeriac_plain_task_outcomes_total{task="add",queue="celery",outcome="succeeded"} 2',
      'celeriac_plain_task_outcomes_total{task="(unknown)",queue="celery",outcome="failed"} 2',
      'celeriac_plain_tasks_finished_total{queue="celery",outcome="succeeded"} 2',
      'celeriac_plain_task_handler_duration_seconds_count{task="add"} 2',
      'celeriac_plain_task_eta_lateness_seconds_sum{task="add"} 3',
    ]),
  )
  expect(text).not.toContain('x1')
})

test("a running call's record shows its latest progress", async () => {
  const { app, clock, heard, startWorker } = await recordedApp()
  let report
  const task = app.task('long', none, (_, context) => {
    report = (done) => context.updateState('PROGRESS', { done })
    return new Promise(() => {})
  })
  await startWorker()
  await task.delay()
  await expect.poll(() => report).toBeDefined()
  clock.advance(1_000)

  for (const done of [41, 42]) {
    await report(done)
    await expect
      .poll(() => heard.records.at(-1), { timeout: 20_000 })
      .toMatchObject({ state: 'running', result: expect.stringContaining(`${done}`) })
  }
})

test("a durable call's records follow its steps, keep its progress, and put a wait after the run", async () => {
  const { app, clock, heard, startWorker, until } = await recordedApp()
  const finishes = []
  const work = () => new Promise((resolve) => finishes.push(resolve))
  const handler = async (_, context) => {
    await context.updateState('PROGRESS', 41)
    await context.step('first', work)
    await context.step('second', work)
    await context.waitFor('form')
  }
  const task = app.task('long', none, handler, { durable: true })
  await startWorker()
  const call = await task.applyAsync({ args: [], headers: { celeriac_retry_of: 'old' } })
  await expect.poll(() => finishes).toHaveLength(1)
  clock.advance(1_000)
  const { at } = await until(call, 'running')
  const latest = () => expect.poll(() => heard.records.at(-1), { timeout: 20_000 })
  finishes[0]()
  await latest().toMatchObject({ state: 'running', result: '41', steps: { count: 1 }, retry_of: 'old' })
  finishes[1]()
  await latest().toMatchObject({ state: 'waiting', at: at + 1, steps: { count: 3 } })
})
