import { assembleRun, newOperatorTask, type DagPlan, type OperatorTask, type RunHead } from '@celeriac/core'
import { expect, test } from 'vitest'
import { weigh } from '../../src/lost/evidence.ts'
import type { WorkerReport } from '../../src/lost/roll-call.ts'
import { SentAttempts } from '../../src/lost/sent-attempts.ts'

const idle: WorkerReport = { queues: ['q'], held: [], taken: [] }
const stepMs = 10_000

function setup(change: Partial<OperatorTask> = {}, plainName?: string) {
  const plan = { operators: [{ upstream: [], task: plainName && { name: plainName } }] } as unknown as DagPlan
  const run = assembleRun({} as RunHead, plan, [
    { ...newOperatorTask(0), state: 'queued', attemptId: 'a1', ...change },
  ])
  const attempts = new SentAttempts()
  const around = { queueOf: () => 'q', hasLease: () => false, liveStockWorkers: new Set<string>() }
  let now = 0
  attempts.sweep([{ run }], around, now)
  /** Takes so many roll calls with the same answers, and returns after which of them the attempt was sent again. */
  const calls = (
    count: number,
    reports: Record<string, WorkerReport> = {},
    live: string[] = [],
  ): number[] => {
    const evidence = weigh(
      new Map(Object.entries(reports)),
      [],
      live.map((name) => ({ name, queues: ['q'] })),
    )
    const resentAfter: number[] = []
    for (let call = 1; call <= count; call++) {
      now += stepMs
      for (const sent of attempts.sweep([{ run }], around, now)) attempts.judge(sent, evidence, now)
      for (const sent of attempts.lost()) {
        attempts.resent(sent, now)
        resentAfter.push(call)
      }
    }
    return resentAfter
  }
  return { run, attempts, around, calls }
}

test('it takes two misses in a row, and a message that is lost again and again is sent ever more rarely', () => {
  const { attempts, calls } = setup()
  expect([calls(1), attempts.isMissing('a1')]).toEqual([[], true])
  expect([calls(1, { w: { ...idle, held: ['a1'] } }), attempts.isMissing('a1')]).toEqual([[], false])
  expect(calls(40)).toEqual([2, 7, 15, 29])
})

test('the pause after a resend is 30 seconds, and doubles up to an hour', () => {
  const { run, attempts, around } = setup()
  const sweep = (now) => attempts.sweep([{ run }], around, now)
  let now = 1
  const [sent] = sweep(now)
  for (const seconds of [30, 60, 120, 240, 480, 960, 1_920, 3_600, 3_600]) {
    attempts.resent(sent, now)
    now += seconds * 1_000
    expect(sweep(now)).toEqual([])
    expect(sweep(++now)).toEqual([sent])
  }
})

test('news of an attempt clears the suspicion at once', () => {
  const { run, attempts, calls } = setup()
  calls(1)
  run.tasks[0] = { ...run.tasks[0]!, state: 'running' }
  expect([attempts.isMissing('a1'), calls(3)]).toEqual([false, [3]])
})

test.each<Partial<OperatorTask>>([{ state: 'ready' }, { state: 'running', isLeased: true }])(
  '%o has no message to lose',
  (task) => {
    expect(setup(task).calls(10)).toEqual([])
  },
)

test('nothing is decided while a worker of the queue sends heartbeats but does not answer', () => {
  const { calls } = setup()
  expect(calls(10, {}, ['w'])).toEqual([])
  expect(calls(2, { w: idle }, ['w'])).toEqual([2])
})

test.each([
  ['falls silent, as in a warm shutdown, is given half an hour', {}, 181],
  ['answers under its old name without the attempt has lost it', { stock: idle }, 2],
])('a stock worker that %s', (_, reports, call) => {
  const { around, calls } = setup({ state: 'running', worker: 'stock' })
  around.liveStockWorkers.add('stock')
  calls(1, { stock: { ...idle, held: ['a1'] } })
  around.liveStockWorkers.clear()
  expect(calls(call, reports)).toEqual([call])
})

test('a plain task is sent again once at most', () => {
  expect(setup({}, 'mail').calls(100, { w: { ...idle, taken: ['other'] } })).toEqual([2])
})

test('a plain task that a worker has or may have had is never sent again', () => {
  expect(setup({ state: 'running' }, 'mail').calls(10)).toEqual([])
  for (const sign of [{ held: ['a1'] }, { taken: ['mail'] }]) {
    const { calls } = setup({}, 'mail')
    expect([...calls(1, { w: { ...idle, ...sign } }), ...calls(10)]).toEqual([])
  }
})

test('an attempt is watched in the run that was loaded last', () => {
  const { run, attempts, around } = setup()
  const reloaded = assembleRun(run.head, run.plan, run.tasks)
  attempts.sweep([{ run: reloaded }], around, 1)
  expect(attempts.sweep([{ run: reloaded }], around, 2)[0]?.run).toBe(reloaded)
})

test('the misses are counted anew when a worker dies between them, since it may have got the message', () => {
  const { calls } = setup()
  calls(1, { a: idle, b: idle })
  expect(calls(2, { a: idle })).toEqual([2])
})
