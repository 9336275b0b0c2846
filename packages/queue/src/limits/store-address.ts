import { isRedisUrl, parseRedisUrl } from '@celeriac/broker'
import type { TaskLineStore } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { RedisLimitStore } from './redis-limit-store.ts'

/** A Redis or PostgreSQL server, as plain data that a thread can receive. The URL holds a password. */
export interface StoreAddress {
  readonly url: string
  readonly keyPrefix: string | undefined
}

/** Makes a store that is not started. Its driver is loaded on demand. */
export async function createLimitStore(
  { url, keyPrefix }: StoreAddress,
  logger?: Logger,
): Promise<TaskLineStore> {
  if (isRedisUrl(url)) {
    const { server, transport } = parseRedisUrl(url)
    return new RedisLimitStore(server, keyPrefix ?? transport.keyPrefix)
  }
  const { createPgTaskLimitStore } = await import('@celeriac/store/queue')
  return createPgTaskLimitStore({
    url: url.trim(),
    poolSize: 4,
    applicationName: 'celeriac-limits',
    statementTimeoutMs: 5_000,
    ...(logger !== undefined && { logger }),
  })
}
