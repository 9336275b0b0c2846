import { silentLogger } from '@celeriac/runtime'
import { Celeriac, chord } from '@celeriac/tasks'
import { createTestDatabase, useTestRedis } from '@celeriac/testkit'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { jsonOutputs, runCommandLine } from '../../src/index.ts'
import { recordedIo } from '../cli-harness.ts'

const patience = { timeout: 20_000 }

async function setUp(store: string) {
  const [redis, database] = [await useTestRedis(), store === 'Redis' ? null : await createTestDatabase()]
  const broker = `${redis.url}?global_keyprefix=${redis.keyPrefix}`
  const backend = database?.url ?? broker
  const app = new Celeriac({ broker, backend, logger: silentLogger() })
  onTestFinished(async () => {
    await app.stop()
    await Promise.all([redis.close(), database?.drop()])
  })
  const runLine = async (...args: string[]) => {
    const io = recordedIo()
    const interrupt = { signal: () => new AbortController().signal, isInterrupted: () => false }
    const code = await runCommandLine([...args, '--broker-url', broker, '--result-backend', backend], {
      io,
      interrupt,
    })
    return { code, out: io.outLines.join('\n'), err: io.errLines.join('\n') }
  }
  const run = (...args: string[]) => runLine('task', ...args)
  const json = async (name: string, ...args: string[]) =>
    jsonOutputs[`task ${name}`].schema.parse(JSON.parse((await run(name, ...args, '--json')).out))
  return { app, broker, run, runLine, json }
}

test.each(['Redis', 'PostgreSQL'])(
  'a failed flow is listed and finished without a scheduler, on %s',
  async (store) => {
    const { app, run, json } = await setUp(store)
    const [ran, finished, broken] = [[], [], new Set([2, 3])]
    const part = app.task('part', z.tuple([z.number()]), ([n]) => {
      ran.push(n)
      if (broken.has(n)) throw new RangeError(`no ${n}`)
      return n
    })
    const finish = app.task('finish', z.tuple([z.any()]), ([values]) => finished.push(values))
    const fanOut = (_, context) => context.replace(chord([part.s(1), part.s(2), part.s(3)], finish.s()))
    const sync = app.task('sync', z.tuple([]), fanOut, { unique: { for: 0 } })
    await app.worker()
    const { id } = await sync.delay()
    const list = async (...args: string[]) => (await json('list', ...args)).items
    await expect.poll(list, patience).toHaveLength(3)
    const { next_cursor: cursor } = await json('list', '--limit', '2')
    expect(await list('--cursor', cursor)).toHaveLength(1)
    const [third] = await list('--error', 'NO 3')
    expect(third).toMatchObject({ name: 'part', args: '[3]', state: 'failed' })
    expect((await run('list', '--state', 'running')).err).toContain('only failed and rejected')
    expect((await run('retry', '--all')).err).toContain('would retry 3 calls')
    expect((await run('retry', 'nobody')).out).toContain('not_found')

    broken.delete(2)
    expect((await run('retry', third.id, '--args', '[4]')).code).toBe(0)
    const [{ retried_as: retryId }] = (await json('retry', third.id)).items
    expect((await run('show', third.id)).out).toBe(`retried as ${retryId}`)
    expect((await json('retry', '--name', 'sync', '--yes')).items).toMatchObject([{ id, outcome: 'retried' }])
    await expect.poll(() => finished, patience).toEqual([[1, 2, 4]])
    expect((await json('retry', id)).items).toMatchObject([{ reason: 'already_retried' }])
    expect([ran.toSorted((a, b) => a - b), (await run('list')).out]).toEqual([
      [1, 2, 2, 3, 4],
      'no failures match',
    ])
    await expect((await sync.delay()).get({ timeout: 20 })).rejects.toThrow('no 3')
    expect(ran).toHaveLength(8)
  },
)

