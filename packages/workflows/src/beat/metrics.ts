import {
  skipReasons,
  type FiringRecord,
  type Instant,
  type PublishOutcome,
  type ScheduleEvent,
} from '@celeriac/core'
import type { MetricsRegistry, MetricTable } from '@celeriac/runtime'

/** `superseded` and `disabled` befall firings that were counted as waiting. */
const outcomes = [
  'started',
  'waiting',
  'failed',
  ...skipReasons.filter((reason) => reason !== 'superseded' && reason !== 'disabled'),
]
const publishOutcomes = ['confirmed', 'unroutable', 'rejected', 'unknown'] as const satisfies PublishOutcome[]

/** Metrics of the beat; `docs/reference/metrics.md` lists the same (test-synced). */
export const beatMetricTable = {
  firings: {
    type: 'counter',
    name: 'schedule_firings_total',
    help: 'Due times of schedules by outcome: started, waiting for an earlier firing, failed, or why it was skipped. One that waited counts again when it starts.',
    labels: { outcome: outcomes },
  },
  events: {
    type: 'counter',
    name: 'schedule_events_total',
    help: 'Events that reached a schedule, by the kind of their source. An event counts once for each schedule that follows it.',
    labels: { source: ['dag', 'dataset', 'drift'] },
  },
  eventFirings: {
    type: 'counter',
    name: 'schedule_event_firings_total',
    help: 'The part of schedule_firings_total that events caused.',
    labels: { outcome: outcomes.filter((outcome) => outcome !== 'missed') },
  },
  lag: {
    type: 'histogram',
    name: 'schedule_lag_seconds',
    help: 'Time from when a firing was due to when it was started, by the clock of the database; what waited for an earlier firing is not counted.',
    buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 60, 600, 3_600, 86_400],
  },
  overdue: {
    type: 'gauge',
    name: 'schedule_overdue_seconds',
    help: 'Age of the oldest unfired due time at the last check; 0 when there was none.',
  },
  published: {
    type: 'counter',
    name: 'scheduled_tasks_published_total',
    help: 'Messages of scheduled plain tasks by broker response; unconfirmed ones are resent.',
    labels: { outcome: publishOutcomes },
  },
} as const satisfies MetricTable

/** What the beat reports; times in milliseconds. */
export interface BeatMetrics {
  /** A firing as it was stored. */
  firing(firing: FiringRecord): void
  /** An event that a beat has dealt with for the first time. */
  event(event: ScheduleEvent): void
  /** The clock and the earliest due time of a look; null: nothing was due. */
  looked(now: Instant, dueAt: Instant | null): void
  published(outcome: PublishOutcome): void
}

export function createBeatMetrics(registry: MetricsRegistry): BeatMetrics {
  const metrics = registry.register(beatMetricTable)
  return {
    firing({ state, reason, cause, startedAt, createdAt, dueAt }) {
      const outcome = state === 'skipped' ? (reason ?? state) : state
      metrics.firings.inc({ outcome })
      if (cause === 'event') metrics.eventFirings.inc({ outcome })
      // What waited was created before it was started, in another transaction.
      if (state === 'started' && startedAt === createdAt)
        metrics.lag.observe(Math.max(0, startedAt - dueAt) / 1_000)
    },
    event: ({ source }) => metrics.events.inc({ source: source.slice(0, source.indexOf(':')) }),
    looked(now, dueAt) {
      metrics.overdue.set(dueAt === null ? 0 : Math.max(0, now - dueAt) / 1_000)
    },
    published: (outcome) => metrics.published.inc({ outcome }),
  }
}
