const better = /(^|_)(accuracy|auc|ks|ap|f1|precision|recall|r2|silhouette|purity|explained_variance)$/
const worse = /(^|_)(loss|brier|mae|mse|rmse|mape|error|inertia|seconds|davies_bouldin)$/

/** Whether more of a metric is better. Returns null if it says nothing about quality, such as a number of rows. */
export const isMoreBetter = (metric: string): boolean | null =>
  metric.startsWith('baseline_') ? null : better.test(metric) ? true : worse.test(metric) ? false : null

/** Orders metrics: first those on unseen rows, then those on training rows, then times, then all others. */
export const metricRank = (metric: string): number =>
  isMoreBetter(metric) === null ? 3 : metric.endsWith('seconds') ? 2 : metric.startsWith('train_') ? 1 : 0

export const dependsOnLabel = (metric: string): boolean =>
  /^(cv_|train_)?(precision|recall|f1|ap)(_std)?$/.test(metric)

/** The positive label as text, if the metric depends on it. Scores of different labels cannot be compared. */
export const measuredLabel = (metric: string, positive: unknown): string | undefined =>
  dependsOnLabel(metric) && ['string', 'number', 'boolean'].includes(typeof positive)
    ? String(positive)
    : undefined

/** Older runs have no recorded label. They stay comparable unless two known labels differ. */
export const hasMixedLabels = (labels: readonly (string | undefined)[]): boolean =>
  new Set(labels.filter((label) => label !== undefined)).size > 1

/** Splits runs into the groups that can be ranked together, each in its given order. Unknown labels come last. */
export function groupByLabel<Run>(
  runs: readonly Run[],
  readLabel: (run: Run) => string | undefined,
): (readonly Run[])[] {
  const labels = runs.map(readLabel)
  if (!hasMixedLabels(labels)) return [runs]
  return [...new Set(labels)]
    .toSorted((a, b) => (String(a) < String(b) ? -1 : 1))
    .map((label) => runs.filter((_, index) => labels[index] === label))
}
