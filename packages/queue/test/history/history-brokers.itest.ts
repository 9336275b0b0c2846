import { buildTopology, createBroker } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { listenToHistory } from './recorded-app.ts'

const servers = {
  RabbitMQ: async () => {
    const rabbit = await useTestRabbit()
    return { url: rabbit.url, prefix: rabbit.topology.prefix, close: () => rabbit.close() }
  },
  Redis: async () => {
    const redis = await useTestRedis()
    return { url: `${redis.url}?global_keyprefix=${redis.keyPrefix}`, prefix: '', close: () => redis.close() }
  },
}

test.each(Object.keys(servers))(
  'on %s, history is sent only once a recorder has declared its queue',
  async (name) => {
    const { url, prefix, close } = await servers[name]()
    onTestFinished(close)
    const topology = { ...buildTopology({ prefix }), exchanges: [], queues: [], bindings: [] }
    const recorder = createBroker({ url, topology, name: 'recorder', logger: silentLogger() })
    await recorder.start()
    onTestFinished(() => recorder.stop())
    const logger = silentLogger()
    const app = new Celeriac({ broker: url, backend: 'memory://', prefix, delayQueueType: 'classic', logger })
    onTestFinished(() => app.stop())
    const invert = app.task('invert', z.tuple([z.number()]), ([x]) =>
      x === 0 ? Promise.reject(new Error('zero')) : 1 / x,
    )

    await app.worker()
    await expect((await invert.delay(0)).get()).rejects.toThrow('zero')
    await app.stop()
    expect(await recorder.depths([`${prefix}celeriac.history`])).toEqual([])

    const { until, total, heard } = await listenToHistory(recorder, prefix)
    const delayed = await invert.applyAsync({ args: [2], countdown: 1 })
    await app.worker()
    const failed = await invert.delay(0)
    await delayed.get()
    await app.stop()
    const queue = `${prefix}celery`
    expect(await until(delayed, 'waiting')).toMatchObject({ queue, eta: expect.any(Number) })
    expect(await until(delayed, 'succeeded')).toMatchObject({ queue, result: '0.5' })
    expect(await until(failed, 'failed')).toMatchObject({
      args: '[0]',
      message: { headers: { id: failed.id } },
    })
    expect([total('invert', 'succeeded'), total('invert', 'failed')]).toEqual([1, 1])
    expect(heard.records).not.toContain('invalid')
  },
)
