import type { Row } from './panels.ts'
import { quantile, rate } from './queries.ts'

export const computeRow: Row = {
  title: 'Compute platforms',
  panels: [
    {
      title: 'Platform availability',
      description:
        'Share of workers whose last probe reached the platform. Empty if no worker runs the dc executor.',
      unit: 'percentunit',
      queries: [{ expr: 'avg by (platform) (celeriac_dc_platform_up)', legend: '{{platform}}' }],
    },
    {
      title: 'Jobs',
      description: 'Jobs by platform and state. A pending job has been accepted but has not started.',
      unit: 'short',
      shape: 'stacked',
      queries: [{ expr: 'sum by (platform, state) (celeriac_dc_jobs)', legend: '{{platform}} {{state}}' }],
    },
    {
      title: 'Waiting for capacity',
      description:
        'Jobs that workers hold back until the cluster has room. More may wait in the queue celeriac.dc.',
      unit: 'short',
      queries: [
        {
          expr: 'sum by (platform) (celeriac_dc_jobs{state="waiting_for_capacity"})',
          legend: '{{platform}}',
        },
      ],
    },
    {
      title: 'Time to submit, p95',
      description: 'Time until the platform accepts a job and its code.',
      unit: 's',
      queries: [{ expr: quantile(0.95, 'dc_submit_duration_seconds', 'platform'), legend: '{{platform}}' }],
    },
    {
      title: 'Jobs finished',
      description: 'Jobs per second, by outcome. A job that is handed back continues under another worker.',
      unit: 'ops',
      queries: [
        { expr: rate('dc_jobs_ended_total', 'platform, outcome'), legend: '{{platform}} {{outcome}}' },
      ],
    },
    {
      title: 'Jobs adopted',
      description: 'Jobs per second taken over from a worker that stopped or died.',
      unit: 'ops',
      queries: [{ expr: rate('dc_jobs_adopted_total', 'platform'), legend: '{{platform}}' }],
    },
  ],
}
