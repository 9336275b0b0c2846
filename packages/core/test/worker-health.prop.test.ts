import fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  rankWorker,
  recordOutcome,
  recordStrike,
  retryPatienceMs,
  setAsideTermMs,
  shouldSetAside,
  type WorkerRecord,
} from '../src/index.ts'

const history = fc.array(fc.constantFrom('failed', 'succeeded'), { maxLength: 60, size: 'max' })
const replay = (outcomes, from?: WorkerRecord) =>
  outcomes.reduce((record, each) => recordOutcome(record, each), from)
const times = (length: number, outcome: string) => Array.from({ length }, () => outcome)
const strike = (record, witness, count = 3) =>
  times(count, '').reduce((each) => recordStrike(each, witness), record)

test('no history sets a worker aside without a witness that is healthier', () => {
  fc.assert(
    fc.property(history, (outcomes) => {
      const record = replay([...outcomes, 'failed'])
      expect(shouldSetAside(record, false)).toBe(false)
      expect(shouldSetAside(strike(record, record), false)).toBe(false)
    }),
    { seed: 1 },
  )
})

test('three strikes set a failing worker aside, but not one that mostly succeeds', () => {
  const failing = replay(times(3, 'failed'))
  expect([2, 3].map((count) => shouldSetAside(strike(failing, undefined, count), false))).toEqual([
    false,
    true,
  ])
  expect(shouldSetAside(strike(replay(times(7, 'succeeded'), failing), undefined), false)).toBe(false)
  expect(replay(times(20, 'succeeded'), failing)).toBeUndefined()
})

test('three failures end a trial, and terms double up to 32 minutes', () => {
  expect([2, 3].map((count) => shouldSetAside(replay(times(count, 'failed')), true))).toEqual([false, true])
  expect([0, 1, 4, 2_000].map((terms) => setAsideTermMs(terms) / 60_000)).toEqual([2, 4, 32, 32])
})

test('a retry prefers another host until its patience ends, and never a suspect', () => {
  const places = [
    { worker: 'a', host: 'x' },
    { worker: 'b', host: 'x' },
    { worker: 'c', host: 'y' },
  ]
  const rank = (standing, waitedMs) =>
    places.map((place) => rankWorker(place, standing, { failedAt: places.slice(0, 1), waitedMs }))
  expect(rank('sound', 0)).toEqual(['failed_it', 'same_host', 'preferred'])
  expect(rank('sound', retryPatienceMs)).toEqual(times(3, 'failed_it'))
  expect(rank('on_trial', retryPatienceMs)).toEqual(times(3, 'on_trial'))
})
