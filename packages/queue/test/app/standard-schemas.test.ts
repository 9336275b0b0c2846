import { Celeriac } from '@celeriac/tasks'
import * as v from 'valibot'
import { describe, expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { z as z3 } from 'zod3'
import { signature } from '../../src/canvas/signature.ts'
import { createTestQueue } from '../../src/testing/index.ts'

async function inKit(options = {}) {
  const app = new Celeriac({ broker: 'memory://', ...options })
  const queue = await createTestQueue(app)
  onTestFinished(() => queue.stop())
  const seen: unknown[] = []
  const declare = (schema, more = {}) =>
    app.task(`t${app.taskNames.length}`, schema, (given) => void seen.push(given), more)
  return { app, queue, seen, declare }
}

const isKnown = async (name: string) => name !== 'nobody'
const ofZod = (lib) => ({
  user: lib.object({
    id: lib.number(),
    plan: lib.string().default('free'),
    home: lib.object({ city: lib.string() }).optional(),
  }),
  pair: lib.tuple([lib.number(), lib.string()]),
  either: lib.union([lib.object({ mail: lib.string() }), lib.object({ size: lib.bigint() }), lib.string()]),
  renaming: lib.object({ first: lib.string() }).transform(({ first }) => ({ name: first })),
  lookedUp: lib.object({ name: lib.string().refine(isKnown, 'is unknown') }),
  random: lib.object({ ref: lib.string().default(() => crypto.randomUUID()) }),
})
const libraries = {
  'zod 4': ofZod(z),
  'zod 3': ofZod(z3),
  Valibot: {
    user: v.object({
      id: v.number(),
      plan: v.optional(v.string(), 'free'),
      home: v.optional(v.object({ city: v.string() })),
    }),
    pair: v.tuple([v.number(), v.string()]),
    either: v.union([v.object({ mail: v.string() }), v.object({ size: v.bigint() }), v.string()]),
    renaming: v.pipe(
      v.object({ first: v.string() }),
      v.transform(({ first }) => ({ name: first })),
    ),
    lookedUp: v.objectAsync({ name: v.pipeAsync(v.string(), v.checkAsync(isKnown, 'is unknown')) }),
    random: v.object({ ref: v.optional(v.string(), () => crypto.randomUUID()) }),
  },
}

describe.each(Object.entries(libraries))('with %s', (_name, schemas) => {
  test('objects, tuples, unions and transforms reach the handler as the schema gives them', async () => {
    const { app, queue, seen, declare } = await inKit()
    const [user, either] = [declare(schemas.user), declare(schemas.either)]
    await user.delay({ id: 1 })
    await app.sendTask(user.name, [2], { home: null })
    await declare(schemas.pair).delay(1, 'a')
    for (const value of [{ mail: 'a' }, { size: 5n }, 'text']) await either.delay(value)
    await declare(schemas.renaming).delay({ first: 'a' })
    await queue.drain()
    expect(seen).toEqual([
      { id: 1, plan: 'free' },
      { id: 2, plan: 'free' },
      [1, 'a'],
      { mail: 'a' },
      { size: 5n },
      'text',
      { name: 'a' },
    ])
    await expect(user.delay({ id: 'x' })).rejects.toThrow(`the arguments of ${user.name} are not valid: id: `)
  })

  test('an asynchronous check runs in the caller and in the worker', async () => {
    const { app, queue, seen, declare } = await inKit()
    const task = declare(schemas.lookedUp, { concurrency: { key: ({ name }) => name, max: 1 } })
    await expect(task.delay({ name: 'nobody' })).rejects.toThrow('name: is unknown')
    await expect((await app.sendTask(task.name, [], { name: 'nobody' })).get()).rejects.toThrow(
      'name: is unknown',
    )
    await task.delay({ name: 'a', extra: 1 })
    await queue.drain()
    expect(seen).toEqual([{ name: 'a' }])
  })

  test('the caller drops the keys that the schema drops, at any depth', async () => {
    const { app, queue, declare } = await inKit()
    const task = declare(schemas.user)
    const home = new (class Home {
      city = 'Bern'
      key = 'secret'
    })()
    await task.delay({ id: 1, hash: 'secret', home: { city: 'Bern', key: 'secret' } })
    await app.apply(task.si({ id: 1, hash: 'secret', home }))
    expect(queue.enqueued().map(({ kwargs }) => kwargs)).toEqual(
      Array(2).fill({ id: 1, home: { city: 'Bern' } }),
    )
  })

  test('a worker waits with a key that a newer caller knows, but not with the nested extras of any caller', async () => {
    const { app, queue, seen, declare } = await inKit({ waitForNewerWorker: 60 })
    const { name } = declare(schemas.user)
    const home = { city: 'Bern', zip: '3000' }
    const newer = await app.applyMany([
      signature(name, [], { id: 1, nick: 'a' }),
      signature(name, [], { id: 2, home }, { headers: { celeriac_checked: name } }),
    ])
    await app.applyMany([signature(name, [], { id: 3, home })])
    await queue.advance(59)
    expect(await Promise.all(newer.map((each) => each.status()))).toEqual(['PENDING', 'PENDING'])
    await expect(newer[0].get()).rejects.toThrow('nick')
    await expect(newer[1].get()).rejects.toThrow('home.zip')
    expect(seen).toEqual([{ id: 3, plan: 'free', home: { city: 'Bern' } }])
  })

  test('a call by name is checked like delay, if the caller declares the task', async () => {
    const { app, queue, declare } = await inKit()
    const task = declare(schemas.user)
    const sent: unknown[] = []
    const kwargs = { id: 1, home: { city: 'Bern', key: 'secret' } }
    const headers = { trace: 'a' }
    app.use({ run: ({ kwargs, context }) => void sent.push([kwargs, context.request.headers]) })
    await app.sendTask(task.name, [], kwargs, { headers })
    await app.applyMany([app.signature(task.name, { kwargs, headers })])
    await app.apply(task.s().set({ headers }), { kwargs })
    await app.apply(task.si(kwargs), { headers })
    await app.apply(task.s({ id: 2, home: { city: 'Chur' } }), { kwargs, headers })
    await queue.drain()
    const marked = expect.objectContaining({ trace: 'a', celeriac_checked: task.name })
    expect(sent).toEqual(Array(5).fill([{ id: 1, home: { city: 'Bern' } }, marked]))
  })

  test('a call by name keeps a field that its caller does not know, so that the worker reports it', async () => {
    const { app, declare } = await inKit()
    const given = { id: 1, nick: 'a', home: { city: 'Bern' } }
    await expect((await app.sendTask(declare(schemas.user).name, [], given)).get()).rejects.toThrow('nick')
  })

  test('a durable call keeps its input, and an event takes such a schema too', async () => {
    const { app } = await inKit()
    const refs = new Set()
    const flow = async ({ ref }, ctx) => {
      refs.add(ref)
      await ctx.sleep('pause', 1)
      return ctx.waitFor('joined', { schema: schemas.user })
    }
    await app.emit('joined', { id: 1 })
    const result = await app.task('flow', schemas.random, flow, { durable: true }).delay()
    expect([await result.get(), refs.size]).toEqual([{ id: 1, plan: 'free' }, 1])
  })
})

test('keys that a schema keeps are sent, and a strict one refuses them', async () => {
  const { queue, seen, declare } = await inKit()
  const given = { id: 1, more: { a: 1 } }
  await declare(z.looseObject({ id: z.number() })).delay(given)
  await declare(v.looseObject({ id: v.number() })).delay(given)
  await declare(z.any().transform((raw) => ({ raw }))).delay(given)
  await declare(z.void()).delay()
  await expect(declare(z.strictObject({ id: z.number() })).delay(given)).rejects.toThrow(
    "t4 has no field 'more'",
  )
  await queue.drain()
  expect(seen).toEqual([given, given, { raw: given }, undefined])
})

test.each(['json', 'msgpack', 'yaml'])('a large number stays a number in %s', async (serializer) => {
  const { app } = await inKit({ serializer })
  const echo = app.task('echo', z.object({ n: z.number(), any: z.unknown() }), (given) => given)
  const given = { n: 1e16, any: [-(2 ** 63), 1e21, 2n ** 60n] }
  expect(await (await echo.delay(given)).get()).toEqual(given)
  expect(await (await app.sendTask('echo', [10n ** 16n, 0])).get()).toEqual({ n: 1e16, any: 0 })
})
