import type { Row } from './panels.ts'
import { quantile, rate } from './queries.ts'

const outcomes = 'plain_task_outcomes_total'

export const plainTasksRow: Row = {
  title: 'Plain tasks by name',
  panels: [
    {
      title: 'Throughput by task',
      description:
        'Attempts that ended per second, for the ten busiest tasks. Sampling does not affect this.',
      unit: 'ops',
      queries: [{ expr: `topk(10, ${rate(outcomes, 'task')})`, legend: '{{task}}' }],
    },
    {
      title: 'Failures and retries by task',
      description: 'Per second. (unknown) stands for every name that the workers do not declare.',
      unit: 'ops',
      queries: [
        {
          expr: `topk(10, ${rate(outcomes, 'task, outcome', 'outcome=~"failed|retried|rejected"')})`,
          legend: '{{task}} {{outcome}}',
        },
      ],
    },
    {
      title: 'Run time by task, p95',
      description: 'Run time of the handler, for the ten slowest tasks.',
      unit: 's',
      queries: [
        {
          expr: `topk(10, ${quantile(0.95, 'plain_task_handler_duration_seconds', 'task')})`,
          legend: '{{task}}',
        },
      ],
    },
    {
      title: 'Busy slots by task',
      description: 'Seconds of run time per second: the tasks that use up the capacity of the workers.',
      unit: 'short',
      shape: 'stacked',
      queries: [
        { expr: `topk(10, ${rate('plain_task_handler_duration_seconds_sum', 'task')})`, legend: '{{task}}' },
      ],
    },
    {
      title: 'Lateness of delayed tasks, p95',
      description: 'Time from the ETA of a delayed or retried task to its start. It grows with the backlog.',
      unit: 's',
      queries: [
        {
          expr: `topk(10, ${quantile(0.95, 'plain_task_eta_lateness_seconds', 'task')})`,
          legend: '{{task}}',
        },
      ],
    },
    {
      title: 'Waits for task limits',
      description: 'Tasks per second that began to wait for unique, debounce, concurrency or rate.',
      unit: 'ops',
      queries: [
        {
          expr: `topk(10, ${rate('task_limit_waits_total', 'task, reason')})`,
          legend: '{{task}} {{reason}}',
        },
      ],
    },
  ],
}
