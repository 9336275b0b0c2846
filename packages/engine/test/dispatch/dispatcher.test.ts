import { buildTopology } from '@celeriac/broker'
import { noResources } from '@celeriac/core'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { RunHarness } from '../../../core/test/builders.ts'
import { Inbox } from '../../src/batch/inbox.ts'
import { Dispatcher } from '../../src/dispatch/dispatcher.ts'

const settled = () => new Promise((resolve) => setImmediate(resolve))

/** A dispatcher with one ready operator, and a broker that gives every message the same outcome. */
function setup(outcome: string, asks = {}) {
  const harness = new RunHarness([{ id: 'a' }]).start()
  const { run } = harness
  Object.assign(run.plan.operators[0]!, asks)
  const clock = new FakeClock()
  const inbox = new Inbox(clock)
  const queues: string[] = []
  const publish = async (messages) => messages.map(({ routingKey }) => queues.push(routingKey) && outcome)
  const dispatcher = new Dispatcher({
    name: 'test',
    clock,
    inbox,
    topology: buildTopology(),
    broker: { state: 'open', opened: async () => {}, publish },
    cache: { get: () => ({ run }) },
    artifacts: { root: 'file:///a', attemptPrefix: () => 'file:///a/1' },
    metrics: { published: () => {} },
  })
  dispatcher.placement.start()
  dispatcher.dispatch([{ runId: run.head.id, effect: { type: 'dispatch', ordinal: 0 } }])
  const pass = async (ms: number) => {
    await settled()
    clock.advance(ms)
    await settled()
  }
  return { run, inbox, queues, dispatcher, pass }
}

test('an attempt that placement gives up on is published at once, and is not reported as lost', async () => {
  const { inbox, queues, pass } = setup('confirmed', { resources: { ...noResources, gpu: 1 } })
  await pass(1_400)
  expect(queues).toEqual([])
  await pass(100)
  expect(queues).toEqual(['celeriac.local'])
  await pass(100)
  expect(inbox.empty()).toMatchObject([{ event: { type: 'published' } }])
})

const keepBusy = (inbox) => {
  inbox.send('another run', { type: 'run_created' })
  inbox.take(1)
}

test('a busy engine stores a confirmed attempt as queued after a second', async () => {
  const { inbox, pass } = setup('confirmed')
  keepBusy(inbox)
  for (let wait = 0; wait < 9; wait++) await pass(100)
  expect(inbox.size).toBe(0)
  await pass(100)
  expect(inbox.empty()).toMatchObject([{ event: { type: 'published' } }])
})

test('an attempt that ends while the engine is busy is never stored as queued', async () => {
  const { run, inbox, pass } = setup('confirmed')
  keepBusy(inbox)
  await pass(100)
  run.tasks[0] = { ...run.tasks[0]!, state: 'succeeded' }
  inbox.settle()
  await pass(1_000)
  expect(inbox.size).toBe(0)
})

test.each([
  ['has caught up', ({ inbox }) => inbox.settle()],
  ['hands a partition over', ({ dispatcher }) => dispatcher.outbox.beginHandOver()],
])('a busy engine stores a confirmed attempt as queued once it %s', async (_, change) => {
  const subject = setup('confirmed')
  const { inbox, pass } = subject
  keepBusy(inbox)
  await pass(100)
  expect(inbox.size).toBe(0)
  change(subject)
  await pass(100)
  expect(inbox.empty()).toMatchObject([{ event: { type: 'published' } }])
})

test('an unconfirmed attempt is sent again, but not its successor, which may not be stored yet', async () => {
  const { run, queues, dispatcher, pass } = setup('unroutable')
  await pass(500)
  expect([queues.length, dispatcher.outbox.unconfirmed]).toEqual([2, 1])
  run.tasks[0] = { ...run.tasks[0]!, attempt: 2, attemptId: 'next' }
  await pass(500)
  expect([queues.length, dispatcher.outbox.unconfirmed]).toEqual([2, 0])
})
