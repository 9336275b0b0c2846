/** Workers of both kinds tell each other what is revoked when they start: the sender of a revocation does not repeat it. */
import { Celeriac } from '@celeriac/tasks'
import { testAmqpUrl } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startInterop, type Interop, nodeName, CeleriacWorker } from './support/celeriac-worker.ts'
import { StockCelery } from './stock-celery.ts'

let interop: Interop
let app: Celeriac
const one = { limit: 1, timeout: 30 }

beforeAll(async () => {
  interop = await startInterop({ kind: 'redis', queues: ['elsewhere'] })
  const { prefix, env } = interop
  app = new Celeriac({
    broker: testAmqpUrl(),
    prefix,
    delayQueueType: 'classic',
    backend: env['TEST_REDIS_URL'] ?? '',
    keyPrefix: env['CELERIAC_TEST_KEY_PREFIX'] ?? '',
  })
})
afterAll(async () => {
  await app?.stop()
  await interop?.close()
})

/** A worker of Celery that takes nothing from the queue of ours. */
const stockCelery = (name: string): Promise<StockCelery> =>
  StockCelery.start(['-c', '1', '-n', name, '-Q', `${interop.prefix}elsewhere`], interop.env)

test('a revoked task stays revoked when the workers of each kind start anew, one after the other', async () => {
  const { env, prefix, redis, worker } = interop
  const { control } = app
  const [soon, later] = ['revoked-soon', 'revoked-later']
  await control.revoke([soon, later], { ...one, reply: true })

  // Celery hears it from ours …
  const celery = await stockCelery('stock@test')
  try {
    const atCelery = await control.inspect.revoked({ ...one, destination: ['stock@test'] })
    expect([...(atCelery.get('stock@test') ?? [])].toSorted(), celery.output).toEqual([later, soon])
    // … and ours, which has forgotten it, from Celery.
    await worker.stop()
    expect(await redis.client.del(`${redis.keyPrefix}${prefix}celeriac-revocations`)).toBe(1)
    // A revocation without a time covers the calls that were made before a worker heard of it.
    const result = await app.sendTask('tasks.add', [1, 2], {}, { taskId: soon })
    const delayed = await app.sendTask('tasks.add', [1, 2], {}, { taskId: later, countdown: 1 })
    const anew = await CeleriacWorker.start(['--name', nodeName, '-Q', `${prefix}celery`], env)
    try {
      await expect(result.get({ timeout: 60 })).rejects.toMatchObject({ name: 'TaskRevokedError' })
      await expect(delayed.get({ timeout: 60 })).rejects.toMatchObject({ name: 'TaskRevokedError' })
    } finally {
      await anew.stop()
    }
    expect(celery.output).not.toMatch(/ERROR|Traceback|sync with .* failed/)
  } finally {
    await celery.stop()
  }
})
