import type { Row } from './panels.ts'
import { chosen } from './queries.ts'

const ofVersion = 'model="$model", version="$version"'

export const driftRow: Row = {
  title: 'Drift',
  panels: [
    {
      title: 'PSI',
      description:
        'Drift of the scores served in the last 24 hours from the reference. Below 0.1 is stable, and 0.25 or more is shifted.',
      unit: 'short',
      queries: [{ expr: 'model_version:celeriac_predict_psi:increase24h', legend: '{{model}} {{version}}' }],
    },
    {
      title: 'Scores served',
      description: 'Score distribution of the selected version over the last 24 hours, lowest bin first.',
      unit: 'percentunit',
      shape: 'bars',
      queries: [
        { expr: `model_version_bin:celeriac_predict_share:increase24h{${ofVersion}}`, legend: '{{bin}}' },
      ],
    },
    {
      title: 'Scores expected',
      description: 'Reference score distribution, in the same bins.',
      unit: 'percentunit',
      shape: 'bars',
      queries: [
        { expr: `model_version_bin:celeriac_predict_expected_share:max{${ofVersion}}`, legend: '{{bin}}' },
      ],
    },
    {
      title: 'Scores by bin',
      description:
        'Scores per second for the selected version, averaged over 30 minutes. Shows when a shift began.',
      unit: 'ops',
      shape: 'stacked',
      queries: [
        {
          expr: `sum by (bin) (rate(celeriac_predict_scores_total{${ofVersion}}[30m]))`,
          legend: '{{bin}}',
        },
      ],
    },
    {
      title: 'PSI by scheduler',
      description:
        'PSI as each scheduler reports it. Counts from other schedulers arrive up to five minutes late.',
      unit: 'short',
      queries: [{ expr: `celeriac_predict_psi{${chosen}}`, legend: '{{instance}} {{model}} {{version}}' }],
    },
  ],
}
