import type { MetricsRegistry, MetricTable } from '@celeriac/runtime'
import { storeOperations, type StoreOperationReport } from './store.ts'

const outcomes = ['ok', 'error'] as const

/** A test compares this table with the reference page of the metrics. */
export const storeMetricTable = {
  duration: {
    type: 'histogram',
    name: 'store_operation_duration_seconds',
    help: 'Duration of one store call. error: the database was unreachable or failed; a call rejected because of the caller counts as ok.',
    labels: { operation: storeOperations, outcome: outcomes },
    buckets: [0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 0.5, 2.5, 10],
  },
  errors: {
    type: 'counter',
    name: 'store_errors_total',
    help: 'Store calls with the outcome error. It starts at 0, so that increase() sees the first ones.',
  },
} as const satisfies MetricTable

/** Registers the metrics; the returned function is the store's `onOperation`. */
export function storeMeter(registry: MetricsRegistry): (report: StoreOperationReport) => void {
  const { duration, errors } = registry.register(storeMetricTable)
  const children = new Map(
    storeOperations.flatMap((operation) =>
      outcomes.map(
        (outcome) => [`${operation}/${outcome}`, duration.labels({ operation, outcome })] as const,
      ),
    ),
  )
  return ({ operation, outcome, durationMs }) => {
    const isFault = outcome.startsWith('STORE_') || outcome.startsWith('INTERNAL_')
    if (isFault) errors.inc()
    children.get(`${operation}/${isFault ? 'error' : 'ok'}`)?.observe(durationMs / 1_000)
  }
}
