import { setImmediate } from 'node:timers/promises'
import { buildTopology } from '@celeriac/broker'
import { decodeEngineMessage } from '@celeriac/contracts'
import { FakeClock } from '@celeriac/testkit'
import { expect, onTestFinished, test, vi } from 'vitest'
import { RunHarness } from '../../../core/test/builders.ts'
import { LossWatch } from '../../src/lost/loss-watch.ts'
import { RollCall } from '../../src/lost/roll-call.ts'
import { RunCache } from '../../src/runs/run-cache.ts'

/** Watches one attempt that so many workers say they hold, while so many messages wait in its queue. */
function setup(holders, messages = 0) {
  const harness = new RunHarness([{ id: 'a' }]).start()
  const runs = [harness]
  harness.tell('a', { type: 'published' })
  const clock = new FakeClock()
  const [marks, events, rollCalls, warnings] = [[], [], [], []]
  const report = { queues: [], held: [harness.task('a').attemptId], taken: [] }
  const take = vi.spyOn(RollCall.prototype, 'take').mockImplementation(async () => {
    rollCalls.push(clock.now())
    return new Map(Array.from({ length: holders }, (_, index) => [`w${index}`, report]))
  })
  const state = {
    name: 's1',
    clock,
    topology: buildTopology(),
    logger: { warn: (_fields, message) => warnings.push(message) },
    metrics: { messageLost() {} },
    ownership: { owns: () => true },
    cache: { all: () => runs, get: () => harness },
    inbox: { send: (_run, event) => events.push(event) },
    broker: {
      state: 'open',
      depths: async (queues) => queues.map((queue) => ({ queue, messages, consumers: 0 })),
      publish: async ([probe]) => marks.push(decodeEngineMessage(probe).mark),
    },
  }
  const watch = new LossWatch(state, () => false)
  watch.start()
  onTestFinished(() => {
    watch.stop()
    take.mockRestore()
  })
  async function pass(seconds) {
    for (let second = 0; second < seconds; second++) {
      clock.advance(1_000)
      await setImmediate()
    }
  }
  /** Puts another attempt at the end of the queue, and returns the function that works the queue off up to it. */
  function enqueue() {
    const later = new RunHarness([{ id: 'a' }])
    later.now = clock.now()
    later.ctx.newAttemptId = () => `later-${runs.length}`
    later.start().tell('a', { type: 'published' })
    runs.push(later)
    return () => later.succeed('a')
  }
  return { warnings, watch, marks, events, rollCalls, pass, enqueue, runs, clock }
}

test('a loss is found within 30 seconds, but resent only once the event queue is read to its end', async () => {
  const { watch, marks, events, pass } = setup(0)
  await pass(30)
  expect(events).toEqual([])
  watch.marked(0, marks[0])
  expect(events).toMatchObject([{ type: 'message_lost', attempt: 1 }])
})

test.each([
  [19, 16],
  [20, 20],
  [40, 24],
])('%i workers that miss nothing are asked every %i seconds', async (workers, seconds) => {
  const { marks, rollCalls, pass } = setup(workers)
  await pass(60)
  expect([rollCalls[1] - rollCalls[0], marks]).toEqual([seconds * 1_000, []])
})

test('a stalled attempt is looked for every four seconds', async () => {
  const { rollCalls, pass } = setup(0)
  await pass(30)
  expect(rollCalls[1] - rollCalls[0]).toBe(4_000)
})

test('a resend is logged', async () => {
  const { warnings, watch, marks, pass } = setup(0)
  await pass(30)
  watch.marked(0, marks[0])
  expect(warnings).toEqual([expect.stringContaining('message lost')])
})

test('in a queue that is never empty, a resend waits until it has been worked through twice', async () => {
  const { watch, marks, events, pass, enqueue } = setup(0, 5)
  await pass(30)
  for (let round = 0; round < 2; round++) {
    const workThrough = enqueue()
    await pass(60)
    expect(marks).toEqual([])
    workThrough()
    await pass(30)
  }
  watch.marked(0, marks[0])
  expect(events).toMatchObject([{ type: 'message_lost', attempt: 1 }])
})

test('a backlog is not resent after a takeover from a scheduler whose clock was ahead', async () => {
  const { marks, rollCalls, pass, runs, clock } = setup(0, 5)
  const former = new RunHarness([{ id: 'a' }])
  former.now = clock.now() + 3_600_000
  former.ctx.newAttemptId = () => 'inherited'
  former.start().tell('a', { type: 'published' })
  const loaded = new RunCache().add({ ...former.run, id: former.run.head.id })
  runs.push(loaded)
  await pass(10)

  former.succeed('a')
  loaded.run.tasks[0] = former.task('a')
  await pass(60)

  expect({ rollCalls, marks }).toEqual({ rollCalls: [], marks: [] })
})
