const retentionPolicy = {
  runs_s: 7_776_000,
  logs_s: 2_592_000,
  artifacts_s: 7_776_000,
  audit_s: 34_560_000,
  model_versions_s: null,
}

export const retentionExamples: Readonly<Record<string, unknown>> = {
  Retention: {
    policy: retentionPolicy,
    is_running: false,
    started_at: '2026-11-21T02:50:00.040Z',
    succeeded_at: '2026-11-21T02:50:01.210Z',
    removed: {
      runs: 212,
      operator_tasks: 1_908,
      logs: 40,
      artifacts: 0,
      task_results: 5_120,
      audit_entries: 1_040,
      model_versions: 3,
      files: 252,
      files_failed: 0,
    },
  },
  RetentionPreview: {
    policy: retentionPolicy,
    runs: 212,
    operator_tasks: 1_908,
    runs_kept_for_models: 7,
    logs: 40,
    artifacts: 0,
    task_results: 5_120,
    audit_entries: 1_040,
    model_versions: 3,
    files_waiting: 0,
    bytes: 73_400_320,
    measured_runs: 200,
  },
  RetentionStarted: { status: 'started' },
}
