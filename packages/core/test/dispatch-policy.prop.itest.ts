import fc from 'fast-check'
import { expect, test } from 'vitest'
import { grantSlots, comparePools, poolModes, reserveFor, measureUsage, sumOf } from '../src/index.ts'
import { type Demand, type Pool } from '../src/index.ts'
import { aPool, play, runningAt, type Execution } from './pool-model.ts'

const seeded = { seed: 23, numRuns: 25 }
const between = (min: number, max: number) => fc.integer({ min, max })
const endless = 1_000_000
const longest = 150
const someDurations = fc.array(between(50, longest), { minLength: 1, maxLength: 7 })
const timeOf = (executions: readonly Execution[]): number =>
  sumOf(executions, ({ start, end }) => end - start)

const someRuns = fc.array(
  fc.record({
    pool: fc.constantFrom('a', 'b'),
    operators: between(1, 15),
    at: between(0, 500),
    priority: between(-300, 300),
    durations: someDurations,
  }),
  { minLength: 2, maxLength: 8 },
)
const someSettings = fc.record({
  weight: between(1, 9),
  minShare: between(0, 3),
  mode: fc.constantFrom(...poolModes),
  maxRunning: fc.option(between(1, 4), { freq: 2 }),
})

function aDemand(runId: string, pool: string, rank: number, change: Partial<Demand> = {}): Demand {
  const claims = [{ runId, rank, running: 0, waiting: 99 }]
  return {
    executor: 'local',
    pool,
    kind: null,
    running: 0,
    started: 0,
    blocked: 0,
    waiting: 99,
    claims,
    ...change,
  }
}

function assigned(slots: number, pools: readonly Pool[], demands: readonly Demand[]): string {
  const usage = measureUsage(
    demands,
    (name) => pools.find((pool) => pool.name === name) ?? aPool(name),
    () => slots,
  )
  return grantSlots(usage, new Map(), () => 0, Infinity)
    .map(({ run }) => run.runId)
    .join('')
}

test.each([
  ['a pool below its minimum share beats any weight', [0, { weight: 1_000 }], [3, { minShare: 4 }], 'b'],
  ['of two such pools the emptier goes first', [1, { minShare: 2, weight: 9 }], [3, { minShare: 8 }], 'b'],
  ['a minimum share that is met counts no more', [2, { minShare: 2 }], [1, {}], 'b'],
  ['the smaller load for its weight goes first', [1, {}], [2, { weight: 3 }], 'b'],
  ['names decide a tie', [1, {}], [3, { weight: 3 }], 'a'],
] as const)('as in Spark, %s', (_, [ofA, a], [ofB, b], first) => {
  const both = [
    { pool: aPool('a', a), running: ofA },
    { pool: aPool('b', b), running: ofB },
  ]
  for (const order of [both, both.toReversed()])
    expect(order.toSorted(comparePools)[0]?.pool.name).toBe(first)
})

test('pools and runs are ordered anew after each assignment', () => {
  expect(assigned(8, [aPool('b', { weight: 3 })], [aDemand('a', 'a', 0), aDemand('b', 'b', 0)])).toBe(
    'abbbabbb',
  )
  const runs = [aDemand('x', 'a', 2), aDemand('y', 'a', 1)]
  expect(assigned(4, [aPool('a', { mode: 'fair' })], runs)).toBe('yxyx')
  expect(assigned(4, [aPool('a', { mode: 'fifo' })], runs)).toBe('yyyy')
})

test('operators that need scarce resources leave the other slots to younger runs', () => {
  const other = aDemand('c', 'a', 2)
  expect(assigned(4, [], [aDemand('g', 'a', 1, { kind: { key: 'gpu', slots: 1 } }), other])).toBe('gccc')
  expect(assigned(4, [], [aDemand('g', 'a', 1, { kind: { key: 'gpu', slots: 0 }, running: 3 }), other])).toBe(
    'cccc',
  )
})

test('a limit spans the executors, and the oldest run gets it', () => {
  const demands = [aDemand('d', 'a', 2, { executor: 'dc' }), aDemand('l', 'a', 1)]
  expect(assigned(2, [aPool('a', { maxRunning: 3 })], demands)).toBe('lld')
})

test('schedulers agree, in whatever order they have heard of the demands', () => {
  fc.assert(
    fc.property(someSettings, someSettings, someRuns, (a, b, runs) => {
      const pools = [aPool('a', a), aPool('b', b)]
      const demands = runs.map(({ pool, at }, index) => aDemand(String(index), pool, at % 3))
      expect(assigned(12, pools, demands.toReversed())).toBe(assigned(12, pools, demands))
    }),
    seeded,
  )
})

