import { AsyncLocalStorage } from 'node:async_hooks'
import { chain, chord, group, type Middleware } from '@celeriac/tasks'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { servedApp } from './served-app.ts'

const none = z.tuple([])

test('the middleware that is added first is the outermost, around calls and around runs', async () => {
  const { app, startWorker } = await servedApp()
  const steps = []
  const named = (name: string): Middleware => ({
    async call({ task, args }, next) {
      steps.push(`${name} calls ${task}${JSON.stringify(args)}`)
      await next()
    },
    async run({ args }, next) {
      steps.push(`${name} runs ${JSON.stringify(args)}`)
      steps.push(`${name} got ${String(await next())}`)
    },
  })
  app.use(named('outer'))
  const double = app.task('double', z.tuple([z.number()]), ([x]) => x * 2)
  app.use(named('inner'))
  const result = await double.delay(4)
  await startWorker()
  expect(await result.get()).toBe(8)
  expect(steps).toEqual([
    'outer calls double[4]',
    'inner calls double[4]',
    'outer runs [4]',
    'inner runs [4]',
    'inner got 8',
    'outer got 8',
  ])
})

test('a header reaches every task of a canvas, and whatever those tasks call or are replaced with', async () => {
  const { app, startWorker } = await servedApp()
  const tenant = new AsyncLocalStorage<unknown>()
  app.use({
    call({ headers }, next) {
      headers['tenant'] = String(tenant.getStore())
      return next()
    },
    run: ({ context }, next) => tenant.run(context.request.headers['tenant'], next),
  })
  const seen = {}
  const note = app.task('note', z.tuple([z.string()]), ([name], { request }) => {
    seen[name] = [tenant.getStore(), request.headers['own']].join()
  })
  const spawn = app.task('spawn', none, async (_, context) => {
    await note.delay('delay')
    await context.apply(note.si('context'))
    await context.addToChord(note.si('added'))
    return context.replace(note.si('replacement'))
  })
  const fail = app.task('fail', none, () => Promise.reject(new Error('no')))
  await startWorker()
  await tenant.run('acme', async () => {
    const header = [note.si('member').set({ headers: { own: 'a' } }), spawn.si()]
    await app.apply(chain(note.si('first').link(note.si('link')), chord(header, note.si('body'))))
    await app.applyMany([group(note.si('grouped'))])
    await fail.applyAsync({ linkError: note.si('errback') })
    await note.applyAsync({ args: ['option'], headers: { own: 'b' } })
    await note.applyAsync({ args: ['overridden'], headers: { tenant: 'other' } })
  })
  const plain = ['first', 'link', 'body', 'grouped', 'errback', 'delay', 'context', 'added', 'replacement']
  await expect
    .poll(() => seen)
    .toEqual({
      ...Object.fromEntries(plain.map((name) => [name, 'acme,'])),
      member: 'acme,a',
      option: 'acme,b',
      overridden: 'other,',
    })
})

test('a canvas passes the middleware once under the name of its kind, and a retry does not pass it', async () => {
  const { app, startWorker } = await servedApp()
  const names = []
  app.use({ call: ({ task }, next) => (names.push(task), next()) })
  const flaky = app.task('flaky', none, (_, context) =>
    context.request.retries === 0 ? context.retry({ countdown: 0 }) : null,
  )
  await startWorker()
  const steps = [flaky.si(), flaky.si()]
  for (const canvas of [chain(...steps), group(...steps), chord(steps, flaky.si())])
    await (await app.apply(canvas)).get()
  expect(names).toEqual(['celery.chain', 'celery.group', 'celery.chord'])
})

test('a call of a handler passes the middleware once, and names its parent', async () => {
  const { app, startWorker } = await servedApp()
  const calls = []
  app.use({ call: ({ task, parent }, next) => (calls.push([task, parent?.task]), next()) })
  const child = app.task('child', none, () => null)
  const parent = app.task('parent', none, async () => void (await child.delay()))
  await startWorker()
  const result = await parent.delay()
  await result.get()
  expect(await result.children()).toHaveLength(1)
  expect(calls).toEqual([
    ['parent', undefined],
    ['child', 'parent'],
  ])
})

