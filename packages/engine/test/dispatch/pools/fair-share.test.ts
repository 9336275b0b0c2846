import { decodePoolReport, encodePoolReport } from '@celeriac/contracts'
import { noResources, type PlanOperator, type Pool } from '@celeriac/core'
import { expect, test } from 'vitest'
import { RunHarness } from '../../../../core/test/builders.ts'
import { aPool } from '../../../../core/test/pool-model.ts'
import { Ownership } from '../../../src/partitions/ownership.ts'
import type { PoolEntry } from '../../../src/dispatch/pools/pool-queues.ts'
import { FairShare } from '../../../src/dispatch/pools/fair-share.ts'
import { toAttempt } from '../../../src/dispatch/ready-attempt.ts'
import type { CachedRun } from '../../../src/runs/run-cache.ts'

/** Schedulers that share some slots, under a clock that the test moves. */
function setup(slots: number, pools: readonly Pool[] = [], workers = 1) {
  const time = { now: 0 }
  /** How many operators with resources fit, or null while no worker declares any. */
  const fleet: { fitting: number | null } = { fitting: null }
  const runs = new Map<string, CachedRun>()
  const scheduler = (name: string, partitions = [0, 1, 2, 3, 4, 5, 6, 7]): FairShare => {
    const ownership = new Ownership()
    for (const partition of partitions) ownership.takeOver(partition, 1)
    const resourceClassOf = ({ operator: { resources } }) =>
      resources === undefined || fleet.fitting === null
        ? null
        : { key: JSON.stringify(resources), slots: fleet.fitting }
    const capacity = {
      poolOf: (pool) => pools.find((one) => one.name === pool) ?? aPool(pool),
      workersOf: () => workers,
      slotsOf: () => slots,
      offers: { resourceClassOf },
    }
    return new FairShare({ name, ownership, clock: { now: () => time.now, after: () => () => {} } }, capacity)
  }
  const submit = (
    to: FairShare,
    pool: string,
    length: number,
    algoName = 'short',
    asks?: (operator: PlanOperator) => Partial<PlanOperator>,
  ): void => {
    const { run: built } = new RunHarness(Array.from({ length }, (_, index) => ({ id: `o${index}` })))
    const operators = built.plan.operators.map((operator) =>
      Object.assign({}, operator, { algoName }, asks?.(operator)),
    )
    const run = { ...built, head: { ...built.head, id: `run-${runs.size}`, pool }, plan: { operators } }
    const cached = { run, acceptedAt: time.now, storedTasks: [], storedVersion: 1 }
    runs.set(run.head.id, cached)
    for (const task of run.tasks) to.queues.add(cached, toAttempt(run, { ...task, attemptId: 'id' })!, 'held')
  }
  const move = (
    on: FairShare,
    entries: readonly PoolEntry[],
    state: 'running' | 'succeeded',
    tookMs = 1_000,
  ): void => {
    for (const { run, runId, operator } of entries)
      on.queues.taskChanged(runs.get(runId)!, {
        ...run.tasks[operator.ordinal]!,
        state,
        attemptId: 'id',
        startedAt: 0,
        finishedAt: tookMs,
      })
  }
  const exchange = (one: FairShare, other: FairShare): void => {
    one.peers.heard(decodePoolReport(encodePoolReport('', other.report()))!, time.now)
    other.peers.heard(decodePoolReport(encodePoolReport('', one.report()))!, time.now)
  }
  const pair = () => [scheduler('one', [0, 1, 2, 3]), scheduler('two', [4, 5, 6, 7])] as const
  return { time, fleet, scheduler, pair, submit, move, exchange }
}

test('two schedulers with a pool each divide two slots 1 : 3', () => {
  const { time, pair, submit, move, exchange } = setup(2, [aPool('b', { weight: 3 })])
  const both = pair()
  submit(both[0], 'a', 200)
  submit(both[1], 'b', 200)
  const queue: { on: FairShare; entry: PoolEntry }[] = []
  let ofB = 0
  for (let step = 0; step < 100; step++) {
    for (const on of [...both, ...both]) {
      exchange(...both)
      queue.push(...on.grant().map((entry) => ({ on, entry })))
    }
    expect(queue).toHaveLength(3)
    time.now += 1_000
    for (const { on, entry } of queue.splice(0, 2)) {
      move(on, [entry], 'succeeded')
      ofB += Number(on === both[1])
    }
  }
  expect(Math.abs(ofB / 150 - 1)).toBeLessThan(0.05)
})

