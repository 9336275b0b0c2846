import { randomUUID } from 'node:crypto'
import { expect, it } from 'vitest'
import { z } from 'zod'
import '../../src/durable/handler-steps.ts'
import { limitedApp } from '../limits/limited-app.ts'

class Money {
  readonly #cents: number
  constructor(cents: number) {
    this.#cents = cents
  }
  get cents() {
    return this.#cents
  }
}

const ref = z.string().default(() => randomUUID())
const twoSleeps = async (ctx) => [await ctx.sleep('one', 1), await ctx.sleep('two', 1)]

async function setup(flow = twoSleeps) {
  const rig = await limitedApp()
  const seen = []
  let worker
  const deploy = async (schema, options = {}) => {
    await worker?.stop()
    const app = await rig.createApp({ limitStore: rig.limitStore, waitForNewerWorker: 0 })
    app.task('flow', schema, (args, ctx) => (seen.push(args), flow(ctx, args)), { durable: true, ...options })
    worker = (await rig.startWorker(4, app)).worker
  }
  const call = async (kwargs, args = []) => {
    const result = await rig.app.sendTask('flow', args, kwargs)
    await rig.pass(200)
    return result
  }
  const journal = (await rig.app.forWorker()).limits.journal.inMemory
  return { ...rig, seen, deploy, call, journal, finish: () => rig.pass(3_000, 250) }
}

it.each([{}, { unique: { for: 0 } }, { concurrency: { max: 1, key: (args) => args.ref } }])(
  'keeps defaults and transforms, and outlasts refinements, with %j',
  async (options) => {
    const { seen, deploy, call, finish, clock } = await setup()
    const price = z.int().transform((cents) => new Money(cents))
    await deploy(
      z.object({
        ref,
        at: z.date().refine((at) => at.getTime() > clock.now()),
        made: z.date().default(() => new Date(Math.random() * 1e12)),
        lines: z.array(z.object({ ref, price, name: z.string().trim() })),
        big: z.bigint(),
        file: z.instanceof(Buffer),
      }),
      options,
    )
    const lines = [{ name: ' a ', extra: 1, price: 5 }]
    const result = await call({ file: Buffer.from('hi'), big: 5n, lines, at: new Date(clock.now() + 500) })
    await finish()
    expect([await result.status(), seen.length, seen[2].lines[0].price.cents]).toEqual(['SUCCESS', 3, 5])
    expect(seen[2]).toStrictEqual(seen[0])
    expect(JSON.stringify(seen[2].lines)).toBe(JSON.stringify(seen[0].lines))
  },
)

it.each([{}, { concurrency: { max: 1, key: ({ id }) => id } }])(
  'drops removed fields, and keeps the defaults of new ones, with %j',
  async (options) => {
    const { seen, deploy, call, finish } = await setup()
    const [id, old] = [z.string(), z.string()]
    await deploy(z.object({ old, id, ref, user: z.strictObject({ ref, old }), day: z.string() }), options)
    const result = await call({ user: { old: 'x' }, day: '2027-01-01' }, ['x', 'id'])
    const user = z.strictObject({ ref, added: ref })
    await deploy(z.object({ id: id.min(9), ref, added: ref, user, day: z.coerce.date() }), options)
    await finish()
    const kept = { id: 'id', ref: seen[0].ref, user: seen[0].user, day: new Date('2027-01-01') }
    expect([await result.status(), seen[1]]).toMatchObject(['SUCCESS', kept])
    expect([seen[2], seen[2].old, typeof seen[2].user.added]).toEqual([seen[1], undefined, 'string'])
  },
)

it('fails a waiting call that lacks a new required field', async () => {
  const { deploy, call, finish } = await setup()
  await deploy(z.object({}))
  const result = await call({})
  await deploy(z.object({ needed: z.string() }))
  await finish()
  expect(JSON.stringify(await result.meta())).toMatch(/ValidationError.*needed/)
})

