import type { Broker } from '@celeriac/core'
import { createAmqpBroker, type AmqpBrokerOptions } from './amqp/amqp-broker.ts'
import { createRedisBroker, type RedisBrokerOptions } from './redis/redis-broker.ts'
import { isRedisUrl } from './redis/redis-url.ts'

/** `url` may name RabbitMQ or Redis. `heartbeatS` applies to RabbitMQ only, and `writesWhenFull` to Redis only. */
export type BrokerOptions = AmqpBrokerOptions & Pick<RedisBrokerOptions, 'writesWhenFull'>

/**
 * Makes the adapter for the URL's scheme; `start` connects. Redis carries plain tasks, control and events only.
 * @throws AppError CONFIG_INVALID
 */
export const createBroker = (options: BrokerOptions): Broker =>
  isRedisUrl(options.url) ? createRedisBroker(options) : createAmqpBroker(options)
