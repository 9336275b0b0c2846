import type { OperatorTask } from '@celeriac/core'
import { expect, test } from 'vitest'
import { explainTask } from '../../src/explain/explain-task.ts'
import type { Facts } from '../../src/explain/facts.ts'
import { factsOf, underWay } from './explain-fixture.ts'

function summaryOf(state: OperatorTask['state'], facts: Partial<Facts>): string {
  const harness = underWay([{ id: 'fit' }])
  const started = state === 'running' ? { worker: 'w1', startedAt: harness.now - 60_000 } : {}
  harness.run.tasks[0] = { ...harness.run.tasks[0]!, state, ...started }
  return explainTask(factsOf(harness, facts), 0).summary
}

const deserted = { depthOf: (queue: string) => ({ queue, messages: 0, consumers: 0 }), consumersOf: () => [] }

test.each<[string, OperatorTask['state'], Partial<Facts>]>([
  ['it was started on w1, which no longer reports it', 'running', { isWorkerAlive: () => true }],
  ['it was started on w1, which sends no heartbeats', 'running', { isWorkerAlive: () => false }],
  ['it was sent to celeriac.local, which is empty and has no worker', 'queued', deserted],
  ['its message is not in celeriac.local, and no worker has it', 'queued', { isMissing: () => true }],
])('%s', (summary, state, facts) => {
  expect(summaryOf(state, facts)).toBe(summary)
})

test('a stock worker lists no attempts and a deaf scheduler hears none, so neither casts doubt', () => {
  expect(summaryOf('running', { isWorkerAlive: () => true, consumersOf: () => [] })).toContain(
    'it has been running on w1',
  )
  expect(summaryOf('running', { isWorkerAlive: () => false, canHear: false })).toContain(
    'it has been running on w1',
  )
})
