import type { Clock, ModelMonitoring } from '@celeriac/core'
import { CachedReading, type MetricsRegistry, type MetricTable } from '@celeriac/runtime'
import { dayMs } from './log-files.ts'

export const logMetricTable = {
  rows: {
    type: 'counter',
    name: 'prediction_log_rows_total',
    help: 'Answered rows of models whose log is on. A row counts as logged once it is in the artifact store.',
    labels: { model: 'open', outcome: ['logged', 'dropped', 'unsampled'] },
  },
  keyless: {
    type: 'counter',
    name: 'prediction_log_keyless_rows_total',
    help: 'Rows without a usable value in the key column. Their key is the request id and the row number.',
    labels: { model: 'open' },
  },
  bufferedRows: {
    type: 'gauge',
    name: 'prediction_log_buffered_rows',
    help: 'Rows that wait to be written.',
  },
  bufferedBytes: {
    type: 'gauge',
    name: 'prediction_log_buffered_bytes',
    help: 'Size of the rows that wait to be written. At 32 MiB, further rows are dropped.',
  },
} as const satisfies MetricTable

const version = { model: 'open', version: 'open' } as const
const shared = 'The same on every scheduler: use max.'

export const liveErrorMetricTable = {
  error: {
    type: 'gauge',
    name: 'model_live_error',
    help: `Error of a version on its latest labelled day, as monitor_model measured it. ${shared}`,
    labels: { ...version, loss: 'open' },
  },
  heldOut: {
    type: 'gauge',
    name: 'model_held_out_error',
    help: `The same measure on held-out rows. ${shared}`,
    labels: { ...version, loss: 'open' },
  },
  coverage: {
    type: 'gauge',
    name: 'model_label_coverage',
    help: `Share of the predictions of the latest labelled day that have a label. ${shared}`,
    labels: version,
  },
  age: {
    type: 'gauge',
    name: 'model_live_error_age_seconds',
    help: `Time since the end of the latest labelled day. ${shared}`,
    labels: version,
  },
  worse: {
    type: 'gauge',
    name: 'model_worse',
    help: `1 if monitor_model found the serving version worse than on held-out rows, otherwise 0. ${shared}`,
    labels: version,
  },
} as const satisfies MetricTable

const mostVersions = 500

export function reportLiveErrors(
  registry: MetricsRegistry,
  store: Pick<ModelMonitoring, 'listLatestModelDays'>,
  clock: Clock,
): void {
  const metrics = registry.register(liveErrorMetricTable)
  const read = () => store.listLatestModelDays(mostVersions)
  const latest = new CachedReading({ clock, read, freshMs: 5_000, waitMs: 1_000, staleMs: 60_000 })
  registry.onExpose(async () => {
    const days = (await latest.get()) ?? []
    for (const gauge of Object.values(metrics)) gauge.reset()
    for (const { loss, error, heldOut, isWorse, ...day } of days) {
      if (loss === null || error === null) continue
      const labels = { model: day.name, version: String(day.version) }
      metrics.error.set({ ...labels, loss }, error)
      if (heldOut !== null) metrics.heldOut.set({ ...labels, loss }, heldOut)
      metrics.coverage.set(labels, day.labels / day.predictions)
      metrics.age.set(labels, Math.max(0, clock.now() - Date.parse(day.day) - dayMs) / 1_000)
      if (day.isServing && isWorse !== null) metrics.worse.set(labels, Number(isWorse))
    }
  })
}
