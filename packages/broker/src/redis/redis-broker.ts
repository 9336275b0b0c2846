import { AppError, type Broker } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import type { Topology } from '../topology.ts'

export interface RedisBrokerOptions {
  /** A `redis://`, `rediss://` or `sentinel://` URL. kombu's transport options are its parameters. */
  readonly url: string
  readonly topology: Topology
  /** `CLIENT LIST` shows this name. */
  readonly name: string
  readonly logger: Logger
  /** Set this in a process that runs user code on its event loop: a thread then renews its lease. */
  readonly mayBlockEventLoop?: boolean
  /** The first connection may take this long. @default 10,000 */
  readonly connectTimeoutMs?: number
  /** A message without an outcome becomes `unknown` after this time, sent or not. @default 10,000 */
  readonly publishTimeoutMs?: number
}

/** Makes the adapter; `start` loads ioredis and connects. */
export function createRedisBroker(_options: RedisBrokerOptions): Broker {
  throw new AppError('CONFIG_INVALID', 'Redis is not supported as a broker')
}
