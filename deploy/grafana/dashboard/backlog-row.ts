import type { Row } from './panels.ts'

const byQueue = (gauge: string): { expr: string; legend: string }[] => [
  { expr: `max by (queue) (celeriac_task_queue_${gauge})`, legend: '{{queue}}' },
]

export const backlogRow: Row = {
  title: 'Backlog of task queues',
  panels: [
    {
      title: 'Calls at the broker',
      description: 'Calls that no worker has received yet. A gap means that the broker could not be asked.',
      unit: 'short',
      queries: byQueue('messages'),
    },
    {
      title: 'Age of the oldest call',
      description: 'How long it has been due. RabbitMQ does not report this.',
      unit: 's',
      queries: byQueue('oldest_age_seconds'),
    },
    {
      title: 'Consumers of task queues',
      description: 'On Redis, Python workers are counted only if a scheduler runs.',
      unit: 'short',
      queries: byQueue('consumers'),
    },
    {
      title: 'Calls waiting for a limit',
      description: 'They are in the limit store. More workers do not raise a limit.',
      unit: 'short',
      queries: byQueue('limited'),
    },
  ],
}
