const [id, at] = ['01a1fc1c-c625-74b9-83de-9685714d747d', '2026-11-21T02:00:00.000Z']
const times = { at, created_at: at, duration_ms: 1_170 }
const run = { id, state: 'failed', version: 3, dag_version: 1, ...times, trigger: 'schedule' }
const dag = { id: '6fed062e-8d2d-47f4-85fd-012311453373', name: 'first', version: 1 }
const versions = [{ version: 1, operators: ['read', 'select'] }]
const items = [{ ...run, cells: { states: 'sf', durations_ms: [840, 310], details: [] } }]
const change = { run_id: id, dag_name: 'first', at, is_outdated: false, outcome: 'rerun' }

export const gridExamples: Readonly<Record<string, unknown>> = {
  GridRun: run,
  DagGrid: { dag, read_at: at, schedules: [], backfill: null, versions, items, next_cursor: null },
  ChangeRunsBody: { action: 'rerun', runs: [id] },
  ChangedRuns: { action: 'rerun', dry_run: false, items: [change] },
}
