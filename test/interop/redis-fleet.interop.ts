/** One journey through a fleet of stock Celery and Celeriac on a Redis broker. `on-redis.slow.ts` has the breadth. */
import { Celeriac, ClusterState, chord, group, type EventReceiver } from '@celeriac/tasks'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { runCommand } from '../support/processes.ts'
import { StockCelery } from './stock-celery.ts'
import { nodeName, startInterop, tasksModule, type Interop } from './support/celeriac-worker.ts'

const timeout = 60
const stockName = 'stock@test'

let interop: Interop
let stock: StockCelery
let app: Celeriac
let events: EventReceiver
const cluster = new ClusterState()
const run = <Value>(code: string): Promise<Value> => interop.python.run<Value>(code)
const celeriac = (...args: readonly string[]) =>
  runCommand(args, { CELERIAC_TASK_BROKER_URL: interop.broker })

beforeAll(async () => {
  const transport = { priority_steps: [0, 5, 9], sep: ':' }
  interop = await startInterop({ kind: 'redis', broker: 'redis', transport, args: ['-E'] })
  stock = await StockCelery.start(['-P', 'solo', '-n', stockName, '-Q', 'python', '-E'], interop.env)
  app = new Celeriac({
    broker: interop.broker,
    backend: interop.redis.url,
    keyPrefix: interop.redis.keyPrefix,
  })
  events = await app.events({ handlers: { '*': (event) => cluster.add(event) } })
})
afterAll(async () => {
  await events?.stop()
  await app?.stop()
  await stock?.stop()
  await interop?.close()
})

test('chords that either language sends run on the workers of both, which send events', async () => {
  const header = 'add.s(1, 2), add.s(3, 4).set(queue="python"), add.s(5, 6).set(countdown=0.3)'
  expect(await run(`get(chord([${header}], total.s())())`)).toBe(21)

  const ours = app.signature('tasks.add', { args: [1, 2] })
  const theirs = app.signature('tasks.add', { args: [3, 4], queue: 'python', countdown: 0.3 })
  const total = await app.apply(chord(group(ours, theirs), app.signature('tasks.total', { queue: 'python' })))
  expect(await total.get({ timeout })).toBe(10)
  const workers = () =>
    new Set(cluster.tasks.flatMap(({ state, worker }) => (state === 'SUCCESS' ? [worker] : [])))
  await expect.poll(workers).toEqual(new Set([nodeName, stockName]))
})

test('remote control reaches both workers from both languages', async () => {
  const both = [nodeName, stockName]
  expect(
    await run('sorted(name for reply in app.control.ping(timeout=60, limit=2) for name in reply)'),
  ).toEqual(both)
  expect((await app.control.ping({ limit: 2, timeout })).toSorted()).toEqual(both)
})

test('priority 0 is served first, whichever language sent the call', async () => {
  const ours = { destination: [nodeName], reply: true, timeout }
  await app.control.poolShrink(3, ours)
  await run('send("store", 9, "order", queue="ranked", priority=9); None')
  await app.sendTask('tasks.store', [7, 'order'], {}, { queue: 'ranked', priority: 7 })
  await run('send("store", 5, "order", queue="ranked", priority=5); None')
  await app.sendTask('tasks.store', [0, 'order'], {}, { queue: 'ranked' })
  await app.control.addConsumer('ranked', ours)
  // 7 rounds down to the step 5, where it came first.
  await expect.poll(() => interop.effects('order')).toEqual([0, 7, 5, 9])
})

test('the commands call a task and purge a queue through CELERIAC_TASK_BROKER_URL', async () => {
  expect(await celeriac('call', 'tasks.add', '[20, 22]', '--wait', '60')).toMatchObject({
    code: 0,
    stdout: '42\n',
  })
  await run('send("add", 1, queue="unread", priority=9); None')
  const { stdout } = await celeriac('purge', 'unread', '--force', '--json')
  expect(JSON.parse(stdout)).toEqual({ queues: [{ queue: 'unread', messages: 1 }] })
})

test('a malformed call is parked, and the command lists it', async () => {
  await run('app.amqp.Producer(app.connection()).publish("no call", routing_key="celery"); None')
  const parked = async () => JSON.parse((await celeriac('parked', 'list', '--json')).stdout) as unknown
  await expect.poll(parked).toMatchObject({ messages: [{ queue: 'celery' }] })
})

test('a worker on Redis refuses operator queues', async () => {
  const args = ['worker', '--import', tasksModule, '-Q', 'celery,local', '--http-port', '0']
  const { code, stderr } = await runCommand(args, interop.env)
  expect(code).not.toBe(0)
  expect(stderr).toContain('Redis carries only plain tasks, so serve local with a separate worker')
})
