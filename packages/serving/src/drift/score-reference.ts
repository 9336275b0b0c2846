import { driftReferences, type Prediction } from '@celeriac/contracts'
import type { JsonObject } from '@celeriac/core'
import { z } from 'zod'

/** The scores that a version's served scores are compared with. */
export interface ScoreReference {
  /** Key of the answer that is counted: `predict_probability`, `predict_result`, `cluster`. */
  readonly score: string
  /** If present, each of these labels has a bin, and all others share the last. */
  readonly labels?: readonly string[] | undefined
  /** Ascending, one more than there are bins. */
  readonly edges: readonly number[]
  /** Of each bin, 0 … 1. */
  readonly shares: readonly number[]
  /** Rows that were counted. */
  readonly rows: number
  readonly source: (typeof driftReferences)[number]
}

/** Clusters may be many, and each bin is a series of its own in Prometheus. */
const mostBins = 20

const histogramSchema = z
  .object({
    score: z.string(),
    labels: z
      .array(z.string())
      .max(mostBins - 1)
      .optional(),
    edges: z.array(z.number()).min(3),
    shares: z.array(z.number().min(0).max(1)),
    rows: z.number().int().positive(),
    source: z.enum(driftReferences).optional(),
  })
  .refine(
    ({ edges, shares }) =>
      edges.length === shares.length + 1 && edges.every((edge, at) => edge > (edges[at - 1] ?? -Infinity)),
  )

/**
 * The `score_histogram` of a deployment, neighbouring bins put together where there are more than 20. Null: it has none
 * (deployed by an older release, or its training table was gone), or a single bin, with which nothing can be compared.
 */
export function scoreReferenceOf({ score_histogram: given, imported }: JsonObject): ScoreReference | null {
  const parsed = histogramSchema.safeParse(given)
  if (!parsed.success) return null
  // Releases up to 0.2.0 record no source: they scored the training rows, or the sample of an imported model.
  const { edges, shares, source = imported === undefined ? 'training' : 'sample', ...rest } = parsed.data
  const step = Math.ceil(shares.length / mostBins)
  if (step === 1) return { ...rest, source, edges, shares }
  const starts = shares.flatMap((_, bin) => (bin % step === 0 ? [bin] : []))
  return {
    ...rest,
    source,
    edges: [...edges.filter((_, at) => at % step === 0 && at < shares.length), ...edges.slice(-1)],
    shares: starts.map((from) => shares.slice(from, from + step).reduce((sum, share) => sum + share, 0)),
  }
}

/** Returns null if the prediction has no score. */
export function findScoreBin(
  { score, edges, labels }: ScoreReference,
  prediction: Prediction,
): number | null {
  if (labels !== undefined) {
    const label = prediction['predict_result']
    const bin = typeof label === 'object' ? -1 : labels.indexOf(String(label))
    return bin === -1 ? labels.length : bin
  }
  const value = prediction[score]
  return typeof value === 'number' ? binOf(edges, value) : null
}

/** Bin i holds edges[i] ≤ score < edges[i + 1]; the first also what is below, the last what is from its edge on. */
export function binOf(edges: readonly number[], score: number): number {
  let low = 0
  let high = edges.length - 2
  while (low < high) {
    const middle = (low + high + 1) >> 1
    if (score < (edges[middle] ?? Infinity)) high = middle - 1
    else low = middle
  }
  return low
}