test('the slots of a peer that has fallen silent go to the others', () => {
  const { time, pair, submit, exchange } = setup(4)
  const [one, two] = pair()
  submit(one, 'a', 9)
  submit(two, 'a', 9)
  exchange(one, two)
  expect(two.grant()).toEqual([])
  time.now += 3_001
  expect(two.grant()).toHaveLength(5)
})

test('a pool with a limit waits for partitions that nobody reports, but not for ever', () => {
  const { time, pair, submit } = setup(4, [aPool('a', { maxRunning: 2 })])
  const [one] = pair()
  submit(one, 'a', 9)
  const sent = [0, 29_000, 30_000].map((now) => {
    time.now = now
    return one.grant().length
  })
  expect(sent).toEqual([0, 0, 2])
})

test('workers that tell no slots get more as they start more', () => {
  const { scheduler, submit, move } = setup(0)
  const one = scheduler('one')
  submit(one, 'a', 50)
  const first = one.grant()
  expect(first).toHaveLength(8)
  move(one, first, 'running')
  expect(one.grant()).toHaveLength(2)
})

test.each([
  ['grows for very short operators', 'a', 'short', 1, 10],
  ['grows beside a paused pool', 'paused', 'training', 1, 10],
  ['stays small for long ones', 'a', 'short', 1_000, 5],
  ['stays small beside another pool', 'b', 'short', 1, 5],
  ['stays small while another algorithm waits', 'a', 'training', 1, 5],
])('the reserve %s', (_, pool, algorithm, tookMs, sent) => {
  const { scheduler, submit, move } = setup(4, [aPool('paused', { maxRunning: 0 })])
  const one = scheduler('one')
  submit(one, 'a', 50)
  submit(one, pool, 50, algorithm)
  move(one, one.grant(), 'succeeded', tookMs)
  expect(one.grant()).toHaveLength(sent)
})

test.each(['short', 'training'])(
  "a peer's very short operators do not crowd out an older %s one",
  (algorithm) => {
    const { pair, submit, move, exchange } = setup(4)
    const [one, two] = pair()
    submit(two, 'a', 1, algorithm)
    submit(one, 'a', 50)
    move(one, one.grant(), 'succeeded', 1)
    exchange(one, two)
    one.grant()
    exchange(one, two)
    expect(two.grant()).toHaveLength(1)
  },
)

const oneGpu = () => ({ resources: { ...noResources, gpu: 1 } })
const eachItsOwn = ({ ordinal }: PlanOperator) => ({
  resources: { ...noResources, gpu: 1, memoryMib: ordinal },
})
const runsOf = (entries: readonly PoolEntry[]): string => entries.map(({ runId }) => runId.at(-1)).join('')

test('an operator that turns out to fit nowhere does not hold up those that waited behind it', () => {
  const { fleet, scheduler, submit } = setup(4)
  const one = scheduler('one')
  submit(one, 'a', 9, 'training', oneGpu)
  submit(one, 'a', 9)
  fleet.fitting = 0
  expect(runsOf(one.grant())).toBe('11111')
})

test('different demands that wait for one GPU leave the idle slots to others', () => {
  const { time, fleet, scheduler, submit, move } = setup(4)
  const one = scheduler('one')
  fleet.fitting = 1
  submit(one, 'a', 5, 'training', eachItsOwn)
  submit(one, 'a', 9)
  move(one, one.grant().slice(0, 1), 'running')
  expect(runsOf(one.grant())).toBe('')
  time.now += 1_000
  expect(runsOf(one.grant())).toBe('111')
})

test('a run gains nothing in a fair pool by asking for different resources', () => {
  const { fleet, scheduler, submit, move } = setup(4, [aPool('a', { mode: 'fair' })])
  const one = scheduler('one')
  fleet.fitting = 4
  submit(one, 'a', 9, 'training', eachItsOwn)
  const first = one.grant()
  submit(one, 'a', 9)
  move(one, first.slice(0, 2), 'succeeded')
  expect(runsOf(one.grant())).toBe('11')
})

test.each([
  ['covers what busy workers take in advance', 5_000, 0, 15],
  ['stays small for long operators', 3_600_000, 0, 10],
  ['stays small when brief operators are long past', 5_000, 600_000, 10],
])('on four workers the reserve %s', (_, tookMs, pauseMs, sent) => {
  const { time, scheduler, submit, move } = setup(8, [], 4)
  const one = scheduler('one')
  submit(one, 'a', 50)
  move(one, one.grant(), 'succeeded', tookMs)
  time.now += pauseMs
  expect(one.grant()).toHaveLength(sent)
})
