import { AppError, type Declaration } from '@celeriac/core'

/** A Redis list has no settings, and Python's clients push to it directly. Only its consumer can apply an option. */
const supported: ReadonlySet<string> = new Set(['name', 'type', 'deliveryLimit'])

const remedies: Readonly<Record<string, string>> = {
  maxPriority: 'every queue has priorities, 0 first; set priority_steps in the broker URL',
  messageTtlMs: 'set expires on the tasks',
  deadLetter: 'tasks past their deliveryLimit are parked',
}

/**
 * Checks an application's queues for a Redis broker.
 * @throws AppError CONFIG_INVALID; its details list every option that would have no effect
 */
export function checkRedisQueues(declarations: Iterable<Declaration>): void {
  const problems: { path: string; message: string }[] = []
  for (const { queues = [], exchanges = [] } of declarations)
    for (const queue of queues) {
      const refuse = (option: string, remedy = 'remove it, or use RabbitMQ'): void =>
        void problems.push({
          path: `queues.${queue.name}.${option}`,
          message: `is not supported on Redis: ${remedy}`,
        })
      for (const [option, value] of Object.entries(queue))
        if (!supported.has(option) && value !== undefined && value !== false) refuse(option, remedies[option])
      if (queue.type === 'quorum') refuse('type', 'remove it; Redis replicates all queues or none')
      if (exchanges.some(({ type }) => type === 'fanout'))
        refuse('exchange', 'a fanout exchange loses calls while no worker listens; use a topic exchange')
    }
  if (problems.length > 0)
    throw new AppError('CONFIG_INVALID', 'the queue options do not fit a Redis broker', {
      details: { problems },
    })
}
