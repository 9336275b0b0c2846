import { connectRedis, createRedisClient, isRedisUrl, parseRedisUrl } from '@celeriac/broker'
import { AppError } from '@celeriac/core'
import type { StoreAddress } from '../limits/store-address.ts'

/**
 * Refuses a Redis that deletes keys when it is full. `subject` names what would be lost, such as `schedules`. This reads
 * `INFO`, because hosted servers often forbid `CONFIG`. A server that forbids both is taken on trust.
 * @throws AppError CONFIG_INVALID, STORE_UNAVAILABLE
 */
export async function refuseEviction(address: StoreAddress | null, subject: string): Promise<void> {
  if (address === null || !isRedisUrl(address.url)) return
  const client = await createRedisClient(parseRedisUrl(address.url).server, { name: 'celeriac-limits' })
  try {
    await connectRedis(client)
    const info = await client.info('memory').catch(() => '')
    const policy = /^maxmemory_policy:(\S+)/m.exec(info)?.[1] ?? 'noeviction'
    if (policy === 'noeviction') return
    throw new AppError(
      'CONFIG_INVALID',
      `the limit store could lose ${subject}, because its Redis has maxmemory-policy ${policy}; set that to noeviction, or point limitStore at another server`,
    )
  } finally {
    client.disconnect()
  }
}
