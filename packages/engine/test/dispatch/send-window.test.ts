import { buildTopology } from '@celeriac/broker'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { RunHarness } from '../../../core/test/builders.ts'
import { Inbox } from '../../src/batch/inbox.ts'
import { Dispatcher } from '../../src/dispatch/dispatcher.ts'

const MiB = 1_048_576

/** A dispatcher whose broker confirms every message, and has no worker. */
function setup() {
  const clock = new FakeClock()
  const runs = new Map()
  const sent: { id: string; bytes: number }[] = []
  const publish = async (messages) =>
    messages.map(({ headers, body }) => sent.push({ id: headers.id, bytes: body.byteLength }) && 'confirmed')
  const dispatcher = new Dispatcher({
    name: 'test',
    clock,
    inbox: new Inbox(clock),
    topology: buildTopology(),
    broker: { state: 'open', opened: async () => {}, publish },
    cache: { get: (id) => runs.get(id) },
    artifacts: { root: 'file:///a', attemptPrefix: () => 'file:///a/1' },
    metrics: { published: () => {} },
  })
  const start = (id: string, count: number, bytes: number, executor = 'local') => {
    const { run } = new RunHarness(Array.from({ length: count }, (_, at) => ({ id: `o${at}` }))).start()
    const params = { text: 'x'.repeat(bytes) }
    run.head = { ...run.head, id }
    for (const operator of run.plan.operators) Object.assign(operator, { params, executor })
    for (const task of run.tasks) Object.assign(task, { attemptId: `${id}-${task.ordinal}` })
    runs.set(id, { run })
    dispatcher.dispatch(
      run.tasks.map(({ ordinal }) => ({ runId: id, effect: { type: 'dispatch', ordinal } })),
    )
    return run
  }
  const pass = async (turns: number) => {
    for (let turn = 0; turn < turns; turn++) {
      await new Promise((resolve) => setImmediate(resolve))
      clock.advance(50)
    }
  }
  const sentMiB = () => sent.reduce((sum, { bytes }) => sum + bytes, 0) / MiB
  const sentOf = (id: string) => sent.filter((each) => each.id.startsWith(`${id}-`)).map((each) => each.id)
  const runSent = (run) => {
    for (const id of sentOf(run.head.id)) Object.assign(run.tasks[id.split('-')[1]], { state: 'running' })
  }
  return { dispatcher, runs, start, pass, sentMiB, sentOf, runSent }
}

test('a burst of small messages is built in parts, so that the scheduler answers in between', async () => {
  const { start, pass, sentMiB, sentOf } = setup()
  const run = start('a', 1_500, 3_000)
  expect(sentMiB()).toBeLessThan(1.1)
  await pass(10)
  expect(sentOf('a')).toEqual(run.tasks.map(({ attemptId }) => attemptId))
})

test('large messages wait until workers have started earlier ones, and each is sent once, in order', async () => {
  const { start, pass, sentMiB, sentOf, runSent } = setup()
  const run = start('a', 500, 200_000)
  await pass(100)
  expect(sentMiB()).toBeGreaterThan(31)
  expect(sentMiB()).toBeLessThan(33)
  for (let round = 0; round < 3; round++) {
    runSent(run)
    await pass(100)
  }
  expect(sentOf('a')).toEqual(run.tasks.map(({ attemptId }) => attemptId))
})

test('a full window holds up neither small messages nor another queue, and its own runs take turns', async () => {
  const { start, pass, sentOf, runSent } = setup()
  const run = start('a', 500, 200_000)
  await pass(100)
  start('small', 3, 10)
  start('cluster', 3, 200_000, 'dc')
  start('late', 3, 200_000)
  await pass(5)
  expect(['small', 'cluster', 'late'].map((id) => sentOf(id).length)).toEqual([3, 3, 0])
  runSent(run)
  await pass(5)
  expect(sentOf('late')).toHaveLength(3)
})

test('a held attempt does not delay a hand-over, and is dropped with its run', async () => {
  const { dispatcher, runs, start, pass, sentOf } = setup()
  start('a', 200, 200_000)
  await pass(100)
  const { length } = sentOf('a')
  expect([dispatcher.isSettled('a', 0), dispatcher.isSettled('a', 199)]).toEqual([false, true])
  runs.delete('a')
  start('b', 1, 200_000)
  await pass(5)
  expect([sentOf('a').length, sentOf('b').length]).toEqual([length, 1])
})