test('each busy pool gets the slot time of its weight, within 5 % of it', () => {
  const drawn = fc.array(fc.tuple(between(1, 6), someDurations), { minLength: 2, maxLength: 4 })
  fc.assert(
    fc.property(between(1, 16), drawn, (slots, each) => {
      const pools = each.map(([weight], index) => aPool(`p${index}`, { weight }))
      const runs = each.map(([, durations], index) => ({ pool: `p${index}`, operators: endless, durations }))
      const executions = play(slots, pools, runs, 100_000 / slots)
      for (const { name, weight } of pools) {
        const due = (timeOf(executions) * weight) / sumOf(pools, (pool) => pool.weight)
        expect(Math.abs(timeOf(executions.filter(({ pool }) => pool === name)) / due - 1)).toBeLessThan(0.05)
      }
    }),
    seeded,
  )
})

test.each([
  ['slots', (count) => ({ slots: count })],
  ['GPUs', (count) => ({ slots: 16, kind: { key: 'gpu', slots: count } })],
  ['places under a limit', (count) => ({ slots: 16, maxRunning: count })],
])('the teams in a pool get equal time on its %s, whatever their priorities', (_, describeFleet) => {
  const drawn = fc.array(fc.tuple(between(0, 900), someDurations), { minLength: 2, maxLength: 4 })
  fc.assert(
    fc.property(between(1, 5), drawn, (count, each) => {
      const { slots, kind, maxRunning = null } = describeFleet(count)
      const runs = each.map(([priority, durations], index) => ({
        pool: 'a',
        team: `t${index}`,
        operators: endless,
        priority,
        durations,
        kind,
      }))
      const executions = play(slots, [aPool('a', { maxRunning })], runs, 30_000 / count)
      for (const index of runs.keys()) {
        const time = timeOf(executions.filter(({ run }) => run === index))
        expect(Math.abs((time * runs.length) / 30_000 - 1)).toBeLessThan(0.05)
      }
    }),
    { ...seeded, numRuns: 10 },
  )
})

test('two teams take turns at the only GPU while a third fills the other slots', () => {
  const usual = { pool: 'a', operators: endless, durations: [100] }
  const rivals = ['ads', 'risk'].map((team) => ({ ...usual, team, kind: { key: 'gpu', slots: 1 } }))
  const executions = play(4, [aPool('a')], [...rivals, { ...usual, team: 'web' }], 10_000)
  for (const index of rivals.keys())
    expect(timeOf(executions.filter(({ run }) => run === index))).toBeGreaterThan(4_500)
})

test('teams divide the share of their pool, and gain nothing by starting more runs', () => {
  const [x, y, z] = [
    aDemand('x', 'a', 1, { team: 'ads' }),
    aDemand('y', 'a', 2, { team: 'ads' }),
    aDemand('z', 'a', 3, { team: 'risk' }),
  ]
  expect(assigned(8, [aPool('a', { mode: 'fair' })], [x, y, z, aDemand('b', 'b', 0)])).toBe('xbzbybzb')
})

test('beside a scheduler that reports no teams, a pool keeps the order that both agree on', () => {
  expect(assigned(4, [], [aDemand('x', 'a', 1, { team: 'ads' }), aDemand('y', 'a', 2)])).toBe('xxxx')
})

test('pools that wait for the same few GPUs share them by weight, however many slots are free', () => {
  const drawn = fc.array(fc.tuple(between(1, 4), someDurations), { minLength: 2, maxLength: 3 })
  fc.assert(
    fc.property(between(1, 4), drawn, (gpus, each) => {
      const pools = each.map(([weight], index) => aPool(`p${index}`, { weight }))
      const kind = { key: 'gpu', slots: gpus }
      const runs = each.map(([, durations], index) => ({
        pool: `p${index}`,
        operators: endless,
        durations,
        kind,
      }))
      const gpuTime = 50_000
      const executions = play(16, pools, runs, gpuTime / gpus)
      for (const { name, weight } of pools) {
        const due = (gpuTime * weight) / sumOf(pools, (pool) => pool.weight)
        expect(Math.abs(timeOf(executions.filter(({ pool }) => pool === name)) / due - 1)).toBeLessThan(0.05)
      }
    }),
    { ...seeded, numRuns: 10 },
  )
})

test('two pools take turns on the only GPU while a third fills the other slots', () => {
  const kind = { key: 'gpu', slots: 1 }
  const runs = [
    { pool: 'a', operators: endless, kind },
    { pool: 'b', operators: endless, kind },
    { pool: 'c', operators: endless },
  ]
  const executions = play(4, [], runs, 20_000)
  const [a, b, c] = runs.map((run) => timeOf(executions.filter(({ pool }) => pool === run.pool)))
  expect(a! / b!).toBeCloseTo(1, 1)
  expect(a! + b!).toBeGreaterThan(10_000)
  expect(c).toBeGreaterThanOrEqual(60_000)
})

