import { historyLimits } from '@celeriac/contracts/messages'
import { rememberSecrets } from '@celeriac/runtime'
import { Celeriac, chain } from '@celeriac/tasks'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { plainSetup } from '../worker/plain/plain-setup.ts'
import { recordedApp } from './recorded-app.ts'

const card = '4111-1111-9999'
const anything = z.tuple([]).rest(z.any())
const fail = (args) => {
  throw new Error(`declined: ${JSON.stringify(args)}`)
}

/** A message as Python sends it, with the arguments repeated in its headers. */
const fromPython = (id, task, args, kwargs, argsrepr, kwargsrepr = '{}') => ({
  exchange: '',
  routingKey: 'celery',
  contentType: 'application/json',
  headers: { id, task, argsrepr, kwargsrepr },
  body: Buffer.from(JSON.stringify([args, kwargs, {}])),
})

test('secret-looking values are masked in display text, and the message is kept for a retry', async () => {
  const { app, startWorker, until } = await recordedApp()
  const schema = z.object({ password: z.string(), more: z.any() })
  const login = app.task('login', schema, fail)
  await startWorker()
  const more = { 'X-Api-Key': 'k"3y', max_tokens: 5, url: 'postgres://ann:pw@db/shop' }
  const { message, ...shown } = await until(
    await login.applyAsync({ args: ['hunter2'], kwargs: { more } }),
    'failed',
  )
  expect(shown).toMatchObject({
    args: "['***']",
    kwargs: "{ more: { 'X-Api-Key': '***', max_tokens: 5, url: 'postgres://ann:***@db/shop' } }",
  })
  expect(JSON.stringify(shown)).not.toMatch(/hunter2|3y|:pw@/)
  expect(Buffer.from(message.body, 'base64').toString()).toContain('hunter2')
})

test("passwords inside texts and the worker's own secrets are masked in display text", async () => {
  const { app, startWorker, until } = await recordedApp()
  rememberSecrets(['w0rker-own-key'])
  const load = app.task('load', anything, (args) => fail([args, 'w0rker-own-key']))
  await startWorker()
  const call = await load.applyAsync({
    args: ['postgres://db/x?user=u&password=hunter2', 'Uid=u;Pwd=hunter2'],
  })
  const { message: _, ...shown } = await until(call, 'failed')
  expect(shown.args).toBe("['postgres://db/x?user=u&password=***', 'Uid=u;Pwd=***']")
  expect(JSON.stringify(shown)).not.toMatch(/hunter2|w0rker-own-key/)
})

test("a task's history takes precedence, but the lists of redact add up", async () => {
  const { app, until } = await recordedApp({
    history: { sample: 0, redact: ['a'] },
    taskDefaults: { history: { sample: 0, redact: ['b'] } },
  })
  const task = app.task('task', anything, () => null, { history: { sample: 'all', redact: ['c'] } })
  const { args } = await until(await task.delay({ a: 1, b: 2, c: 3, d: 4 }), 'waiting')
  expect(args).toBe("[{ a: '***', b: '***', c: '***', d: 4 }]")
})

test('a redacted value reaches the queue in no form, wherever it is and whatever repeats it', async () => {
  const { app, startWorker, until, heard } = await recordedApp({ history: { redact: ['Card'] } })
  const byTitle = z.tuple([z.string().meta({ title: 'card' }), z.string()])
  const refined = z.object({
    card: z.string().refine(() => false, { error: ({ input }) => `${String(input)} is bad` }),
  })
  const forget = ([order]) => (delete order.card, fail([]))
  const own = { history: { sample: 'all' }, typing: false }
  const pay = app.task('pay', anything, fail, own)
  const echo = app.task('echo', byTitle, ([given]) => ({ text: `paid by ${given}` }))
  await startWorker()
  const failing = [
    await pay.delay({ orders: [{ CARD: card }] }),
    await pay.applyAsync({ headers: { card } }),
    await app.task('check', refined, () => 1, own).delay({ card }),
    await app.task('forget', anything, forget).delay({ card }),
    await app.sendTask('nobody', [], { card }),
  ]
  for (const call of failing)
    expect(await until(call, 'failed')).toMatchObject({ message_omitted: 'redacted' })
  expect(await until(failing[2], 'failed')).toMatchObject({
    exception_message: expect.stringContaining('*** is bad'),
  })
  expect(await until(await pay.delay({ cash: 5 }), 'failed')).toMatchObject({ message: {} })
  const echoed = await echo.delay(card, `for ${card}`)
  expect(await until(echoed, 'succeeded')).toMatchObject({
    args: "['***', 'for ***']",
    result: "{ text: 'paid by ***' }",
  })
  await app.stop()
  await until(echoed, 'waiting')
  expect(heard.text).not.toContain(card)
})

test('a sensitive task shows no value, whether it is called from Python, by name, or after a revocation', async () => {
  const { app, broker, startWorker, until, heard } = await recordedApp()
  const stranger = new Celeriac({ broker, backend: 'disabled://' })
  app.task('pay', anything, ([given]) => fail(given.slice(1)), { sensitive: true })
  const echo = app.task('echo', anything, ([given]) => given, { sensitive: true })
  await startWorker()
  await app.control.revoke(['revoked'])
  await broker.publish(['python', 'revoked'].map((id) => fromPython(id, 'pay', [card], {}, `('${card}',)`)))
  const byName = await stranger.sendTask('pay', [card])
  await stranger.stop()
  const hidden = { args: '(...)', kwargs: '{...}', message_omitted: 'redacted' }
  const record = await until({ id: 'python' }, 'failed')
  expect(record).toMatchObject({ ...hidden, exception_type: 'Error', exception_message: '***' })
  expect(record.traceback).toContain('history-redaction.test.ts')
  expect(await until({ id: 'revoked' }, 'revoked')).toMatchObject(hidden)
  await Promise.all([until(byName, 'waiting'), until(byName, 'failed')])
  expect(await until(await echo.delay(card), 'succeeded')).toMatchObject({ result: '***' })
  expect(heard.text).not.toContain(card.slice(1))
})

