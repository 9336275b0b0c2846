import { Histogram, type LabelValues } from 'prom-client'

/** How prom-client 15 stores a metric. Tests compare the exposition with that of its own classes. */
export interface SeriesTable<Values> {
  readonly labelNames: readonly string[]
  readonly hashMap: Readonly<Record<string, Values & { readonly labels: LabelValues<string> }>>
}

interface Internals extends SeriesTable<Series> {
  readonly upperBounds: readonly number[]
}

interface Series {
  readonly bucketValues: Record<string, number>
  sum: number
  count: number
}

/**
 * A histogram whose `labels({ … })` children find their series once. prom-client validates and hashes the labels on every
 * observation, and turns the bucket's bound into text twice.
 */
export class SeriesHistogram extends Histogram {
  override labels(...given: string[] | [LabelValues<string>]): Histogram.Internal<string> {
    const child = super.labels(...(given as string[]))
    const [labels] = given
    if (typeof labels !== 'object') return child
    const internals = this as unknown as Internals
    const bounds = [...internals.upperBounds]
    const keys = bounds.map(String)
    let hash: string | undefined
    const observe = (value: number): void => {
      const series = hash === undefined ? undefined : internals.hashMap[hash]
      // prom-client creates the series, and throws for a value that is no number.
      if (series === undefined || !Number.isFinite(value)) {
        child.observe(value)
        hash ??= findHash(internals, labels)
        return
      }
      series.sum += value
      series.count += 1
      const key = keys[bounds.findIndex((bound) => value <= bound)]
      if (key !== undefined) series.bucketValues[key] = (series.bucketValues[key] ?? 0) + 1
    }
    return { ...child, observe }
  }
}

export const findHash = (
  { hashMap, labelNames }: SeriesTable<object>,
  labels: LabelValues<string>,
): string | undefined =>
  Object.keys(hashMap).find((hash) =>
    labelNames.every((name) => hashMap[hash]?.labels[name] === labels[name]),
  )
