const better = /(^|_)(accuracy|auc|ks|ap|f1|precision|recall|r2|silhouette|purity|explained_variance)$/
const worse = /(^|_)(loss|brier|mae|mse|rmse|mape|error|inertia|seconds|davies_bouldin)$/

/** Whether more of a metric is better. Returns null if it says nothing about quality, such as a number of rows. */
export const isMoreBetter = (metric: string): boolean | null =>
  better.test(metric) ? true : worse.test(metric) ? false : null

/** Orders metrics: first those on unseen rows, then those on training rows, then times, then all others. */
export const metricRank = (metric: string): number =>
  isMoreBetter(metric) === null ? 3 : metric.endsWith('seconds') ? 2 : metric.startsWith('train_') ? 1 : 0
