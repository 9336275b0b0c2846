import { remoteJobStates, type RemoteJobState } from '@celeriac/core'
import type { MetricsRegistry, MetricTable } from '@celeriac/runtime'

const jobEnds = ['succeeded', 'failed', 'stopped', 'handed_back', 'not_yet'] as const
export type JobEnd = (typeof jobEnds)[number]

/** Metrics of the executor `dc`; the reference page lists the same (test-synced). */
export const dcMetricTable = {
  jobs: {
    type: 'gauge',
    name: 'dc_jobs',
    help: 'Attempts that this worker holds for a compute platform, by the state of their job.',
    labels: { platform: 'open', state: remoteJobStates },
  },
  ended: {
    type: 'counter',
    name: 'dc_jobs_ended_total',
    help: 'Attempts on a compute platform that ended in this worker. stopped: by a cancel or the hard time limit; handed_back: left to another worker; not_yet: the operator polls again later.',
    labels: { platform: 'open', outcome: jobEnds },
  },
  adopted: {
    type: 'counter',
    name: 'dc_jobs_adopted_total',
    help: 'Jobs that were submitted before and taken over, not submitted again.',
    labels: { platform: 'open' },
  },
  submit: {
    type: 'histogram',
    name: 'dc_submit_duration_seconds',
    help: 'Time that a platform took to accept a job and its code.',
    labels: { platform: 'open' },
  },
  up: {
    type: 'gauge',
    name: 'dc_platform_up',
    help: '1 when the platform answered the last probe of this worker, else 0.',
    labels: { platform: 'open' },
  },
} as const satisfies MetricTable

export interface PlatformMeter {
  /** Null stands for before the first state and after the last. */
  moved(from: RemoteJobState | null, to: RemoteJobState | null): void
  ended(outcome: JobEnd): void
  adopted(): void
  submitted(durationMs: number): void
  up(isUp: boolean): void
}

export function platformMeter(registry: MetricsRegistry, platform: string): PlatformMeter {
  const metrics = registry.register(dcMetricTable)
  for (const state of remoteJobStates) metrics.jobs.inc({ platform, state }, 0)
  for (const outcome of jobEnds) metrics.ended.inc({ platform, outcome }, 0)
  metrics.adopted.inc({ platform }, 0)
  return {
    moved: (from, to) => {
      if (from !== null) metrics.jobs.dec({ platform, state: from })
      if (to !== null) metrics.jobs.inc({ platform, state: to })
    },
    ended: (outcome) => metrics.ended.inc({ platform, outcome }),
    adopted: () => metrics.adopted.inc({ platform }),
    submitted: (durationMs) => metrics.submit.observe({ platform }, durationMs / 1_000),
    up: (isUp) => metrics.up.set({ platform }, Number(isUp)),
  }
}
