import { setImmediate } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { limitedApp } from '../limits/limited-app.ts'

const minute = 60_000
const isLeft = ({ msg }) => msg.includes('waits for a newer worker')

/** The versions of a fleet have the same handler, unless `differs`. The change is then in a function that it calls. */
async function fleet({ differs = false, appOptions = {}, ...options } = {}) {
  const rig = await limitedApp()
  const ran: string[] = []
  const deploy = async (version, flow, { schema = z.object({ id: z.any() }), ...own } = {}) => {
    const app = await rig.createApp({ limitStore: rig.limitStore, ...appOptions })
    const run = (args, ctx) => {
      const note = (name) => ctx.step(name, () => void ran.push(`${name}@${version}`))
      return flow({ ...ctx, args, note })
    }
    const handler = differs && version === 2 ? async (args, ctx) => run(args, ctx) : run
    app.task('other', schema, handler, { durable: true })
    if (flow) app.task('flow', schema, handler, { durable: true, ...options, ...own })
    const { worker, broker } = await rig.startWorker(4, app)
    // The first durable call loads a module, which takes real time.
    await import('../../src/durable/handler-steps.ts')
    return { app, stop: () => worker.stop(), kill: () => broker.stop().then(() => worker.abort()) }
  }
  const pass = (ms) => rig.pass(ms, ms > minute ? 5_000 : 250)
  const call = async (id = 1) => {
    const result = await rig.app.sendTask('flow', [], { id })
    await pass(250)
    return result
  }
  return { ...rig, ran, deploy, call, pass }
}

const held = async ({ note, sleep }) => [await note('hold'), await sleep('pause', 5), await note('release')]
const sleeps = ({ sleep }) => sleep('pause', 5)
const raise = () => Promise.reject(new RangeError('old'))

