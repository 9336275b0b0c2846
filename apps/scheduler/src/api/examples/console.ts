/** Examples of the schemas that the console brought. */
export const consoleExamples: Readonly<Record<string, unknown>> = {
  CreateSessionBody: { username: 'ann', password: 'correct horse battery' },
  Session: { caller: null, is_registration_open: false, version: '0.1.0' },
  SessionLink: {
    link: 'eyJpZCI6IjAxYTI5ZjI0In0.rUNjbPDCEfiJTJOpPvoh',
    expires_at: '2026-11-21T03:00:00.000Z',
  },
  StartSsoBody: { loopback_port: 49_152 },
  SsoStart: {
    url: 'https://login.example.org/authorize?client_id=celeriac&response_type=code&state=Zk3vQ8.49152',
    flow: 'p7Yw0cN2sLx9.49152',
  },
  SsoResponse: { flow: 'p7Yw0cN2sLx9.49152', query: 'code=SplxlOBeZQ&state=Zk3vQ8.49152' },
  PreviewScheduleBody: { when: { cron: '0 2 * * *', timezone: 'Europe/Berlin' }, count: 2 },
  SchedulePreview: { due_at: ['2026-11-22T01:00:00.000Z', '2026-11-23T01:00:00.000Z'] },
  TableChart: {
    kind: 'histogram',
    x: 'age',
    y: null,
    points: [{ x: 20, x_end: 30, y: 96, rows: 96 }],
    total: 100,
    missing: 4,
    other: 0,
    is_sample: false,
    period: null,
  },
  TableExport: { file_name: 'customers.xlsx' },
  TableRows: {
    columns: ['age', 'city'],
    rows: [
      [24, 'Lyon'],
      [26, null],
    ],
    offset: 100,
    total: 30_000,
    next_offset: 102,
  },
  OperatorColumns: {
    operator_id: 'evaluate',
    inputs: [
      {
        port: 0,
        columns: [
          { name: 'age', type: 'integer', nulls: 1 },
          { name: 'predict_result', type: null, nulls: null },
        ],
        is_exact: false,
      },
    ],
    outputs: [],
  },
  DatasetPreview: {
    sampled_rows: 4,
    is_whole: true,
    columns: [
      {
        name: 'age',
        type: 'integer',
        nulls: 1,
        distinct: 2,
        top: [
          { value: '24', count: 2 },
          { value: '26', count: 1 },
        ],
        numbers: {
          min: 24,
          median: 24,
          mean: 24.666666666666668,
          max: 26,
          std: 0.9428090415820634,
          histogram: [],
        },
      },
    ],
    rows: [['24'], ['26']],
  },
}