test("a Python caller's own argsrepr hides the arguments, and Celery's usual one does not", async () => {
  const { app, broker, startWorker, until, heard } = await recordedApp()
  app.task('pay', anything, fail)
  await startWorker()
  const long = `start ${'x'.repeat(2_000)}`
  await broker.publish([
    fromPython('hidden', 'pay', [7, card], {}, '(7, <secret>)'),
    fromPython(
      'usual',
      'pay',
      [1, "it's", [[['deep']]], long, 'cut'],
      {},
      "(1.0, 'it\\'s', [[[...]]], 'start...', ...)",
    ),
  ])
  expect(await until({ id: 'hidden' }, 'failed')).toMatchObject({
    args: '(...)',
    message_omitted: 'redacted',
  })
  expect(await until({ id: 'usual' }, 'failed')).toMatchObject({ message: {} })
  const withUrl = await app.sendTask('pay', [new URL('https://shop.example/')])
  expect(await until(withUrl, 'failed')).toMatchObject({ args: "['https://shop.example/']", message: {} })
  expect(heard.text).not.toContain(card)
})

test.each([[{ sensitive: true }], [{ history: { redact: ['card'] } }], [{ history: false }]])(
  'the arguments of a task with %j stay private inside the signatures of other calls',
  async (options) => {
    const { app, startWorker, until, heard } = await recordedApp()
    const first = app.task('first', anything, fail)
    const pay = app.task('pay', z.tuple([z.string().meta({ title: 'card' })]), fail, options)
    await startWorker()
    const failing = [
      (await app.apply(chain(first.s(1), pay.si(card)))).parent,
      await first.applyAsync({ linkError: chain(first.si(2), pay.si(card)) }),
      await app.sendTask('celery.starmap', [], { task: pay.signature().toJSON(), it: [[card]] }),
    ]
    for (const call of failing)
      expect(await until(call, 'failed')).toMatchObject({ message_omitted: 'redacted' })
    expect(await until((await app.apply(chain(first.s(1), pay.s()))).parent, 'failed')).toMatchObject({
      message: {},
    })
    expect(heard.text).not.toContain(card)
  },
)

test('the events of a sensitive task that Python has called show no value, and tell the recorder to ignore them', async () => {
  const { client, topology, task, startWorker } = await plainSetup()
  const events = []
  await client.declarePrivateQueue({
    name: 'events',
    bindings: [{ exchange: topology.eventExchange, routingKey: 'task.#' }],
  })
  await client.consume({ queue: 'events', prefetch: 0, noAck: true, onDelivery: (each) => events.push(each) })
  task('pay', () => null, { sensitive: true })
  await startWorker({ sendsEvents: true })
  await client.publish([fromPython('python', 'pay', [card], {}, `('${card}',)`)])
  const text = () => Buffer.concat(events.map(({ body }) => body)).toString()
  await expect.poll(text).toContain('task-received')
  expect(text()).not.toContain(card)
  expect(events[0].headers).toMatchObject({ celeriac_history: true })
})

test('huge arguments and errors are cut, and NUL is replaced', async () => {
  const { app, startWorker, until, heard } = await recordedApp()
  await startWorker()
  const call = await app
    .task('big', anything, ([text]) => Promise.reject(new Error(text)))
    .delay(`a\0${'b'.repeat(16_000_000)}`)
  const record = await until(call, 'failed')
  expect(record).toMatchObject({
    message_omitted: 'too_large',
    args: expect.stringMatching(/^\['a\ufffdb+\.\.\.'\]$/),
  })
  expect(record.traceback).toMatch(/^Error: a\ufffdb[^]*history-redaction\.test\.ts/)
  expect(heard.text.length).toBeLessThan(2 * historyLimits.traceback)
  expect(heard.text).not.toContain('\\u0000')
})

test('a redacted value beyond what is searched is not shown through the result', async () => {
  const { app, startWorker, until } = await recordedApp({ history: { redact: ['card'] } })
  await startWorker()
  const last = app.task('last', anything, (args) => args[1].card)
  const call = await last.delay(
    Array.from({ length: 20_000 }, () => 0),
    { card },
  )
  expect(await until(call, 'succeeded')).toMatchObject({ result: '***' })
})

test('a result that cannot be serialized does not harm its task', async () => {
  const { app, startWorker, until } = await recordedApp({ taskDefaults: { ignoreResult: true } })
  const cyclic = { user: { toJSON: () => 'ann', hash: 'x' } }
  cyclic.self = cyclic
  const throwing = {
    get value() {
      return fail([])
    },
  }
  await startWorker()
  const resultOf = async (name, value) =>
    (await until(await app.task(name, anything, () => value).delay(), 'succeeded')).result
  const results = await Promise.all([resultOf('cyclic', cyclic), resultOf('throwing', throwing)])
  expect(results).toEqual([expect.stringMatching(/^\{ user: 'ann', self: \{ user/), '<unreadable>'])
})
