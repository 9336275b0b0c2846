import { Celeriac } from '@celeriac/tasks'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { CallDisplay } from '../../src/history/call-display.ts'
import { HistoryPolicies } from '../../src/history/history-options.ts'
import { parseReprArguments } from '../../src/failures/retry/repr-arguments.ts'
import { stringifyExactJson } from '../../src/failures/retry/exact-json.ts'
import { createTestQueue } from '../../src/testing/index.ts'
import { limitedApp } from '../limits/limited-app.ts'

const none = z.tuple([])
const fail = () => Promise.reject(new Error('down'))

async function inKit() {
  const app = new Celeriac({ broker: 'memory://' })
  const queue = await createTestQueue(app)
  onTestFinished(() => queue.stop())
  return { app, queue }
}

test("a worker consumes the default queue and its tasks' queues, but not those of other programs", async () => {
  const app = new Celeriac({
    broker: 'memory://',
    defaultQueue: 'main',
    queues: [
      { name: 'logs', exchange: { name: 'events', type: 'topic', isDurable: true }, routingKey: 'log.#' },
    ],
    routes: { 'report.*': 'reports', 'ml.*': 'python', log: { exchange: 'events', routingKey: 'log.info' } },
  })
  onTestFinished(() => app.stop())
  const declare = (name: string, options = {}) => app.task(name, none, () => name, options)
  const tasks = [
    declare('plain'),
    declare('mail', { queue: 'mail' }),
    declare('report.daily'),
    declare('log'),
  ]
  await app.worker()
  tasks.push(declare('late', { queue: 'late' }))
  for (const task of tasks) expect(await (await task.delay()).get({ timeout: 60 })).toBe(task.name)
  expect((await app.forWorker()).listServedQueues()).not.toContain('python')
})

test.each([
  [{ retryBackoff: 1 }, 4],
  [{ retryBackoff: 1, maxRetries: 5 }, 6],
  [{ retryBackoff: 1, retryFor: [RangeError] }, 1],
  [{ maxRetries: 5 }, 1],
])('a task with %j is tried %i times', async (options, tries) => {
  const { app, queue } = await inKit()
  const error = await (await app.task('t', none, fail, options).delay()).get({ propagate: false })
  expect(queue.attempts()).toHaveLength(tries)
  expect(error.traceback.includes('Set retryBackoff')).toBe(!('retryBackoff' in options))
})

test('retryBackoff alone retries a step, and never invalid arguments', async () => {
  const { app, queue } = await inKit()
  let tries = 0
  const flow = (_, ctx) => ctx.step('try', () => (tries++, fail()), { retryBackoff: 1 })
  await app.task('flow', none, flow, { durable: true }).delay()
  app.task('strict', none, () => 1, { retryBackoff: 1 })
  await app.sendTask('strict', [1])
  await queue.drain()
  expect([tries, queue.attempts('strict').length]).toEqual([4, 1])
})

test('a call that no worker knows waits ten minutes, and is then listed, parked and retryable', async () => {
  const { app, connect, pass, startWorker } = await limitedApp()
  app.task('old', z.object({ id: z.number() }), () => 'ran')
  await startWorker()
  const results = [await app.sendTask('new'), await app.sendTask('old', [], { id: 1, added: true })]
  const readStates = () => Promise.all(results.map((each) => each.status()))
  await pass(590_000, 10_000)
  expect(await readStates()).toEqual(['PENDING', 'PENDING'])
  await pass(20_000, 10_000)
  expect(await readStates()).toEqual(['FAILURE', 'FAILURE'])
  const parked: unknown[] = []
  const onDelivery = ({ headers }) => void parked.push(headers.task)
  await (await connect()).consume({ queue: 'celeriac.dead-letter', prefetch: 9, onDelivery })
  await expect.poll(() => new Set(parked)).toEqual(new Set(['new', 'old']))

  app.task('new', none, () => 'ran')
  const retry = await (await app.failures({ task: 'new' }).next()).value.retry()
  expect(await retry.get()).toBe('ran')
})

test('a debounced call that arrives after a newer one has run gets its result', async () => {
  const { app, clock, pass, sendUnstamped, startWorker } = await limitedApp()
  const saved: string[] = []
  const save = app.task('save', z.tuple([z.string()]), ([value]) => (saved.push(value), value), {
    debounce: { key: () => 'all', wait: 1 },
  })
  await startWorker()
  const madeAt = clock.now()
  await pass(1_000)
  await save.delay('new')
  await pass(3_000)
  const late = await sendUnstamped('save', ['old'], {
    origin: 'other',
    headers: { celeriac_call: `${madeAt} -` },
  })
  await pass(3_000)
  expect([saved, await late.result()]).toEqual([['new'], 'new'])
})

test('a drain does not count the calls of a schedule, nor those that they make', async () => {
  const { app, queue } = await inKit()
  const note = app.task('note', none, () => 'ran')
  app.task('tick', none, () => note.delay().then(() => null), { schedule: { every: 900 } })
  const result = await note.applyAsync({ countdown: 6 * 86_400 })
  expect((await queue.drain()).length).toBeGreaterThan(1_000)
  expect(await result.get()).toBe('ran')
})

test("the history shows a TypeScript task's values as JavaScript, and reads plain ones back", async () => {
  const app = new Celeriac({ broker: 'memory://' })
  app.task('t', z.looseObject({}), () => null)
  const policies = new HistoryPolicies({}, (await app.forWorker()).tasks)
  const kwargs = { none: null, true: true, 'a-b': [1e16, 2n ** 60n], text: "it's", empty: {} }
  const display = new CallDisplay({ task: 't', args: [false], kwargs, headers: {} }, policies)
  expect([display.args(), display.kwargs()]).toEqual([
    '[false]',
    String.raw`{ none: null, true: true, 'a-b': [10000000000000000, 1152921504606846976n], text: 'it\'s', empty: {} }`,
  ])
  expect(stringifyExactJson(parseReprArguments(display.args(), display.kwargs()).kwargs)).toBe(
    `{"none":null,"true":true,"a-b":[10000000000000000,1152921504606846976],"text":"it's","empty":{}}`,
  )
  expect(display.result({ at: new Date(0) })).toBe("{ at: new Date('1970-01-01T00:00:00.000Z') }")
  const exception = { exc_type: 'Exception', exc_module: 'builtins', exc_message: ['down'] }
  expect(display.failure({ exception, traceback: null }, false).exception_type).toBe('Error')
})
