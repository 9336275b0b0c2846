import type { DriftCounts } from '@celeriac/core'
import { systemClock } from '@celeriac/runtime'
import { expect, test } from 'vitest'
import { DriftSaver, type DriftStore } from '../../src/drift/drift-saver.ts'
import { ScoreWatch } from '../../src/drift/score-watch.ts'
import { aModelVersion } from '../gateway/fake-predictions.ts'

const histogram = { score: 'predict_probability', edges: [0.1, 0.5, 0.9], shares: [0.5, 0.5], rows: 400 }
const model = aModelVersion({ deployment: { score_histogram: histogram } })

/** Schedulers on one store, at a moment that does not pass. */
function setup() {
  const saved = new Map<string, DriftCounts>()
  const recorded: boolean[] = []
  const store: DriftStore = {
    saveDriftCounts: async (entry) => void saved.set(entry.writer, entry),
    listDriftCounts: async ({ exceptWriter }) =>
      [...saved].flatMap(([writer, entry]) => (writer === exceptWriter ? [] : [entry])),
    recordDrift: async ({ isDrifting }) => void recorded.push(isDrifting),
  }
  const clock = { ...systemClock, now: () => 1_764_000_000_000 }
  const scheduler = () => {
    const watch = new ScoreWatch(clock)
    const saver = new DriftSaver({ watch, store, clock, logger: { debug: () => undefined } })
    return async (low: number, high: number): Promise<void> => {
      const scores = Array.from({ length: low + high }, (_, index) => (index < low ? 0.2 : 0.8))
      watch.observe(
        model,
        scores.map((score) => ({ predict_probability: score })),
      )
      await saver.runOnce()
    }
  }
  return { recorded, scheduler }
}

test('an episode begins at shifted, lasts through moderate and ends at stable', async () => {
  const { recorded, scheduler } = setup()
  const serve = scheduler()
  await serve(50, 0)
  expect(recorded).toEqual([])
  await serve(50, 0)
  await serve(40, 0)
  // 70 % of the scores are low, which is moderate.
  await serve(0, 60)
  await serve(200, 0)
  expect(recorded).toEqual([true])
  await serve(0, 280)
  await serve(2_000, 0)
  expect(recorded).toEqual([true, false, true])
})

test("a scheduler judges by everybody's fresh counts, not by its own", async () => {
  const { recorded, scheduler } = setup()
  const [one, other] = [scheduler(), scheduler()]
  await one(50, 50)
  await other(5_000, 5_000)
  await one(400, 0)
  expect(recorded).not.toContain(true)
})
