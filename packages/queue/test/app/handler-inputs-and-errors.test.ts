import { expect, test } from 'vitest'
import { z } from 'zod'
import { Decimal, Uuid, type TaskSchema, type TaskValue } from '../../src/index.ts'
import { tasksPerSecond } from '../../src/worker/plain/waiting/rate-limit.ts'
import { servedApp } from './served-app.ts'

const none = z.tuple([])
const id = '0190a6b2-7c3e-7d41-9f0a-5b6c7d8e9f01'

test.each<[string, z.ZodType, unknown, unknown]>([
  ['a small bigint', z.bigint(), 5n, 5n],
  [
    'bigints in a union',
    z.array(z.union([z.string(), z.object({ n: z.bigint() })])),
    ['a', { n: 1n }],
    ['a', { n: 1n }],
  ],
  ['a Buffer', z.instanceof(Buffer), Buffer.from('hi'), Buffer.from('hi')],
  ['a UUID', z.uuid(), Uuid.parse(id), id],
  [
    'a Decimal',
    z.object({ total: z.string().nullable() }),
    { total: Decimal.parse('9.90') },
    { total: '9.90' },
  ],
  ['a Decimal that the schema takes as it is', z.any(), Decimal.parse('9.90'), Decimal.parse('9.90')],
  ['a datetime', z.iso.datetime(), new Date(0), '1970-01-01T00:00:00.000Z'],
  ['a None for an optional value', z.string().optional(), null, undefined],
  ['a None for a field with a default', z.object({ n: z.number().default(1) }), { n: null }, { n: 1 }],
  ['a None that the schema takes', z.string().nullish(), null, null],
  ['a value with toJSON', z.url(), new URL('http://localhost/a'), 'http://localhost/a'],
])('%s reaches the handler in the type of its schema', async (_, schema, sent, expected) => {
  const { app, startWorker } = await servedApp()
  let received: unknown
  const take = app.task('take', z.tuple([schema]), ([value]) => void (received = value))
  await startWorker()
  await (await take.applyAsync({ args: [sent as TaskValue] })).get()
  expect(received).toStrictEqual(expected)
})

test('a None for a required value is reported as what it is', async () => {
  const { app } = await servedApp()
  const take = app.task('take', z.tuple([z.string()]), () => null)
  await expect(take.applyAsync({ args: [null] })).rejects.toThrow('received null')
})

test.each(['json', 'msgpack', 'yaml'])('%s carries instances as JSON.stringify does', async (serializer) => {
  class Secret {
    text = 'hidden'
    toJSON = () => '***'
  }
  class User {
    id = 7
    password = new Secret()
  }
  const { app, startWorker } = await servedApp({ accept: ['json', 'msgpack', 'yaml'] })
  const schema = z.object({ id: z.number(), password: z.string() })
  const save = app.task('save', schema, (given) => [given, new User()], { serializer })
  await startWorker()
  const sent = { id: 7, password: '***' }
  expect(await (await app.sendTask('save', [], new User(), { serializer })).get()).toEqual([sent, sent])
  for (const lost of [new Map(), new Error('no'), Promise.resolve()])
    await expect(app.sendTask(save.name, [{ lost }], {}, { serializer })).rejects.toMatchObject({
      code: 'BROKER_MESSAGE_UNENCODABLE',
    })
})

test('invalid values are not sent, unless the task opts out of the check', async () => {
  const { app, broker } = await servedApp()
  const schema = z.tuple([z.bigint()])
  const call = { args: [1.5] }
  await expect(app.task('checked', schema, () => null).applyAsync(call)).rejects.toThrow('arg1: ')
  await app.task('unchecked', schema, () => null, { typing: false }).applyAsync(call)
  expect(await broker.depths(['celery'])).toMatchObject([{ messages: 1 }])
})

test('anything but a Standard Schema is rejected', async () => {
  const { app } = await servedApp()
  expect(() => app.task('job', {} as TaskSchema, () => null)).toThrow('is not a Standard Schema')
})

test('rate limits may spell out their unit, and unreadable ones are rejected at declaration', async () => {
  expect(['120/min', '2/second', '7200/hours', '172800/d'].map(tasksPerSecond)).toEqual([2, 2, 2, 2])
  const { app } = await servedApp()
  for (const rateLimit of ['1/month', '10 per s', -1])
    expect(() => app.task('job', none, () => null, { rateLimit })).toThrow(
      expect.objectContaining({
        details: { problems: [{ path: 'rateLimit', message: expect.stringContaining('10/s') }] },
      }),
    )
})

test.each([
  ['throws', () => JSON.parse('{') as unknown],
  ['rejects', async () => JSON.parse('{') as unknown],
])('when a handler %s and retryFor throws too, the task fails with both errors', async (_, handler) => {
  const { app, startWorker } = await servedApp()
  const retryFor = (): boolean => {
    throw new RangeError('no status')
  }
  await startWorker()
  const result = await app.task('job', none, handler, { retryFor }).delay()
  await expect(result.get()).rejects.toMatchObject({
    name: 'SyntaxError',
    traceback: expect.stringContaining('RangeError: no status'),
  })
})

test('a failure is logged as an error with its message, stack and cause', async () => {
  const { app, logs, startWorker } = await servedApp()
  const send = (): never => {
    throw new Error('mail not sent', { cause: new Error('bad credentials') })
  }
  await startWorker()
  await app.task('mail', none, send, { ignoreResult: true }).delay()
  const traceback = expect.stringMatching(/at .*send[^]*Caused by: Error: bad credentials/)
  await expect
    .poll(() => logs)
    .toMatchObject([{ level: 'error', task: 'mail', reason: 'mail not sent', traceback }])
})
