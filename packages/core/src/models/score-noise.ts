/** Tells a better score from a luckier one, by the figures that an evaluation reports anyway. */
import { metricRank } from './metric-direction.ts'

/** Roughly half the width of a score's 95% interval. Undefined if the other metrics of its operator give no hint. */
export function estimateMargin(name: string, metrics: Readonly<Record<string, unknown>>): number | undefined {
  if (metricRank(name) !== 0) return undefined
  const read = (key: string): number => (typeof metrics[key] === 'number' ? metrics[key] : Number.NaN)
  // Folds share training rows, so the mean of five is about as uncertain as a single one.
  const error = read(`${name}_std`) || estimateError(name, read(name), read('rows'), read('positives'))
  return Number.isFinite(error) ? 1.96 * error : undefined
}

function estimateError(name: string, score: number, rows: number, positives: number): number {
  const variance = score * (1 - score)
  if (name === 'auc' && positives > 0) {
    // This is Hanley and McNeil's standard error.
    const negatives = rows - positives
    const ofPositives = (positives - 1) * (score / (2 - score) - score ** 2)
    const ofNegatives = (negatives - 1) * ((2 * score ** 2) / (1 + score) - score ** 2)
    return Math.sqrt((variance + ofPositives + ofNegatives) / (positives * negatives))
  }
  if (/(^|_)(accuracy|auc)$/.test(name)) return Math.sqrt(variance / rows)
  if (/(^|_)(precision|recall|f1|ap|ks)$/.test(name)) return Math.sqrt(variance / (positives || rows))
  if (name === 'r2' || name === 'explained_variance') return (1 - score) * Math.sqrt(2 / rows)
  if (name === 'rmse') return score / Math.sqrt(2 * rows)
  // The losses of single rows spread about as widely as their mean is large.
  return /^(log_loss|brier|mae|mse|mape)$/.test(name) ? score / Math.sqrt(rows) : Number.NaN
}

/** The best value and those within its margin. Empty if no value is clearly worse. */
export function findLeaders(
  scores: readonly { readonly value: number; readonly margin: number | undefined }[],
  isMoreBetter: boolean,
): ReadonlySet<number> {
  const [best] = scores.toSorted((a, b) => (isMoreBetter ? b.value - a.value : a.value - b.value))
  if (best === undefined) return new Set()
  // A perfect score has no margin of its own, however few rows it was measured on.
  const leaders = scores.filter(
    ({ value, margin = 0 }) =>
      Math.abs(value - best.value) <= (best.margin === 0 ? margin : (best.margin ?? 0)),
  )
  return new Set(leaders.length === scores.length ? [] : leaders.map(({ value }) => value))
}
