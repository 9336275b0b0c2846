import { AppError } from '@celeriac/core'
import { expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import { limitedApp } from '../limits/limited-app.ts'

async function setup(handler, options = {}) {
  const rig = await limitedApp()
  const ran: string[] = []
  const note = (ctx) => (name) => ctx.step(name, () => (ran.push(name), name))
  const flow = rig.app.task('flow', z.tuple([]), (_, ctx) => handler({ ...ctx, note: note(ctx) }), {
    durable: true,
    ...options,
  })
  const journal = (await rig.app.forWorker()).limits.journal.inMemory
  const write = journal.writeJournals.bind(journal)
  /** Calls `then` with each write, after the store has applied it and before the worker hears of that. */
  const afterWrite = (then) => {
    journal.writeJournals = async (writes) => {
      const answers = await write(writes)
      for (const each of writes) await then(each)
      return answers
    }
  }
  return { ...rig, flow, ran, journal, write, afterWrite }
}

const threeSteps = async ({ note, waitFor }) => [await note('a'), await waitFor('go'), await note('b')]
const cases = [{}, { unique: { for: 0 } }].flatMap((options) =>
  ['open', 'append', 'release', 'resumed'].map((action) => [action, options]),
)

it.each(cases)('goes on when its worker dies right after %s, with %j', async (fatal, options) => {
  const { app, flow, ran, afterWrite, startWorker, pass } = await setup(threeSteps, options)
  const { worker, broker } = await startWorker()
  let death
  afterWrite(async ({ action }) => {
    if (action !== fatal || death !== undefined) return
    await broker.stop()
    death = worker.abort()
    throw new AppError('STORE_UNAVAILABLE', 'the answer is lost')
  })
  const result = await flow.delay()
  await pass(1_000)
  // The first durable call loads a module, which takes real time.
  await expect.poll(() => death !== undefined || ran.length > 0, { timeout: 60_000 }).toBe(true)
  await pass(1_000)
  await app.emit('go', 1)
  await pass(1_000)
  await startWorker()
  await pass(70_000, 2_000)
  expect(death).toBeDefined()
  expect([(await result.meta())?.result, ran]).toEqual([
    ['a', 1, 'b'],
    ['a', 'b'],
  ])
})

it.each([{}, { unique: { for: 0 } }])(
  'survives a frozen run that takes the journal late and dies, with %j',
  async (options) => {
    const { app, flow, ran, write, afterWrite, startWorker, pass, logs } = await setup(threeSteps, options)
    let thaws = 0
    afterWrite(
      ({ action, key }) =>
        action === 'append' &&
        thaws++ === 0 &&
        write([{ action: 'open', key, run: 'frozen', entries: [], keepMs: 1e9 }]),
    )
    await startWorker()
    await app.emit('go', 1)
    const result = await flow.delay()
    await pass(1_000)
    expect([ran, logs.at(-1)?.msg]).toEqual([['a'], expect.stringContaining('taken over')])
    await pass(120_000, 2_000)
    expect([(await result.meta())?.result, ran]).toEqual([
      ['a', 1, 'b'],
      ['a', 'b'],
    ])
  },
)

it('starts no step after a freeze in which another run has taken the journal', async () => {
  let key
  let hasFrozen = false
  const { flow, ran, write, afterWrite, startWorker, pass, logs } = await setup(async ({ note }) => {
    await note('a')
    if (!hasFrozen) {
      hasFrozen = true
      await write([{ action: 'open', key, run: 'successor', entries: [], keepMs: 1e9 }])
      const now = performance.now.bind(performance)
      const later = vi.spyOn(performance, 'now').mockImplementation(() => now() + 1_000)
      onTestFinished(() => later.mockRestore())
    }
    await note('b')
  })
  afterWrite((each) => (key = each.key))
  await startWorker()
  await flow.delay()
  await pass(1_000)
  expect([ran, logs.at(-1)?.msg]).toEqual([['a'], expect.stringContaining('taken over')])
})

it('fails instead of starting again when its journal is lost', async () => {
  const { app, flow, ran, write, afterWrite, startWorker, pass } = await setup(threeSteps)
  afterWrite((each) => each.action === 'resumed' && write([{ ...each, action: 'open', keepMs: 0 }]))
  await startWorker()
  const result = await flow.delay()
  await pass(1_000)
  await app.emit('go')
  await pass(1_000)
  expect([JSON.stringify(await result.meta()), ran]).toEqual([expect.stringContaining('is lost'), ['a']])
})

it('stays at the broker while the store refuses new journals', async () => {
  const { flow, ran, journal, write, startWorker, pass } = await setup(({ note }) => note('a'))
  journal.writeJournals = async (writes) => writes.map(() => ({ isAccepted: false, entries: [] }))
  const { worker } = await startWorker()
  await flow.delay()
  await pass(1_000)
  expect([ran, worker.counts().active]).toEqual([[], 0])
  journal.writeJournals = write
  await pass(9_000, 500)
  expect(ran).toEqual(['a'])
})

it('goes on after its last finished step each time that its failure is retried', async () => {
  const keys: string[] = []
  const { app, flow, ran, startWorker, pass } = await setup(async ({ note, step }) => {
    await note('a')
    await step('flaky', ({ key }) => (keys.push(key) < 3 ? Promise.reject(new Error('no')) : null))
    await note('b')
  })
  await startWorker()
  await flow.delay()
  for (let round = 0; round < 3; round++) {
    await pass(2_000)
    for await (const failure of app.failures()) await failure.retry()
  }
  expect([ran, keys.length, new Set(keys).size]).toEqual([['a', 'b'], 3, 1])
})
