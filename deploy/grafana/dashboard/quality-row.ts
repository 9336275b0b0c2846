import type { Row } from './panels.ts'
import { chosen, rate } from './queries.ts'

const version = '{{model}} {{version}}'
/** Every scheduler reports the same values. */
const byVersion = (gauge: string): string => `max by (model, version, loss) (celeriac_model_${gauge})`

/** These panels are empty until a request has a warning, or a model has a prediction log and labels. */
export const qualityRow: Row = {
  title: 'Warnings and live error',
  panels: [
    {
      title: 'Requests with warnings',
      description: 'Requests per second that got a warning, including those that strict refused.',
      unit: 'ops',
      queries: [
        {
          expr: rate('gateway_prediction_warnings_total', 'model, version, code', chosen),
          legend: `${version} {{code}}`,
        },
      ],
    },
    {
      title: 'Live error',
      description: 'Error on served rows whose labels have arrived, beside the error on held-out rows.',
      unit: 'short',
      queries: [
        { expr: byVersion('live_error'), legend: `${version} live {{loss}}` },
        { expr: byVersion('held_out_error'), legend: `${version} held-out {{loss}}` },
      ],
    },
    {
      title: 'Label coverage',
      description: 'Share of the logged predictions that have a label.',
      unit: 'percentunit',
      queries: [{ expr: byVersion('label_coverage'), legend: version }],
    },
    {
      title: 'Age of the live error',
      description: 'It keeps growing if the monitoring DAG or the labels have stopped.',
      unit: 's',
      queries: [{ expr: byVersion('live_error_age_seconds'), legend: version }],
    },
    {
      title: 'Prediction log',
      description:
        'Answered rows per second, by whether they were logged. No label can match a row without a key.',
      unit: 'ops',
      queries: [
        {
          expr: rate('prediction_log_rows_total', 'model, outcome', chosen),
          legend: '{{model}} {{outcome}}',
        },
        {
          expr: rate('prediction_log_keyless_rows_total', 'model', chosen),
          legend: '{{model}} without a key',
        },
      ],
    },
    {
      title: 'Prediction log buffer',
      description: 'Logged rows that have not reached the artifact store yet.',
      unit: 'bytes',
      queries: [{ expr: `celeriac_prediction_log_buffered_bytes{${chosen}}`, legend: '{{instance}}' }],
    },
  ],
}
