import { Counter, type LabelValues } from 'prom-client'
import { findHash, type SeriesTable } from './series-histogram.ts'

/** A counter whose `labels({ … })` children find their series once. prom-client validates and hashes the labels every time. */
export class SeriesCounter extends Counter {
  override labels(...given: string[] | [LabelValues<string>]): Counter.Internal {
    const child = super.labels(...(given as string[]))
    const [labels] = given
    if (typeof labels !== 'object') return child
    const internals = this as unknown as SeriesTable<{ value: number }>
    let hash: string | undefined
    const inc = (value = 1): void => {
      const series = hash === undefined ? undefined : internals.hashMap[hash]
      if (series !== undefined && value >= 0 && Number.isFinite(value)) {
        series.value += value
        return
      }
      // prom-client creates the series, and throws for an invalid value.
      child.inc(value)
      hash ??= findHash(internals, labels)
    }
    return { inc }
  }
}