test.each([
  ['throws', () => Promise.reject(new Error('not on Fridays')), 'not on Fridays'],
  ['never calls next', () => undefined, 'without calling next()'],
])('nothing is sent, and the caller is told, if a middleware %s', async (_, call, message) => {
  const { app, broker } = await servedApp()
  app.use({ call })
  await expect(app.sendTask('any')).rejects.toThrow(message)
  expect(await broker.depths(['celery'])).toMatchObject([{ messages: 0 }])
})

test.each<[string, Middleware['run'], unknown[]]>([
  ['does not return the result', async (_, next) => void (await next()), [1, 'failed']],
  ['does not await next', (_, next) => void next(), [1, 'failed']],
  ['only logs errors', (_, next) => next().catch(() => undefined), [1, 'failed']],
  ['returns a value', (_, next) => next().then(String, () => 'fallback'), ['1', 'fallback']],
  ['skips the handler', () => 'cached', ['cached', 'cached']],
])('the outcome of a task whose middleware %s', async (_, run, expected) => {
  const { app, startWorker } = await servedApp()
  app.use({ run })
  const task = app.task('task', z.tuple([z.boolean()]), ([isOk]) =>
    isOk ? 1 : Promise.reject(new Error('no')),
  )
  await startWorker()
  const outcomeOf = async (isOk: boolean) => (await task.delay(isOk)).get().catch(() => 'failed')
  expect([await outcomeOf(true), await outcomeOf(false)]).toEqual(expected)
})

test('middleware sees invalid arguments and each retry', async () => {
  const { app, startWorker } = await servedApp({ waitForNewerWorker: 0 })
  const errors = []
  app.use({ run: (_, next) => next().catch((error) => void errors.push(error.constructor.name)) })
  const flaky = app.task('flaky', z.tuple([z.number()]), (_, context) =>
    context.request.retries === 0 ? context.retry({ countdown: 0 }) : 'done',
  )
  await startWorker()
  await expect((await app.sendTask('flaky', ['text'])).get()).rejects.toThrow('are not valid')
  expect(await (await flaky.delay(1)).get()).toBe('done')
  expect(errors).toEqual(['ArgumentsError', 'RetryRequested'])
})

test('hooks run before the first task, and in reverse order after the last', async () => {
  const { app, startWorker, logs } = await servedApp()
  const steps = []
  app.use({
    onWorkerStart: ({ name }) => steps.push(`open ${name}`),
    onWorkerStop: () => steps.push('close'),
  })
  app.use({ onWorkerStop: () => (steps.push('flush'), Promise.reject(new Error('disk full'))) })
  const result = await app.task('task', none, () => steps.push('task')).delay()
  const worker = await startWorker()
  await result.get()
  await worker.stop()
  await worker.abort()
  expect(steps).toEqual([`open ${worker.nodeName}`, 'task', 'flush', 'close'])
  expect(logs).toMatchObject([{ msg: 'onWorkerStop failed' }])
})

test('a worker whose start hook fails takes no task, and undoes the hooks before it', async () => {
  const { app, broker, startWorker } = await servedApp()
  const stopped = []
  app.use({ onWorkerStop: () => stopped.push('first') })
  app.use({
    onWorkerStart: () => Promise.reject(new Error('no model')),
    onWorkerStop: () => stopped.push('second'),
  })
  await app.task('task', none, () => null).delay()
  await expect(startWorker()).rejects.toThrow('onWorkerStart failed: no model')
  expect(stopped).toEqual(['first'])
  expect(await broker.depths(['celery'])).toMatchObject([{ messages: 1 }])
})

test.each([
  [() => {}, 'expected an object'],
  [{}, 'expected an object'],
  [{ run() {}, onStart() {} }, 'onStart is not one of'],
  [{ call: true }, 'call is not a function'],
])('invalid middleware is rejected: %#', async (middleware, message) => {
  const { app } = await servedApp()
  expect(() => app.use(middleware)).toThrow(message)
})
