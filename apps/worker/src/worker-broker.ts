import { buildTopology, checkRedisQueues, isRedisUrl } from '@celeriac/broker'
import type { Logger } from '@celeriac/runtime'
import { loadTaskApp } from '@celeriac/tasks'
import type { WorkerConfig } from './config.ts'
import { configFault } from './config-fault.ts'
import { ownExecutorsOf } from './worker-executors.ts'
import { queuesToServe } from './worker-queues.ts'

export type ConfigWithOptionalBroker = Omit<WorkerConfig, 'amqpUrl' | 'brokerUrl'> & {
  readonly amqpUrl: string | null
  readonly brokerUrl?: string | null
}

export interface WorkerBroker {
  readonly url: string
  readonly queuePrefix: string
}

/**
 * Chooses the one broker of a worker. Operators use `amqpUrl`. Plain tasks use `brokerUrl`, then the application's broker
 * if that is Redis, then `amqpUrl`, then the application's RabbitMQ. The application's prefix comes with its broker.
 * @throws AppError CONFIG_INVALID if there is no broker, or if the queues need two
 */
export async function chooseBroker(config: ConfigWithOptionalBroker, logger: Logger): Promise<WorkerBroker> {
  const { amqpUrl, brokerUrl = null, queuePrefix } = config
  const serve = (prefix: string) =>
    queuesToServe(config, buildTopology({ prefix, executors: ownExecutorsOf(config) }))
  if (amqpUrl !== null && serve(queuePrefix).plain.length === 0) return { url: amqpUrl, queuePrefix }

  const app = config.import.length === 0 ? null : await loadTaskApp(config.import)
  const own = app?.broker
  const ownRedis = own !== undefined && isRedisUrl(own.url) ? own.url : null
  const url = brokerUrl ?? ownRedis ?? amqpUrl ?? own?.url
  if (url === undefined)
    throw configFault([
      {
        setting: 'amqpUrl',
        source: 'CELERIAC_AMQP_URL',
        message: 'is required, because the application names no broker URL',
      },
    ])
  const chosen = { url, queuePrefix: url === amqpUrl ? queuePrefix : queuePrefix || (own?.prefix ?? '') }
  const { executors } = serve(chosen.queuePrefix)
  if (executors.length > 0 && (isRedisUrl(url) || (amqpUrl !== null && url !== amqpUrl)))
    throw configFault([
      {
        setting: 'queues',
        source: 'CELERIAC_QUEUES',
        message: `${isRedisUrl(url) ? 'Redis' : 'the task broker'} carries only plain tasks, so serve ${executors.join(', ')} with a separate worker on the RabbitMQ of CELERIAC_AMQP_URL`,
      },
    ])
  if (isRedisUrl(url)) checkRedisQueues(app?.queueDeclarations?.values() ?? [])
  if (brokerUrl === null && ownRedis !== null && amqpUrl !== null)
    logger.info(
      "the application's Redis broker takes precedence over CELERIAC_AMQP_URL; --amqp-url overrides it",
    )
  return chosen
}

/** Tells whether the imported tasks use another broker than the engine. */
export async function usesTaskBroker({
  import: modules,
  amqpUrl,
  brokerUrl = null,
}: Pick<ConfigWithOptionalBroker, 'import' | 'amqpUrl' | 'brokerUrl'>): Promise<boolean> {
  if (modules.length === 0) return false
  if (brokerUrl !== null) return brokerUrl !== amqpUrl
  return isRedisUrl((await loadTaskApp(modules)).broker?.url ?? '')
}