test('a pool with a limit gets no more than its weight', () => {
  const pools = [aPool('a', { maxRunning: 1 }), aPool('b', { weight: 9 })]
  const executions = play(
    2,
    pools,
    pools.map(({ name }) => ({ pool: name, operators: endless })),
    20_000,
  )
  expect(timeOf(executions.filter(({ pool }) => pool === 'a')) / timeOf(executions)).toBeCloseTo(0.1, 2)
})

test('a pool that wakes up has its minimum share sent within the duration of one operator, and keeps it', () => {
  fc.assert(
    fc.property(
      between(1, 8),
      between(0, 8),
      between(1, 500),
      someDurations,
      (minShare, more, at, durations) => {
        const slots = minShare + more
        const pools = [aPool('a', { weight: 1_000 }), aPool('b', { minShare })]
        const runs = [
          { pool: 'a', operators: endless, durations },
          { pool: 'b', operators: endless, at, durations: [400] },
        ]
        const own = play(slots, pools, runs, 2_000).filter(({ pool }) => pool === 'b')
        for (let time = at + longest; time < 2_000; time += 50)
          expect(own.filter(({ sentAt, end }) => sentAt <= time && time < end).length).toBeGreaterThanOrEqual(
            minShare,
          )
        // The reserve was sent before, and takes the first slots that become free.
        expect(runningAt(own, at + longest)).toBeGreaterThanOrEqual(
          Math.min(minShare, slots - reserveFor(slots)),
        )
      },
    ),
    seeded,
  )
})

test('in a FIFO pool nothing is sent while a run waits that is older, head starts counted', () => {
  fc.assert(
    fc.property(between(1, 6), someRuns, (slots, runs) => {
      const executions = play(slots, [], runs)
      const rankOf = ({ run }: Execution): number => runs[run]!.at - runs[run]!.priority
      const overtaken = executions.flatMap((sent, index) =>
        executions
          .slice(index)
          .filter(
            (later) =>
              later.pool === sent.pool && runs[later.run]!.at <= sent.sentAt && rankOf(later) < rankOf(sent),
          ),
      )
      expect(overtaken).toEqual([])
    }),
    seeded,
  )
})

test('a stream of urgent runs passes a waiting run only for as long as their head start', () => {
  fc.assert(
    fc.property(between(100, 1_000), fc.constantFrom(...poolModes), (priority, mode) => {
      const urgent = Array.from({ length: 30 }, (_, index) => ({
        pool: 'a',
        operators: 2,
        at: 50 * index,
        priority,
      }))
      const executions = play(1, [aPool('a', { mode })], [...urgent, { pool: 'a', operators: 1 }])
      const before = executions.slice(
        0,
        executions.findIndex(({ run }) => run === urgent.length),
      )
      expect(before.length).toBeGreaterThan(0)
      expect(before.filter(({ run }) => urgent[run]!.at > priority)).toEqual([])
    }),
    seeded,
  )
})

test('no pool starves, even with more pools than slots and the last of names', () => {
  fc.assert(
    fc.property(between(1, 3), between(4, 8), (slots, count) => {
      const pools = [
        ...Array.from({ length: count }, (_, index) => aPool(`p${index}`, { weight: 4 })),
        aPool('z'),
      ]
      const runs = pools.map(({ name }) => ({ pool: name, operators: endless }))
      expect(
        play(slots, pools, runs, 10_000 / slots).filter(({ pool }) => pool === 'z').length,
      ).toBeGreaterThan(1)
    }),
    seeded,
  )
})

test('no slot is idle while something may run, and neither a limit nor the reserve is exceeded', () => {
  fc.assert(
    fc.property(between(1, 8), someSettings, someSettings, someRuns, (slots, a, b, runs) => {
      const pools = [aPool('a', a), aPool('b', b)]
      const executions = play(slots, pools, runs)
      expect(executions).toHaveLength(sumOf(runs, ({ operators }) => operators))
      for (const time of [...executions.map(({ end }) => end), ...runs.map(({ at }) => at)]) {
        const open = executions.filter(({ run, end }) => runs[run]!.at <= time && time < end)
        const mayRun = ({ name, maxRunning }: Pool): number =>
          Math.min(open.filter(({ pool }) => pool === name).length, maxRunning ?? Infinity)
        expect(runningAt(open, time)).toBe(Math.min(slots, sumOf(pools, mayRun)))
        expect(open.filter(({ sentAt }) => sentAt <= time).length).toBeLessThanOrEqual(
          slots + reserveFor(slots),
        )
        for (const pool of pools) expect(runningAt(open, time, pool.name)).toBeLessThanOrEqual(mayRun(pool))
      }
    }),
    seeded,
  )
})
