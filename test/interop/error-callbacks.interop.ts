import { silentLogger } from '@celeriac/runtime'
import { Celeriac, signature } from '@celeriac/tasks'
import { useTestRedis } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { StockCelery } from './stock-celery.ts'

test('error callbacks of both languages get the failures of both, also in mixed chords', async () => {
  const redis = await useTestRedis()
  onTestFinished(() => redis.close())
  const app = new Celeriac({
    broker: `${redis.url}?global_keyprefix=${redis.keyPrefix}`,
    defaultQueue: 'node',
    logger: silentLogger(),
  })
  onTestFinished(() => app.stop())
  const seen = { python: {}, node: {} }
  let isPythonIdle = false
  const note = (where, name, ...failure) => void (seen[where][name] ??= []).push(failure)
  const fail = app.task('node.fail', z.tuple([z.string().optional()]), async ([after]) => {
    if (after !== undefined) await expect.poll(() => isPythonIdle).toBe(true)
    throw new TypeError('cannot render')
  })
  app.task('node.report', z.tuple([z.string()], z.unknown()), (args) => note('python', ...args))
  const callback = app.task(
    'node.callback',
    z.tuple([z.any(), z.any(), z.string().nullable(), z.string()]),
    ([{ id }, error, traceback, name]) =>
      note('node', name, id, error.exc_type, String(error.exc_message), traceback !== null),
    { takesFailure: true },
  )
  await app.worker({ concurrency: 4 })
  const celery = await StockCelery.start(
    ['-Q', 'py', '-c', '1', '--without-mingle', '--without-gossip'],
    { CELERIAC_TEST_PYTHON_BROKER_URL: redis.url, KEY_PREFIX: redis.keyPrefix },
    'errback_tasks',
  )
  onTestFinished(() => celery.stop())

  const started = {
    python: ['py.fail'],
    node: ['node.fail'],
    pythonLast: ['node.fail', 'py.fail'],
    nodeLast: ['py.fail', 'node.fail'],
  }
  for (const args of Object.entries(started))
    await (await app.apply(signature('py.start', args, {}, { queue: 'py' }))).get()
  // The single Python process gets to this call when it has counted its members.
  await (await app.apply(signature('celery.accumulate', [1], {}, { queue: 'py' }))).get()
  isPythonIdle = true
  const composed = { byNode: fail.s(), toPython: signature('py.fail').set({ queue: 'py' }) }
  for (const [taskId, call] of Object.entries(composed))
    await app.apply(
      call
        .set({ taskId })
        .onError(signature('py.callback', [taskId]).set({ queue: 'py' }), { takesFailure: true })
        .onError(callback.s(taskId).set({ queue: 'node' })),
    )

  const expected = {
    python: [['python', 'ValueError', 'cannot parse', true]],
    toPython: [['toPython', 'ValueError', 'cannot parse', true]],
    node: [['node', 'TypeError', 'cannot render', true]],
    byNode: [['byNode', 'TypeError', 'cannot render', true]],
    pythonLast: [['pythonLast', 'ChordError', expect.stringContaining('cannot render'), false]],
    nodeLast: [['nodeLast', 'ChordError', expect.stringContaining('cannot parse'), false]],
  }
  await expect.poll(() => seen, { timeout: 30_000 }).toEqual({ python: expected, node: expected })
})
