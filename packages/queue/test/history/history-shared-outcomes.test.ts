import { createMessageCodec, encodeTaskCall, newCall, taskFailedName } from '@celeriac/celery'
import { encodeTaskMessage } from '@celeriac/contracts/messages'
import { Celeriac, chain, group } from '@celeriac/tasks'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { recordedApp } from './recorded-app.ts'

const card = '4111-1111-9999'
const anything = z.tuple([]).rest(z.any())
const fail = (args) => {
  throw new Error(`declined: ${JSON.stringify(args)}`)
}

test.each(['card', 'password'])("a duplicate does not record the first call's %s", async (key) => {
  const { app, startWorker, until } = await recordedApp({ limitStore: 'memory://' })
  const schema = z.object({ user: z.string(), [key]: z.string().optional() })
  const options = { unique: { key: ({ user }) => user, for: 60 }, history: { redact: ['card'] } }
  const pay = app.task('pay', schema, (args) => `paid ${args[key] ?? 'cash'}`, options)
  await startWorker()
  const duplicateOf = async (first) => {
    await (await pay.delay(first)).get()
    const duplicate = await pay.delay({ user: first.user })
    return [await duplicate.get(), (await until(duplicate, 'succeeded')).result]
  }
  expect(await duplicateOf({ user: 'ann', [key]: card })).toEqual([`paid ${card}`, '***'])
  expect(await duplicateOf({ user: 'bob' })).toEqual(['paid cash', "'paid cash'"])
})

test("a superseded call does not record the last call's error", async () => {
  const { app, clock, startWorker, heard } = await recordedApp({ limitStore: 'memory://' })
  const options = { debounce: { key: () => 'one', wait: 5 }, history: { redact: ['card'] } }
  const pay = app.task('pay', z.object({ card: z.string() }), fail, options)
  await startWorker()
  await pay.delay({ card: 'earlier' })
  await pay.delay({ card })
  const countFailures = () => (
    clock.advance(500),
    heard.records.filter(({ state }) => state === 'failed').length
  )
  await expect.poll(countFailures, { timeout: 20_000, interval: 10 }).toBe(2)
  expect(heard.text).not.toContain(card)
})

test.each([
  ['sensitive', { sensitive: true }, ({ card: given }) => given],
  ['repeats a redacted value', { history: { redact: ['card'] } }, (args) => ({ text: `by ${args.card}` })],
  ['has a redacted key', { history: { redact: ['card', 'pin'] } }, () => ({ pin: 'new-4111' })],
])('the steps after a result that is private (%s) do not record it', async (_how, options, handler) => {
  const { app, startWorker, until, heard } = await recordedApp()
  const pay = app.task('pay', z.object({ card: z.string() }), handler, options)
  const echo = app.task('echo', anything, ([given]) => given)
  const last = app.task('last', anything, fail)
  await startWorker()
  const { results } = await app.apply(chain(pay.s({ card }), echo.s(), group(last.s(), last.si('own'))))
  expect(await until(results[0], 'failed')).toMatchObject({ args: '(...)', message_omitted: 'redacted' })
  expect(await until(results[1], 'failed')).toMatchObject({ args: "['own']" })
  expect(heard.text).not.toContain('4111')
})

test('a step after a harmless result of a redacted task stays visible', async () => {
  const { app, startWorker, until } = await recordedApp()
  const pay = app.task('pay', z.object({ card: z.string() }), () => 'paid', { history: { redact: ['card'] } })
  const last = app.task('last', anything, fail)
  await startWorker()
  const call = await app.apply(chain(pay.s({ card }), last.s()))
  expect(await until(call, 'failed')).toMatchObject({ args: "['paid']", message: {} })
})

test('the stored end of a redelivered call is not shown, because other arguments may have produced it', async () => {
  const { app, startWorker, until, heard } = await recordedApp()
  const pay = app.task('pay', z.object({ card: z.string() }), (args) => args.card, {
    history: { redact: ['card'] },
  })
  const worker = await startWorker()
  const first = await pay.delay({ card })
  await until(first, 'succeeded')
  await worker.stop()
  await startWorker()
  await pay.applyAsync({ kwargs: { card: 'other' }, taskId: first.id, headers: { celeriac_returns: 1 } })
  const countEnds = () => heard.records.filter(({ state }) => state === 'succeeded').length
  await expect.poll(countEnds, { timeout: 20_000 }).toBe(2)
  expect(heard.text).not.toContain(card)
})

test('calls from DAGs, schedules and notifications are not taken for sensitive ones', async () => {
  const { app, broker, startWorker, until } = await recordedApp()
  app.task('load', z.object({ day: z.any() }), fail)
  await startWorker()
  const errback = {
    task: taskFailedName,
    args: [],
    kwargs: {},
    options: {},
    subtask_type: null,
    immutable: false,
  }
  const fromEngine = (id, errbacks) =>
    encodeTaskMessage(
      { ...newCall(id, 'load', [], { day: 'monday' }), replyTo: '', origin: 'engine', errbacks },
      'celery',
    )
  const route = { exchange: '', routingKey: 'celery', serializer: 'json', compression: null }
  const codec = await createMessageCodec()
  const notice = {
    event: 'run.failed',
    run: { id: 'r-1', failed: [{ error: 'no\nfile' }] },
    text: 'é '.repeat(900),
  }
  await broker.publish([
    fromEngine('operator', [errback]),
    fromEngine('lookalike', []),
    encodeTaskCall(newCall('scheduled', 'load', [], { day: 'monday' }), route, codec, 0),
    encodeTaskCall(newCall('notice', 'load', [notice], {}), route, codec, 0),
  ])
  for (const id of ['operator', 'scheduled'])
    expect(await until({ id }, 'failed')).toMatchObject({ kwargs: "{ day: 'monday' }", message: {} })
  expect(await until({ id: 'notice' }, 'failed')).toMatchObject({ message: {} })
  expect(await until({ id: 'lookalike' }, 'failed')).toMatchObject({ kwargs: '{...}' })
})

test.each(['pay.number', 'card*'])('redact rejects %s, which would match no key', (name) => {
  const history = { redact: [name] }
  const broker = 'amqp://127.0.0.1:5672'
  expect(() => new Celeriac({ broker, history })).toThrow(/not paths or patterns/)
  expect(() => new Celeriac({ broker }).task('pay', anything, fail, { history })).toThrow(
    /not paths or patterns/,
  )
})
