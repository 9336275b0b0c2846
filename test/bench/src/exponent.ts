export interface Point {
  readonly size: number
  readonly cost: number
}

const mean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length

/** Fits `cost = a × size^k` by least squares on the logarithms. It gives null where the points determine no `k`. */
export function exponentOf(points: readonly Point[]): number | null {
  const centre = mean(points.map(({ size }) => Math.log(size)))
  const covariance = mean(points.map(({ size, cost }) => (Math.log(size) - centre) * Math.log(cost)))
  const variance = mean(points.map(({ size }) => (Math.log(size) - centre) ** 2))
  const exponent = covariance / variance
  return Number.isFinite(exponent) ? exponent : null
}
