import type { MetricsOf, MetricTable } from '@celeriac/runtime'

/** What tells of somebody who guesses at passwords or tokens. No names and no addresses: the audit log and the log have them. */
export const accountMetricTable = {
  logins: {
    type: 'counter',
    name: 'logins_total',
    help: 'Attempts to log in or change a password. throttled: rejected before the credentials were checked.',
    labels: { outcome: ['succeeded', 'failed', 'throttled'] },
  },
  refusedTokens: {
    type: 'counter',
    name: 'tokens_refused_total',
    help: 'Requests that were refused because they had no token (missing), or an unknown, expired or revoked one (invalid).',
    labels: { reason: ['missing', 'invalid'] },
  },
} as const satisfies MetricTable

export type AccountMetrics = MetricsOf<typeof accountMetricTable>
