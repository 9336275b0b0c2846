import type { Row } from './panels.ts'
import { rate } from './queries.ts'

export const waitsRow: Row = {
  title: 'Waits, items and child runs',
  panels: [
    {
      title: 'Operators in a wait',
      description: 'Operators by what they wait for. They hold no slot and add no demand for workers.',
      unit: 'short',
      shape: 'stacked',
      queries: [{ expr: 'max by (kind) (celeriac_operator_waits)', legend: '{{kind}}' }],
    },
    {
      title: 'Polls',
      description: 'Attempts per second that answered "not yet". Each takes a slot for a moment.',
      unit: 'ops',
      queries: [{ expr: 'sum(rate(celeriac_task_polls_total[$__rate_interval]))', legend: 'not yet' }],
    },
    {
      title: 'Approvals',
      description: 'Approvals that were decided or timed out in the last hour.',
      unit: 'short',
      queries: [
        { expr: 'sum by (decision) (increase(celeriac_approvals_total[1h]))', legend: '{{decision}}' },
      ],
    },
    {
      title: 'Items finished',
      description: 'Items of a for_each per second that reached a final state.',
      unit: 'ops',
      queries: [{ expr: rate('items_finished_total', 'outcome'), legend: '{{outcome}}' }],
    },
    {
      title: 'Child runs finished',
      description: 'Finished runs per second that another run had started.',
      unit: 'ops',
      queries: [{ expr: rate('dag_child_runs_finished_total', 'outcome'), legend: '{{outcome}}' }],
    },
    {
      title: 'Failed runs by team',
      description: 'Runs that failed in the last hour, by the team that owns their DAG.',
      unit: 'short',
      queries: [
        {
          expr: 'sum by (team) (increase(celeriac_team_runs_finished_total{outcome="failed"}[1h]))',
          legend: '{{team}}',
        },
      ],
    },
    {
      title: 'Run timeouts',
      description: 'Runs that failed in the last hour because they exceeded their timeout.',
      unit: 'short',
      queries: [{ expr: 'sum(increase(celeriac_dag_run_timeouts_total[1h]))', legend: 'timed out' }],
    },
  ],
}
