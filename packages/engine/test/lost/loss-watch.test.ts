import { setImmediate } from 'node:timers/promises'
import { buildTopology } from '@celeriac/broker'
import { decodeEngineMessage } from '@celeriac/contracts'
import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, onTestFinished, test, vi } from 'vitest'
import { RunHarness } from '../../../core/test/builders.ts'
import { LossWatch } from '../../src/lost/loss-watch.ts'
import { RollCall } from '../../src/lost/roll-call.ts'

/** Watches one attempt whose queue is empty, and which so many workers say they hold. */
function setup(holders) {
  const harness = new RunHarness([{ id: 'a' }]).start()
  harness.tell('a', { type: 'published' })
  const clock = new FakeClock()
  const [marks, events, rollCalls] = [[], [], []]
  const report = { queues: [], held: [harness.task('a').attemptId], taken: [] }
  const take = vi.spyOn(RollCall.prototype, 'take').mockImplementation(async () => {
    rollCalls.push(clock.now())
    return new Map(Array.from({ length: holders }, (_, index) => [`w${index}`, report]))
  })
  const state = {
    name: 's1',
    clock,
    topology: buildTopology(),
    logger: silentLogger(),
    metrics: { messageLost() {} },
    ownership: { owns: () => true },
    cache: { all: () => [harness], get: () => harness },
    inbox: { send: (_run, event) => events.push(event) },
    broker: {
      state: 'open',
      depths: async (queues) => queues.map((queue) => ({ queue, messages: 0, consumers: 0 })),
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
  return { watch, marks, events, rollCalls, pass }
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
