import { AppError, type Declaration } from '@celeriac/core'

/**
 * Checks an application's queues for a Redis broker.
 * @throws AppError CONFIG_INVALID; its details list every option that would have no effect, or another one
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
      if (queue.type === 'quorum') refuse('type', 'remove it; Redis replicates all queues or none')
      if (queue.maxPriority !== undefined)
        refuse('maxPriority', 'every queue has priorities, 0 first; set priority_steps in the broker URL')
      if (queue.isSingleActiveConsumer === true) refuse('isSingleActiveConsumer')
      for (const name of Object.keys(queue.arguments ?? {}))
        if (name !== 'x-max-length-bytes') refuse(`arguments.${name}`)
      if (exchanges.some(({ type }) => type === 'fanout'))
        refuse(
          'exchange',
          'a fanout exchange would run each call in every connected worker; use a topic exchange',
        )
    }
  if (problems.length > 0)
    throw new AppError('CONFIG_INVALID', 'the queue options do not fit a Redis broker', {
      details: { problems },
    })
}
