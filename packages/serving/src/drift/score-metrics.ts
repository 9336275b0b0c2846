import type { MetricsRegistry, MetricTable } from '@celeriac/runtime'
import type { InputDrift } from './input-drift.ts'
import type { ScoreWatch } from './score-watch.ts'

const ofBin = { model: 'open', version: 'open', bin: 'open' } as const
const ofInput = { model: 'open', version: 'open', input: 'open' } as const
/** Per version and metric. The API lists all inputs. */
const reportedInputs = 5

/** Of the versions that were served by this scheduler in the last 24 hours, 100 at most. */
export const scoreMetricTable = {
  scores: {
    type: 'counter',
    name: 'predict_scores_total',
    help: "Scores returned to callers, by bin of the version's score histogram (00 is the lowest). Sum over schedulers.",
    labels: ofBin,
  },
  expected: {
    type: 'gauge',
    name: 'predict_expected_share',
    help: 'Share of each bin in the reference scores of the version. It is the same on every scheduler, so aggregate with max.',
    labels: ofBin,
  },
  psi: {
    type: 'gauge',
    name: 'predict_psi',
    help: 'Population stability index of the scores over the last 24 hours: stable below 0.1, shifted from 0.25. It includes the counts of other schedulers, up to five minutes late. Absent with fewer than 50 scores per bin.',
    labels: { model: 'open', version: 'open' },
  },
  inputPsi: {
    type: 'gauge',
    name: 'predict_input_psi',
    help: 'Population stability index of an input over the last 24 hours and all schedulers. Only the five highest of each version are reported.',
    labels: ofInput,
  },
  inputNulls: {
    type: 'gauge',
    name: 'predict_input_null_share',
    help: 'Share of rows in which an input was null, over the last 24 hours and all schedulers. Only the five highest above zero of each version are reported.',
    labels: ofInput,
  },
  inputUnknown: {
    type: 'gauge',
    name: 'predict_input_unknown_share',
    help: 'Share of rows in which an input had a category that the training data lacks, over the last 24 hours and all schedulers. Only the five highest above zero of each version are reported.',
    labels: ofInput,
  },
} as const satisfies MetricTable

/** Brings the metrics up to date whenever somebody looks; versions that are not watched any more leave them. */
export function reportScores(registry: MetricsRegistry, watch: Pick<ScoreWatch, 'all'>): void {
  const metrics = registry.register(scoreMetricTable)
  registry.onExpose(() => {
    for (const metric of Object.values(metrics)) metric.reset()
    for (const { name, version, reference, totals, drift } of watch.all()) {
      const labels = { model: name, version: String(version) }
      for (const [at, share] of (reference?.shares ?? []).entries()) {
        // Two digits: so they sort.
        const bin = String(at).padStart(2, '0')
        metrics.scores.inc({ ...labels, bin }, totals[at] ?? 0)
        metrics.expected.set({ ...labels, bin }, share)
      }
      if (drift.psi !== null) metrics.psi.set(labels, drift.psi)
      const reportHighest = (
        gauge: typeof metrics.inputPsi,
        measure: (input: InputDrift) => number | null,
      ): void => {
        const measured = drift.inputs.flatMap((input) => {
          const value = measure(input)
          return value === null ? [] : [{ input: input.histogram.name, value }]
        })
        for (const { input, value } of measured
          .toSorted((a, b) => b.value - a.value)
          .slice(0, reportedInputs))
          gauge.set({ ...labels, input }, value)
      }
      reportHighest(metrics.inputPsi, ({ psi }) => psi)
      reportHighest(metrics.inputNulls, ({ nulls, rows }) => (nulls > 0 ? nulls / rows : null))
      reportHighest(metrics.inputUnknown, ({ unknown, rows }) => (unknown ? unknown / rows : null))
    }
  })
}