describe.each([false, true])('with differing handlers: %s', (differs) => {
  it.each([
    ['returns', sleeps],
    ['runs a later step', (ctx) => sleeps(ctx).then(() => ctx.note('removed'))],
    ['waits for ever', (ctx) => ctx.waitFor('never')],
    ['fails', raise],
    ['retries', (ctx) => ctx.retry({ countdown: 0, maxRetries: 1 })],
    ['replaces itself', (ctx) => ctx.replace({ task: 'celery.ping', args: [], kwargs: {}, options: {} })],
    ['uses the name for another kind', (ctx) => ctx.sleep('hold', 1)],
    ['needs another argument', sleeps, { schema: z.object({ id: z.any(), old: z.string() }) }],
    ['is not durable', () => 'done', { durable: false, concurrency: { max: 9 } }],
    ['lacks the task', null],
  ])('leaves a call to newer code if the old code %s', async (what, old, own) => {
    const { deploy, call, pass, ran, logs } = await fleet({ differs })
    await (await deploy(1, old, own)).stop()
    const first = await deploy(2, held)
    const result = await call()
    await first.stop()
    await deploy(1, old, own)
    await pass(8_000)
    expect([await result.status(), logs.filter(isLeft).length]).toEqual(['PENDING', 1])
    // With equal handlers, a wait that only the old code has looks like one that the new code has removed.
    if (what === 'waits for ever' && !differs) return
    await deploy(2, held)
    await pass(5_000)
    expect([await result.status(), ran]).toEqual(['SUCCESS', ['hold@2', 'release@2']])
  })

  it('shows that a call waits for other code, and not for its step', async () => {
    const { deploy, call, pass } = await fleet({ differs })
    await (await deploy(1, sleeps)).stop()
    const first = await deploy(2, (ctx) => held(ctx).then(() => ctx.waitFor('never')))
    const { id } = await call()
    await first.stop()
    const { app } = await deploy(1, sleeps)
    await pass(8_750)
    const waitsFor = [{ kind: 'code', name: null, since: expect.any(Date) }]
    expect(await app.findCall(id)).toMatchObject({ state: 'waiting', dueAt: null, waitsFor })
    await deploy(2, (ctx) => held(ctx).then(() => ctx.waitFor('never')))
    await pass(5_000)
    expect(await app.findCall(id)).toMatchObject({ state: 'waiting', waitsFor: [{ kind: 'event' }] })
  })

  it('leaves a call whose new step had only begun when its worker died', async () => {
    const { deploy, call, pass, ran, app } = await fleet({ differs })
    await (await deploy(1, sleeps)).stop()
    const first = await deploy(2, ({ step }) => step('hold', () => new Promise(() => {})))
    const result = await call()
    const journal = (await app.forWorker()).limits.journal.inMemory
    const read = async () => JSON.stringify(await journal.readJournals(await journal.findJournals('call:')))
    if (!differs) await expect.poll(read, { timeout: 60_000 }).toContain('hold')
    await first.kill()
    await deploy(1, () => 'done')
    await pass(3_000)
    expect(await result.status()).toBe('PENDING')
    await deploy(2, held)
    await pass(12_000)
    expect(ran).toEqual(['hold@2', 'release@2'])
  })

  it('leaves the retry of a call that newer code has begun', async () => {
    const { deploy, call, pass } = await fleet({ differs, retryFor: [RangeError], defaultRetryDelay: 2 })
    const old = ({ note }) => note('charge')
    await (await deploy(1, old)).stop()
    const first = await deploy(2, (ctx) => ctx.note('hold').then(() => ctx.step('charge', raise)))
    const result = await call()
    await first.stop()
    await deploy(1, old)
    await pass(5_000)
    expect(await result.status()).toBe('RETRY')
  })

  it('goes on after a rollback, with one wait and one warning', async () => {
    const { deploy, call, pass, ran, logs } = await fleet({ differs, appOptions: { waitForNewerWorker: 10 } })
    const old = async (ctx) => [await sleeps(ctx), await ctx.sleep('more', 1), await ctx.note('end')]
    await (await deploy(1, old)).stop()
    const first = await deploy(2, held)
    const result = await call()
    await first.stop()
    await deploy(1, old)
    await pass(14_000)
    expect(ran).toEqual(['hold@2'])
    await pass(6_000)
    expect([await result.status(), logs.filter(isLeft).length]).toEqual(['SUCCESS', 1])
  })

  it('runs an added step at once', async () => {
    const { deploy, call, pass, ran } = await fleet({ differs })
    const first = await deploy(1, sleeps)
    await call()
    await first.stop()
    await deploy(2, (ctx) => ctx.note('check').then(() => held(ctx)))
    await pass(7_000)
    expect(ran).toEqual(['check@2', 'hold@2', 'release@2'])
  })
})

it.each([
  ['adds only a later step', sleeps, (ctx) => sleeps(ctx).then(() => ctx.note('release'))],
  ['removes a step', (ctx) => ctx.note('removed').then(() => sleeps(ctx)), sleeps],
])('keeps old code away from a call of a handler that %s', async (_what, old, changed) => {
  const { deploy, call, pass, ran } = await fleet({ differs: true })
  await (await deploy(1, old)).stop()
  const first = await deploy(2, changed)
  const result = await call()
  await first.stop()
  await deploy(1, old)
  await pass(7_000)
  expect([await result.status(), ran]).toEqual(['PENDING', []])
})

it.each([{}, { unique: { for: 0, key: () => 'all' } }, { concurrency: { max: 1, ordered: true } }])(
  'reaches the one new worker among many, and keeps its key and its order: %j',
  async (options) => {
    const { deploy, call, pass, ran } = await fleet(options)
    const flow = (ctx) => (ctx.args.id === 1 ? held(ctx) : ctx.note('second'))
    const first = await deploy(2, flow)
    await call(1)
    await first.stop()
    const old = (ctx) => (ctx.args.id === 1 ? sleeps(ctx) : ctx.note('second'))
    const key = ({ old: name }) => name
    const picky = { schema: z.object({ id: z.any(), old: z.string() }) }
    if (options.unique) await deploy(1, old, { ...picky, unique: { for: 0, key } })
    const lacking = options.concurrency && (await deploy(1, null))
    await pass(6_000)
    if (lacking) await lacking.stop()
    for (let count = 0; count < 4; count++) await deploy(1, old)
    await deploy(2, flow)
    if (options.unique || options.concurrency) await call(2)
    await pass(20_000)
    expect(ran.map((each) => each.replace(/second@./, 'second'))).toEqual([
      'hold@2',
      'release@2',
      ...(options.concurrency ? ['second'] : []),
    ])
  },
)

