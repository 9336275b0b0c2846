/** Ends for which a Python worker sends neither an event nor an answer. */
import { Celeriac } from '@celeriac/tasks'
import { useTestRedis } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { finalStates } from '../support/api-client.ts'
import { Platform } from '../support/platform.ts'
import { StockCelery } from './stock-celery.ts'

test('a call that raised Ignore ends in the history, and an unknown task fails its run', async () => {
  const [platform, redis] = [await Platform.create('distributed'), await useTestRedis()]
  onTestFinished(() => platform.destroy().then(() => redis.close()))
  const { prefix } = platform.topology
  await platform.startScheduler()
  const worker = await StockCelery.start(['-E', '-c', '2', '--without-gossip', '-I', 'ignoring_tasks'], {
    CELERIAC_TEST_BACKEND: redis.url,
    CELERIAC_TEST_PREFIX: prefix,
    CELERIAC_TEST_KEY_PREFIX: redis.keyPrefix,
  })
  onTestFinished(() => worker.stop())
  const app = new Celeriac({
    broker: platform.amqpUrl,
    backend: redis.url,
    prefix,
    keyPrefix: redis.keyPrefix,
  })
  onTestFinished(() => app.stop())
  const napping = await app.sendTask('tasks.nap', [600])
  const ignored = await app.sendTask('tasks.ignore')
  const read = async ({ id }) => (await platform.api.request('GET', `/api/v1/task-calls/${id}`)).json()
  try {
    const { id } = await platform.api.submit(`
name: unknown
dag:
  operator_list: [only]
  operator_rels: {}
  operator_details: { only: { task: tasks.missing } }
`)
    const run = await platform.api.waitFor(id, finalStates, 60_000)
    expect(run.state).toBe('failed')
    expect(JSON.stringify(run)).toContain('does not know the task tasks.missing')
    await expect
      .poll(() => read(ignored), { interval: 500, timeout: 120_000 })
      .toMatchObject({ state: 'ignored', reason: 'unreported' })
    expect(await read(napping)).toMatchObject({ state: 'running' })
  } finally {
    await napping.revoke({ terminate: true })
  }
})
