export interface BaselineComparison {
  /** It is `undecided` if all evaluated rows have the same label. */
  readonly outcome: 'better' | 'no_better' | 'undecided'
  readonly metric: 'accuracy' | 'balanced_accuracy' | 'rmse'
  readonly score: number
  readonly baseline: number
}

/**
 * Picks the figures that show whether a model beats its baseline, which `evaluation/baseline.py` has decided.
 * Held-out rows take precedence over the folds of a search. Returns null for metrics without a baseline.
 */
export function compareWithBaseline(metrics: Readonly<Record<string, unknown>>): BaselineComparison | null {
  for (const prefix of ['', 'cv_']) {
    const beats = metrics[`${prefix}beats_baseline`]
    // Among hundreds of classes, almost any model beats always giving one answer.
    if (beats === 1 && 'many_classes' in metrics) return null
    const outcome = beats === 1 ? 'better' : beats === 0 ? 'no_better' : 'undecided'
    const pairs = (['rmse', 'accuracy', 'balanced_accuracy'] as const).flatMap(
      (metric): BaselineComparison[] => {
        const [score, baseline] = [metrics[prefix + metric], metrics[`baseline_${prefix}${metric}`]]
        return typeof score === 'number' && typeof baseline === 'number'
          ? [{ outcome, metric, score, baseline }]
          : []
      },
    )
    // Accuracy is better known, but a model that finds a rare label may be useful without clearly winning on it.
    const shown = pairs.find(
      ({ metric, score, baseline }) => metric !== 'accuracy' || beats !== 1 || score > baseline + 0.01,
    )
    if (shown !== undefined) return shown
  }
  return null
}
