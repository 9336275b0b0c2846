import type { ModelDriftView } from '@celeriac/contracts'
import type { Instant, ModelVersionRecord } from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'
import { isFreeText, listCategories } from './input-histograms.ts'
import { verdictOf } from './psi.ts'
import type { Drift } from './score-watch.ts'
import { windowMs } from './score-window.ts'

const judge = (index: number | null): ModelDriftView['verdict'] =>
  index === null ? 'unknown' : verdictOf(index)

export function modelDriftView(
  { name, version }: ModelVersionRecord,
  { reference, counts, scores, leastScores, psi, verdict, reason, inputs }: Drift,
  now: Instant,
): ModelDriftView {
  const edges = reference?.edges ?? []
  return {
    name,
    version,
    verdict,
    reason,
    psi,
    score: reference?.score ?? null,
    scores,
    least_scores: leastScores,
    window_seconds: windowMs / 1_000,
    expected_rows: reference?.rows ?? null,
    bins: counts.map((count, bin) => ({
      from: edges[bin] ?? 0,
      to: edges[bin + 1] ?? 0,
      ...(reference?.labels && { label: reference.labels[bin] ?? null }),
      // Sums of rounded shares may exceed 1 by a hair.
      expected: Math.min(1, reference?.shares[bin] ?? 0),
      served: scores === 0 ? null : count / scores,
      count,
    })),
    reference: reference?.source ?? null,
    inputs_verdict: judge(inputs[0]?.psi ?? null),
    inputs: inputs.map(({ histogram, ...input }) => ({
      name: histogram.name,
      verdict: judge(input.psi),
      ...input,
      expected_null_share: histogram.shares.at(-1) ?? 0,
      categories: listCategories(histogram),
      ...(isFreeText(histogram) && { free_text: true }),
    })),
    at: isoOf(now),
  }
}
