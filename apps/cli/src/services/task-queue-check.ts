import { AppError } from '@celeriac/core'
import type { StandaloneConfig } from './standalone-config.ts'

/**
 * No other process can join the in-memory broker, so a call there needs the worker of this process. Without one it would
 * wait until the next stop, and then be lost. Returns nothing if plain tasks use RabbitMQ or Redis.
 */
export function createTaskQueueCheck({
  amqpUrl,
  brokerUrl,
  taskQueues = [],
}: Pick<StandaloneConfig, 'amqpUrl' | 'brokerUrl' | 'taskQueues'>): ((queue: string) => void) | undefined {
  if (amqpUrl !== null || brokerUrl !== null) return undefined
  const alternative =
    taskQueues.length > 0
      ? `, or use a queue of the imported tasks: ${taskQueues.join(', ')}`
      : ', or with --import MODULE'
  return (queue) => {
    if (taskQueues.includes(queue)) return
    throw new AppError(
      'CONFLICT_NO_TASK_WORKER',
      `no worker can get calls of the queue ${queue}, because the broker is in memory; start celeriac standalone with your workers' broker in CELERIAC_TASK_BROKER_URL${alternative}`,
      { details: { queue } },
    )
  }
}
