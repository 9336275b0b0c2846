import { describe, expect, it } from 'vitest'
import { longestChain, spanOfRun, ticksOf, timelineOf } from '../../src/run/gantt/timeline.ts'
import { anOperator, aRun, at } from './an-operator.ts'

const time = (seconds: number): number => Date.parse(at(seconds))
const within = (now: number) => ({ since: time(0), now: time(now) })
const failure = { outcome: 'failed' as const, worker: null, error: null }

describe('the timeline of a run', () => {
  it('shows the wait before an attempt, the attempts, and the waits between them', () => {
    const flaky = anOperator({
      id: 'flaky',
      attempt: 2,
      started_at: at(6),
      finished_at: at(7),
      attempts: [{ attempt: 1, started_at: at(1), finished_at: at(3), ...failure }],
    })
    const steady = anOperator({ id: 'steady', ready_at: at(1), started_at: at(2), finished_at: at(4) })
    const [first, second] = timelineOf([flaky, steady], within(9))
    expect(first?.bars.map(({ kind, outcome, from, to }) => [kind, outcome, from, to])).toEqual([
      ['attempt', 'failed', time(1), time(3)],
      ['wait', 'retry_wait', time(3), time(6)],
      ['attempt', 'succeeded', time(6), time(7)],
    ])
    expect(first?.busyMs).toBe(3_000)
    expect(second?.bars.map(({ kind }) => kind)).toEqual(['wait', 'attempt'])
  })

  it('lets what goes on last until now, and waits for a retry after the attempt that failed', () => {
    const running = anOperator({ id: 'a', state: 'running', started_at: at(1) })
    const attempts = [{ attempt: 1, started_at: at(1), finished_at: at(2), ...failure }]
    const waiting = anOperator({ id: 'b', state: 'retry_wait', started_at: at(1), attempts })
    const [a, b] = timelineOf([running, waiting], within(5))
    expect(a?.span).toEqual({ from: time(1), to: time(5) })
    expect(b?.bars.map(({ kind, from, to }) => [kind, from, to])).toEqual([
      ['attempt', time(1), time(2)],
      ['wait', time(2), time(5)],
    ])
  })

  it('leaves out what was done before the run was run again', () => {
    const kept = anOperator({ id: 'kept', started_at: at(-90), finished_at: at(-80) })
    expect(timelineOf([kept], within(5))[0]).toMatchObject({ bars: [], span: null, busyMs: 0 })
  })

  it('finds the chain that the end of the run hung on', () => {
    const operators = [
      anOperator({ id: 'read', started_at: at(0), finished_at: at(2) }),
      anOperator({ id: 'quick', started_at: at(2), finished_at: at(3), upstream: ['read'] }),
      anOperator({ id: 'slow', started_at: at(2), finished_at: at(8), upstream: ['read'] }),
      anOperator({ id: 'end', started_at: at(8), finished_at: at(9), upstream: ['quick', 'slow'] }),
      anOperator({ id: 'aside', started_at: at(0), finished_at: at(5) }),
    ]
    const span = spanOfRun(aRun(operators, { finished_at: at(10) }), time(99))
    const upstream = new Map(operators.map((operator) => [operator.id, operator.upstream]))
    const chain = longestChain(timelineOf(operators, within(10)), (id) => upstream.get(id) ?? [], span)
    expect(chain).toEqual({ ids: ['read', 'slow', 'end'], ms: 9_000, share: 0.9 })
  })

  it('has no chain before anything has begun', () => {
    const rows = timelineOf([anOperator({ id: 'a', state: 'pending', attempt: 0 })], within(1))
    expect(longestChain(rows, () => [], { from: 0, to: 1 }).ids).toEqual([])
  })

  it('puts few round marks on the axis, for milliseconds and for days', () => {
    expect(ticksOf(10_400)).toEqual([0, 2_000, 4_000, 6_000, 8_000, 10_000])
    for (const length of [1, 37, 950, 61_000, 7_200_000, 30 * 86_400_000]) {
      expect(ticksOf(length).length).toBeLessThanOrEqual(7)
      expect(ticksOf(length).at(-1)).toBeLessThanOrEqual(length)
    }
  })
})

it('a waiting operator has one bar, which goes on until now', () => {
  const operator = anOperator({ id: 'a', state: 'waiting', ready_at: at(1), started_at: at(1) })
  const [row] = timelineOf([operator], { since: time(0), now: time(9) })
  expect(row?.bars.map(({ outcome, from, to }) => [outcome, to - from])).toEqual([['waiting', 8_000]])
})
