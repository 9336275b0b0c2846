import { sendsHistoryHeader } from '@celeriac/contracts/messages'
import { expect, onTestFinished, test } from 'vitest'
import { checkRecords, patiently, usePluginApp } from './python-history.ts'

test.each(['solo', 'threads'])('the %s pool sends the same records', (pool) => checkRecords('rabbitmq', pool))

test.each(['rabbitmq', 'redis'] as const)(
  'a full history queue on %s stops growing, and tasks go on',
  async (kind) => {
    const app = await usePluginApp(kind)
    await app.declare({ maxLength: 2 })
    const calls = Array.from({ length: 20 }, (_, index) => [index, ['fail', ['bad']]])
    await app.send({ ...Object.fromEntries(calls), last: ['login', ['ada', 'x']] })
    const worker = app.startWorker(['-P', 'solo'])
    await expect.poll(() => worker.output, patiently).toMatch(/login\[.*succeeded/)
    expect(worker.output).toMatch(/task history: the queue \S+ is full/)
    // A quorum queue may exceed its limit by one.
    expect((await app.depths())[0].messages).toBeLessThanOrEqual(3)
  },
)

test('task events are marked, so that the recorder skips them', async () => {
  const { broker, prefix, send, startWorker } = await usePluginApp('rabbitmq')
  const [queue, exchange] = [`${prefix}events`, `${prefix}celeryev`]
  await broker.declare({
    exchanges: [{ name: exchange, type: 'topic' }],
    queues: [{ name: queue, type: 'classic' }],
    bindings: [{ queue, exchange, routingKey: 'task.#' }],
  })
  onTestFinished(() => broker.deleteQueue(queue))
  const marks = []
  await broker.consume({
    queue,
    prefetch: 10,
    onDelivery: ({ headers }) => marks.push(headers[sendsHistoryHeader]),
  })
  await send({ call: ['login', ['ada', 'hunter2']] })
  startWorker(['-P', 'solo', '-E'])
  await expect.poll(() => [...new Set(marks)], patiently).toEqual([true])
})