test('a durable call is shown, gets its event, and goes on after its last step when it is retried', async () => {
  const { app, run, json } = await setUp('Redis')
  let [created, isBroken] = [0, true]
  const onboard = async (_, context) => {
    await context.step('create', () => ++created)
    const form = await context.waitFor('form', { timeout: 600 })
    return context.step('save', () => (isBroken ? Promise.reject(new RangeError('no room')) : form))
  }
  const task = app.task('onboard', z.tuple([]), onboard, { durable: true })
  await app.worker()
  const { id } = await task.delay()
  const show = async () => (await run('show', id)).out
  await expect.poll(show, patience).toMatch(/create +step +succeeded[^]*form +waitFor +waiting/)
  expect((await run('emit', 'form', 'pro')).err).toContain('not valid JSON')
  expect(await json('emit', 'form', '{"plan": "pro"}')).toEqual({ is_new: true })
  expect(await json('emit', 'form')).toEqual({ is_new: false })
  await expect.poll(show, patience).toMatch(/RangeError: no room[^]*save +step +failed/)
  jsonOutputs['task show --import'].schema.parse(JSON.parse((await run('show', id, '--json')).out))
  isBroken = false
  const [{ retried_as: retryId }] = (await json('retry', id)).items
  expect([await app.result(retryId).get({ timeout: 20 }), created]).toEqual([{ plan: 'pro' }, 1])
  expect(await show()).toContain(`retried as ${retryId}`)
})

test('a call that a limit holds says so', async () => {
  const { app, run } = await setUp('Redis')
  const task = app.task('rare', z.tuple([]), () => 1, { rate: { limit: '1/h' } })
  await app.worker()
  await (await task.delay()).get({ timeout: 20 })
  const { id } = await task.delay()
  await expect.poll(async () => (await run('show', id)).out, patience).toMatch(/waiting\nwaits for: a limit/)
})

test('callers that declare no tasks count a sleeping call without a worker', async () => {
  const { app, broker, runLine } = await setUp('Redis')
  const nap = app.task('nap', z.tuple([]), (_, context) => context.waitFor('bell'), { durable: true })
  const caller = new Celeriac({ broker })
  onTestFinished(() => caller.stop())
  await app.worker()
  await nap.delay()
  await expect.poll(() => caller.metrics(), patience).toContain('task_queue_sleeping{queue="celery"} 1')
  await app.stop()
  const count = (...args: string[]) => runLine('queue', 'counts', ...args)
  const [own, other] = await Promise.all([count('celery'), count('other')])
  expect(own.out).toMatch(/limited +0[^]*sleeping +1/)
  expect(other.out).toMatch(/running +0\npaused/)
  expect((await count('celery', '--import', './tasks.mjs')).err).toContain('has its own URLs')
})

test('an imported application lists its waiting calls, its failures by tag, and its schedules', async () => {
  const { broker } = await setUp('Redis')
  const folder = await mkdtemp(join(import.meta.dirname, 'tmp-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const module = join(folder, 'tasks.mjs')
  await writeFile(
    module,
    `import { Celeriac } from '@celeriac/tasks'
    import { z } from 'zod'
    export const app = new Celeriac({ broker: ${JSON.stringify(broker)} })
    const flow = async ([team], context) => team === 'b' ? context.waitFor('paid') : Promise.reject(new Error('no'))
    app.task('flow', z.tuple([z.string()]), flow, { durable: true, tags: ([team]) => [team, 'x\\u001b[8m'] })
    app.task('digest', z.tuple([]), () => 1, { schedule: { cron: '0 2 1 1 *' } })`,
  )
  const { app } = await import(module)
  onTestFinished(() => app.stop())
  await app.worker()
  const [failed, waiting] = [await app.sendTask('flow', ['a']), await app.sendTask('flow', ['b'])]
  const delayed = await app.sendTask('flow', ['c'], {}, { countdown: 600 })
  await expect.poll(() => app.findCall(waiting.id), patience).toMatchObject({ state: 'waiting' })
  await expect.poll(async () => (await app.failures().next()).value?.id, patience).toBe(failed.id)
  await app.stop()
  const run = async (...args: string[]) => {
    const io = recordedIo()
    const interrupt = { signal: () => new AbortController().signal, isInterrupted: () => false }
    await runCommandLine([...args, '--import', module], { io: { ...io, columns: 200 }, interrupt })
    return [...io.outLines, ...io.errLines].join('\n')
  }
  expect(await run('task', 'list', '--tag', 'a')).toMatch(/failed .*a, x\\u001b/)
  expect(await run('task', 'list', '--tag', 'b')).toMatch(/^no failures match\nreading redis:/)
  expect(await run('task', 'list', '--state', 'waiting', '--tag', 'b')).toMatch(
    /flow +waiting .*waits for event/,
  )
  const page = JSON.parse(await run('task', 'list', '--state', 'waiting', '--json'))
  expect(jsonOutputs['task list'].schema.parse(page).items).toMatchObject([{ id: waiting.id }])
  expect(await run('task', 'show', delayed.id)).toBe('flow: delayed\narguments: ["c"]\ntags: c, x\\u001b[8m')
  expect(await run('schedules', 'list')).toMatch(/digest +0 2 1 1 \* UTC/)
})
