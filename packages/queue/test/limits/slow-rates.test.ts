import { Celeriac } from '@celeriac/tasks'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { createTestQueue } from '../../src/testing/index.ts'

test.each([
  ['10/d', 8_640],
  ['7/d', 12_343],
  ['25/d', 3_456],
  ['60/d', 1_440],
  ['1/h', 3_600],
])('a backlog of more than an hour at %s uses every turn', async (limit, intervalS) => {
  const app = new Celeriac({ broker: 'amqp://127.0.0.1:5672', backend: 'memory://', limitStore: 'memory://' })
  const task = app.task('job', z.tuple([]), () => 1, { rate: { limit } })
  const queue = await createTestQueue(app)
  onTestFinished(() => queue.stop())
  for (let count = 0; count < 8; count++) await task.delay()
  const starts = (await queue.drain()).map(({ startedAt }) => Number(startedAt))
  const gaps = starts.slice(1).map((at, index) => Math.round((at - starts[index]) / 1_000))
  expect(gaps).toEqual(Array.from({ length: 7 }, () => intervalS))
})
