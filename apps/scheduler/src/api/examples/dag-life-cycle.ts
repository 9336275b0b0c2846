const file = 'dags/sales.yaml'
const origin = { kind: 'file', file, commit: '9f86d081' }
const source = 'name: sales\ndag:\n  operator_details:\n    pause: { wait: 1s }\n'
const replaced = { version: 1, author: 'sales-editor', origin }

export const lifeCycleExamples: Readonly<Record<string, unknown>> = {
  DagOrigin: origin,
  ApplyBody: { project: 'analytics', documents: [{ file, source }], dry_run: true },
  ApplyResult: {
    valid: true,
    applied: false,
    dags: [{ name: 'sales', file, document: 0, change: 'changed', version: 2, replaced, schedule: null }],
    problems: [],
  },
  RenameDagBody: { name: 'revenue' },
  ArchiveDagBody: { force: false },
  ChangedDag: {
    id: '0b9f6c1e-5a3d-4f7b-9c2e-8d1a4b6e7f30',
    name: 'revenue',
    version: 2,
    former_names: ['sales'],
    schedules: [],
    notes: [`change the name in ${file} too`],
  },
}
