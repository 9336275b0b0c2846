import { connectRedis, createRedisClient, isRedisUrl, parseRedisUrl } from '@celeriac/broker'
import { AppError } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import type { StoreAddress } from '../limits/store-address.ts'

/**
 * Refuses a Redis that may delete any key when it is full. The `volatile-` policies spare schedules and journals, which
 * have no time to live there. `subject` names what would be lost. This reads `INFO`, because hosted servers often forbid `CONFIG`.
 * @throws AppError CONFIG_INVALID, STORE_UNAVAILABLE
 */
export async function refuseEviction(
  address: StoreAddress | null,
  subject: string,
  logger?: Logger,
): Promise<void> {
  if (address === null || !isRedisUrl(address.url)) return
  const client = await createRedisClient(parseRedisUrl(address.url).server, { name: 'celeriac-limits' })
  try {
    await connectRedis(client)
    const info = await client.info('memory').catch(() => '')
    const policy = /^maxmemory_policy:(\S+)/m.exec(info)?.[1]
    if (policy === undefined)
      logger?.warn(
        `the limit store does not report its maxmemory-policy; check that it is noeviction or volatile-lru, or it can lose ${subject}`,
      )
    if (policy === undefined || policy === 'noeviction' || policy.startsWith('volatile')) return
    throw new AppError(
      'CONFIG_INVALID',
      `the limit store could lose ${subject}, because its Redis has maxmemory-policy ${policy}; set that to noeviction or volatile-lru, or point limitStore at another server`,
    )
  } finally {
    client.disconnect()
  }
}
