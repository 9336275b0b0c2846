/** The routes of queues, workers and parked messages, on real brokers and with real Python workers. */
import type { Client } from '@celeriac/client'
import { queueListSchema, workerDetailsSchema, workerListSchema } from '@celeriac/contracts/http'
import { encodeWorkerEvent } from '@celeriac/contracts/messages'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { inProcessCli } from '../support/in-process-cli.ts'
import { startMixedFleet, type MixedFleet } from '../support/mixed-fleet.ts'

const queues = ['py', 'js', 'quiet', 'extra', 'orphan', 'nightly', 'steps', 'back', 'foreign']
const secret = 'hunter2-of-the-test'

describe.each(['rabbitmq', 'redis'] as const)('with plain tasks on %s', (kind) => {
  const role = kind === 'redis' ? 'tasks' : 'engine'
  let fleet: MixedFleet
  let api: Client
  beforeAll(async () => {
    fleet = await startMixedFleet(kind, queues)
    api = fleet.connect()
    await Promise.all([fleet.startPython('py@test', 'py', '-E'), fleet.startCeleriac('js@test', 'js')])
  })
  afterAll(() => fleet?.stop())

  const findQueue = async (name: string, broker = role) =>
    queueListSchema
      .parse(await api.listQueues())
      .items.find((each) => each.queue === fleet.prefix + name && each.broker === broker)
  const findWorker = async (name: string) =>
    workerListSchema.parse(await api.listWorkers()).items.find((each) => each.name === name)
  const inspect = async (name: string, client = api) =>
    workerDetailsSchema.parse(await client.getWorker(name))
  const command = async (name: string, given) =>
    (await api.controlWorkers({ workers: [{ name }], command: given })).items[0]
  const send = (queue: string, task: string, args = [], kwargs = {}) =>
    fleet.app.sendTask(task, args, kwargs, { queue: fleet.prefix + queue })
  const countMessages = async (queue: string) =>
    (await fleet.broker.depths([fleet.prefix + queue]))[0]?.messages

  test("the scheduler's metrics count the consumers of both kinds of worker", async () => {
    const scrape = async () => (await fetch(`${fleet.platform.api.url}/metrics`)).text()
    for (const queue of ['py', 'js'])
      await expect.poll(scrape).toContain(`celeriac_task_queue_consumers{queue="${fleet.prefix}${queue}"} 1`)
  })

  test('both kinds of worker are listed with their queues', async () => {
    await expect
      .poll(() => findWorker('py@test'))
      .toMatchObject({ broker: role, queues: [`${fleet.prefix}py`], concurrency: 1 })
    await expect.poll(() => findWorker('js@test')).toMatchObject({ broker: role, concurrency: 2 })
    expect(await findQueue('py')).toMatchObject({ consumers: 1, workers: ['py@test'], warning: null })
    expect(await findQueue('js')).toMatchObject({ consumers: 1, workers: ['js@test'], use: 'tasks' })
  })

  test('the command line pages, filters and sums up workers', async () => {
    const list = async (...args: string[]) => (await inProcessCli(fleet.platform, 'workers', ...args)).stdout
    const first = await list('-n', '1')
    expect(first).toMatch(/js@test.*total +2 /s)
    expect(await list('--cursor', first.trim().split(' ').at(-1))).toMatch(/^[^@]*py@test[^@]*$/)
    expect(await list('--queue', `${fleet.prefix}py`, '--group-by', 'software')).toMatch(/py-celery \S+ +1 /)
    expect(JSON.parse(await list('--json'))).not.toHaveProperty('summary')
    expect((await api.listQueues({ worker_limit: 0 })).items).toContainEqual(
      expect.objectContaining({ queue: `${fleet.prefix}py`, workers: [], worker_count: 1 }),
    )
  })

  test('Python workers that do not ask are sent the stored revocations, even without heartbeats', async () => {
    await api.revokeTaskCalls({ ids: ['stored'] })
    const workers = await Promise.all([
      fleet.startPython('late@test', 'py'),
      fleet.startPython('mute@test', 'py', '--without-heartbeat', '--without-gossip'),
    ])
    const listRevoked = async (name: string) =>
      (await fleet.app.control.inspect.revoked({ destination: [name] })).get(name)
    await expect.poll(() => listRevoked('late@test')).toEqual(['stored'])
    const scheduler = await fleet.startScheduler()
    await expect.poll(() => listRevoked('mute@test')).toEqual(['stored'])
    for (const { output } of workers) expect(output).not.toMatch(/ERROR|Traceback/)
    await Promise.all([scheduler.stop(), ...workers.map((worker) => worker.stop())])
  })

  test('calls that wait in a queue without a consumer cause a warning, and can be purged', async () => {
    for (const count of [1, 2, 3]) await send('orphan', 'tasks.add', [count])
    await expect
      .poll(() => findQueue('orphan'))
      .toMatchObject({ messages: 3, consumers: 0, warning: 'no_consumer', has_calls: true })
    expect((await fleet.platform.cli('queues')).stderr).toContain(`messages wait in ${fleet.prefix}orphan`)
    expect(await (await fetch(`${fleet.platform.api.url}/metrics`)).text()).toContain(
      `celeriac_task_queue_messages{queue="${fleet.prefix}orphan"} 3`,
    )

    const queue = `${fleet.prefix}orphan`
    expect(await api.purgeQueue({ queue, broker: role })).toMatchObject({ messages: 3 })
    expect(await findQueue('orphan')).toMatchObject({ messages: 0, warning: null })
    const entry = (await api.listAudit()).items.find(({ action }) => action === 'queue.purge')
    expect(entry).toMatchObject({ target: queue, details: { messages: 3 } })
  })

  test('a queue that nothing names cannot be purged', async () => {
    const queue = `${fleet.prefix}foreign`
    await fleet.broker.declare({ queues: [{ name: queue, type: 'classic' }] })
    await fleet.broker.publish([{ exchange: '', routingKey: queue, body: Buffer.from('x') }])
    await expect(api.purgeQueue({ queue, broker: role })).rejects.toMatchObject({ code: 'NOT_FOUND_QUEUE' })
    expect(await countMessages('foreign')).toBe(1)
  })

  test('queues of DAGs and schedules are listed without being created', async () => {
    const details = { sum: { task: 'tasks.add', queue: `${fleet.prefix}steps` } }
    await api.registerDag(
      JSON.stringify({
        name: 'sums',
        dag: { operator_list: ['sum'], operator_rels: {}, operator_details: details },
      }),
    )
    await api.createSchedule({
      name: 'nightly',
      when: { every: '30d' },
      target: { task: 'tasks.add', queue: `${fleet.prefix}nightly` },
    })
    await expect
      .poll(() => findQueue('nightly'))
      .toMatchObject({ schedules: ['nightly'], warning: kind === 'redis' ? null : 'missing' })
    expect(await findQueue('steps', 'engine')).toMatchObject({ dags: ['sums'], warning: 'missing' })
    expect(await fleet.broker.depths([`${fleet.prefix}nightly`, `${fleet.prefix}steps`])).toEqual([])
  })

  test("a Python worker's tasks are shown with masked arguments, and without any to viewers", async () => {
    const nap = await send('py', 'tasks.nap', [600])
    await expect.poll(async () => (await inspect('py@test')).active?.items).toMatchObject([{ id: nap.id }])
    const echo = await send('py', 'tasks.echo', ['visible'], { password: secret })
    await expect
      .poll(async () => (await inspect('py@test')).reserved?.items)
      .toMatchObject([{ id: echo.id, recorded: true, args: expect.stringContaining('visible') }])

    const details = await inspect('py@test')
    expect(details).toMatchObject({ state: 'online', stats: { pool: 'prefork', pool_size: 1 } })
    expect(details.active?.items[0]?.started_at).not.toBeNull()
    expect(details.registered).toContainEqual(expect.objectContaining({ name: 'tasks.nap', accepted: 1 }))
    expect(JSON.stringify(details)).not.toMatch(/hunter2|guest|127\.0\.0\.1/)
    const viewed = await inspect('py@test', fleet.connect(await fleet.createToken('viewer')))
    expect(viewed.reserved?.items).toMatchObject([{ recorded: true, args: null, kwargs: null }])
    await api.revokeTaskCalls({ ids: [nap.id], terminate: true })
    await expect.poll(async () => (await inspect('py@test')).active?.total).toBe(0)
  })

  test("a Python worker's settings leave out its addresses", async () => {
    const { items } = await api.getWorkerSettings('py@test')
    expect(items).toContainEqual({ name: 'task_track_started', value: 'true' })
    expect(items).toContainEqual({ name: 'broker_url', value: null })
    expect(JSON.stringify(items)).not.toContain('://')
  })

  test.each(['py@test', 'js@test'])('%s obeys remote control, and shows the changes', async (name) => {
    const before = (await inspect(name)).stats?.pool_size ?? 0
    expect(await command(name, { method: 'pool_grow', n: 1 })).toMatchObject({ outcome: 'done' })
    await expect.poll(async () => (await inspect(name)).stats?.pool_size).toBe(before + 1)

    await command(name, { method: 'rate_limit', task_name: 'tasks.total', rate_limit: '10/m' })
    await command(name, { method: 'time_limit', task_name: 'tasks.total', soft: 5, hard: 7.5 })
    expect((await inspect(name)).registered).toContainEqual({
      name: 'tasks.total',
      accepted: 0,
      rate_limit: '10/m',
      soft_time_limit_s: 5,
      time_limit_s: 7.5,
    })

    const queue = `${fleet.prefix}extra`
    await command(name, { method: 'add_consumer', queue })
    await expect.poll(async () => (await findQueue('extra'))?.workers).toEqual([name])
    await command(name, { method: 'cancel_consumer', queue })
    await expect.poll(async () => (await findWorker(name))?.queues).not.toContain(queue)

    expect(await command(name, { method: 'autoscale', min: 1, max: 2 })).toMatchObject({
      outcome: 'refused',
      message: expect.stringContaining('Autoscale not enabled'),
    })
    const entry = (await api.listAudit()).items.find(({ action }) => action === 'worker.control')
    expect(entry).toMatchObject({
      target: name,
      details: { method: 'autoscale', workers: [`${name}: refused`] },
    })
  })

  test('parked messages are listed completely by concurrent readers, and replayed by choice', async () => {
    const [sent] = await fleet.park('py', 1)
    await fleet.park('back', 2, secret)
    const lists = await Promise.all([1, 2, 3].map(() => api.listParkedMessages()))
    expect(lists.map(({ items, total }) => [items.length, total])).toEqual([
      [3, 3],
      [3, 3],
      [3, 3],
    ])
    expect(JSON.stringify(lists)).not.toContain(secret)
    expect(await api.listParkedMessages({ limit: 2 })).toMatchObject({ items: { length: 2 }, total: 3 })
    expect((await api.listQueues()).parked).toBe(3)

    const first = lists[0].items.find(({ attempt_id: id }) => id === sent)
    expect(first).toMatchObject({
      reason: 'TASK_WORKER_LOST',
      type: 'tasks.add',
      queue: `${fleet.prefix}py`,
      broker: role,
    })
    const { items } = await api.replayParkedMessages({ ids: [first.id, 'unknown'] })
    expect(items.map(({ outcome }) => outcome)).toEqual(['replayed', 'not_found'])
    await expect.poll(() => api.getTaskCall(sent).catch(() => null)).toMatchObject({ state: 'succeeded' })

    expect(await api.replayParkedMessages({ all: true })).toMatchObject({
      items: [{ outcome: 'no_queue' }, { outcome: 'no_queue' }],
    })
    await fleet.broker.declare({ queues: [{ name: `${fleet.prefix}back`, type: 'classic' }] })
    expect(await api.replayParkedMessages({ all: true })).toMatchObject({ replayed: 2, unseen: 0 })
    expect(await countMessages('back')).toBe(2)
    await expect.poll(async () => (await api.listParkedMessages()).total).toBe(0)
  })

  test('a worker that sends heartbeats but ignores remote control is reported so', async () => {
    const event = { type: 'worker-heartbeat', hostname: 'deaf@test', timestamp: 0, freq: 600 } as const
    const heartbeat = encodeWorkerEvent(fleet.platform.topology.eventExchange, event, Date.now())
    await expect
      .poll(async () => (await fleet.broker.publish([heartbeat]), findWorker('deaf@test')))
      .toBeDefined()
    expect(await inspect('deaf@test')).toMatchObject({ state: 'not_answering', active: null, stats: null })
    expect(await command('deaf@test', { method: 'enable_events' })).toMatchObject({ outcome: 'no_answer' })
  })

  test('a worker without heartbeats is found by asking', async () => {
    const worker = await fleet.startPython('quiet@test', 'quiet', '--without-heartbeat', '--without-gossip')
    await expect.poll(() => findWorker('quiet@test')).toMatchObject({ queues: [`${fleet.prefix}quiet`] })
    expect(await command('quiet@test', { method: 'shutdown' })).toMatchObject({ outcome: 'sent' })
    await expect.poll(() => worker.hasEnded).toBe(true)
    await expect.poll(() => findWorker('quiet@test')).toBeUndefined()
  })

  test('a worker that shuts down is offline, and one that is killed is silent', async () => {
    await expect.poll(() => findQueue('py')).toMatchObject({ workers: ['py@test'] })
    await command('py@test', { method: 'shutdown' })
    await fleet.platform.workers[0].stop('SIGKILL')
    await expect.poll(async () => (await inspect('py@test')).state).toBe('offline')
    await expect.poll(async () => (await inspect('js@test')).state).toBe('silent')
    expect((await api.listWorkers()).gone.map(({ name }) => name)).toContain('js@test')
    expect(await command('js@test', { method: 'pool_grow', n: 1 })).toMatchObject({ outcome: 'offline' })

    if (kind === 'redis')
      await fleet.broker.declare({ queues: [{ name: `${fleet.prefix}py`, type: 'classic' }] })
    await fleet.broker.publish([{ exchange: '', routingKey: `${fleet.prefix}py`, body: Buffer.from('x') }])
    await expect.poll(() => findQueue('py')).toMatchObject({ messages: 1, warning: 'no_consumer' })
  })

  test('no parked message is lost when the scheduler is killed during a replay', async () => {
    await fleet.broker.purge(`${fleet.prefix}back`)
    const ids = await fleet.park('back', 400)
    const [arrived, { process: scheduler }] = [new Set(), fleet.platform.schedulers[0]]
    await fleet.broker.consume({
      queue: `${fleet.prefix}back`,
      prefetch: 100,
      onDelivery: (delivery) => {
        if (arrived.size === 0) void scheduler.stop('SIGKILL')
        arrived.add(delivery.correlationId)
        delivery.ack()
      },
    })
    await expect(api.replayParkedMessages({ all: true })).rejects.toThrow()
    expect(arrived.size).toBeLessThan(ids.length)

    await fleet.startScheduler()
    await expect
      .poll(async () => (await fleet.connect().replayParkedMessages({ all: true }), arrived.size))
      .toBe(ids.length)
  })
})