it('lets the journal decide if the old code has first started after the new', async () => {
  const { deploy, call, pass, ran } = await fleet({ differs: true })
  const first = await deploy(2, held)
  await call()
  await first.stop()
  await deploy(1, (ctx) => sleeps(ctx).then(() => ctx.note('removed')))
  await pass(8_000)
  await deploy(2, held)
  await pass(5_000)
  expect(ran).toEqual(['hold@2', 'release@2'])
})

it('begins a new wait after newer code has run the call again', async () => {
  const { deploy, call, pass, ran } = await fleet({ appOptions: { waitForNewerWorker: 10 } })
  const flow = async (ctx) => [await ctx.note('hold'), await sleeps(ctx), await ctx.sleep('more', 15)]
  for (const [version, ms] of [
    [2, 0],
    [1, 6_000],
    [2, 3_000],
    [1, 18_000],
  ]) {
    const worker = await deploy(
      version,
      version === 2 ? (ctx) => flow(ctx).then(() => ctx.note('release')) : sleeps,
    )
    await (ms === 0 ? call() : pass(ms))
    await worker.stop()
  }
  await deploy(2, (ctx) => flow(ctx).then(() => ctx.note('release')))
  await pass(3_000)
  expect(ran).toEqual(['hold@2', 'release@2'])
})

it('wakes the calls of a durable task that is declared after its worker has started', async () => {
  const { app, startWorker, pass } = await limitedApp()
  await startWorker()
  const task = app.task('late', z.tuple([]), (_, ctx) => sleeps(ctx), { durable: true })
  await import('../../src/durable/handler-steps.ts')
  const result = await task.delay()
  await pass(6_000, 500)
  expect(await result.status()).toBe('SUCCESS')
})

describe('unchanged code does not wait', () => {
  it('for the steps before a retry with other arguments', async () => {
    const { deploy, call, pass, logs } = await fleet()
    await deploy(1, async ({ args: { id }, note, retry }) => {
      await note(`page ${id}`)
      if (id < 3) await retry({ kwargs: { id: id + 1 }, countdown: 0 })
    })
    const result = await call()
    await pass(1_000)
    expect([await result.status(), logs.filter(isLeft)]).toEqual(['SUCCESS', []])
  })

  it('if its handler returns early after I/O outside steps', async () => {
    const { deploy, call, pass, logs } = await fleet()
    let isDeleted = false
    await deploy(1, async (ctx) => {
      await setImmediate().then(() => setImmediate())
      if (!isDeleted) await held(ctx)
    })
    const result = await call()
    await pass(1_000)
    isDeleted = true
    await pass(6_000)
    expect([await result.status(), logs.filter(isLeft)]).toEqual(['SUCCESS', []])
  })

  it('after the store has lost the list of versions', async () => {
    const { deploy, call, pass, app } = await fleet()
    await deploy(1, held)
    const journal = (await app.forWorker()).limits.journal.inMemory
    for (const key of await journal.findJournals('code:'))
      await journal.writeJournals([{ key, run: 'code', action: 'release', entries: [], keepMs: 1 }])
    await pass(2_000)
    const restarted = await deploy(1, held)
    const results = [await call(), await call(), await call()]
    await restarted.stop()
    await pass(6_000)
    expect(await Promise.all(results.map((each) => each.status()))).toEqual(Array(3).fill('SUCCESS'))
  })
})