it('keeps the input of a tuple, and does not count a large one in the journal', async () => {
  const { seen, deploy, call, finish } = await setup(async (ctx) => {
    await ctx.step('big', () => 'x'.repeat(4_100_000))
    await ctx.sleep('pause', 1)
  })
  await deploy(z.tuple([z.string().toUpperCase(), ref]))
  const result = await call({}, ['x'.repeat(200_000)])
  await finish()
  expect([await result.status(), seen[1]]).toEqual(['SUCCESS', seen[0]])
})

it('keeps the input through retries, unless they bring other arguments', async () => {
  const { app, seen, deploy, call, finish } = await setup((ctx, { id }) =>
    ctx.retry({
      countdown: 0,
      maxRetries: 2,
      ...(ctx.request.retries === 1 && id === 1 && { kwargs: { id: 2 } }),
    }),
  )
  await deploy(z.object({ id: z.int(), ref }))
  await call({ id: 1 })
  for (const given of [{}, { kwargs: { id: 3 } }]) {
    await finish()
    for await (const failure of app.failures()) await failure.retry(given)
  }
  await finish()
  const refs = [...new Set(seen.map((args) => args.ref))]
  expect(seen.map((args) => `${args.id}${'abcd'[refs.indexOf(args.ref)]}`).join(' ')).toBe(
    '1a 1a 2b 2b 2b 2b 3c 3c 3c',
  )
})

/** Writes journals as release 0.5.0 did, until the function that it returns is called. */
function writeOldJournals(journal) {
  const write = journal.writeJournals.bind(journal)
  const strip = ({ name, value }) =>
    name === 'call'
      ? [{ name, value: JSON.stringify({ ...JSON.parse(value), input: undefined, version: undefined }) }]
      : name.startsWith('note')
        ? []
        : [{ name, value }]
  journal.writeJournals = (writes) =>
    write(writes.map((each) => ({ ...each, entries: each.entries.flatMap(strip) })))
  return () => (journal.writeJournals = write)
}

it('applies a check of the whole object to a call whose journal has no input', async () => {
  const { seen, deploy, call, finish, journal } = await setup()
  const upgrade = writeOldJournals(journal)
  await deploy(z.object({ id: z.string() }).overwrite(({ id }) => ({ id: id.toUpperCase() })))
  await call({ id: 'id' })
  upgrade()
  await finish()
  expect(seen).toEqual(Array(3).fill({ id: 'ID' }))
})

it('goes on at once with a call whose journal has neither an input nor a version', async () => {
  const { seen, deploy, call, finish, journal, logs } = await setup()
  const upgrade = writeOldJournals(journal)
  await deploy(z.object({ old: z.string(), id: z.string() }))
  const result = await call({ old: 'x', id: 'id' })
  upgrade()
  await deploy(z.object({ id: z.string().min(9), ref }))
  await finish()
  expect([await result.status(), seen[2], logs]).toEqual(['SUCCESS', seen[1], []])
})

it('takes a schema that makes a new schema for each level', async () => {
  const { seen, deploy, call, finish } = await setup()
  const tree = () =>
    z.object({
      ref,
      lazy: z.lazy(tree).optional(),
      get left() {
        return tree().optional()
      },
      get right() {
        return tree().optional()
      },
    })
  await deploy(tree())
  const result = await call({ left: { right: {}, lazy: {} } })
  await finish()
  expect([await result.status(), seen[2]]).toEqual(['SUCCESS', seen[0]])
})

it('keeps what a check of the whole object has made of it', async () => {
  const { seen, deploy, call, finish, clock } = await setup()
  await deploy(
    z
      .looseObject({ name: z.string(), until: z.number() })
      .overwrite((args) => ({ ...args, name: args.name.toUpperCase(), added: randomUUID() }))
      .refine(({ until }) => until > clock.now()),
  )
  const result = await call({ name: 'a', until: clock.now() + 500 })
  await finish()
  expect([await result.status(), seen[2]]).toEqual(['SUCCESS', seen[0]])
})
