import { buildTopology } from '@celeriac/broker'
import { expect, test } from 'vitest'
import { askWorker } from '../src/preview/ask-worker.ts'

const topology = buildTopology()
const pausedWorker = (executor) => ({
  name: 'w1',
  queues: [topology.executorQueue(executor)],
  paused: 'the disk is full',
})

test.each([
  ['start one', []],
  ['start one', [pausedWorker('dc')]],
  ['is paused. w1 reports: the disk is full', [pausedWorker('local')]],
])('a preview that no worker can run says "%s"', async (advice, workers) => {
  const answer = await askWorker({ plan: { operators: [] } }, { topology, workers: () => workers })
  expect(answer).toEqual({ code: 'no_worker', message: expect.stringContaining(advice) })
})
