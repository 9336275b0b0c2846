import { isRedisUrl } from '@celeriac/broker'
import { AppError } from '@celeriac/core'
import type { CeleriacOptions } from './app-options.ts'

/** Celery's Redis transport would take any higher one for 9, the last, although it looks like the most urgent. */
const lastOnRedis = 9

/** @throws AppError CONFIG_INVALID */
export function checkPriority(priority: unknown, { broker }: CeleriacOptions): void {
  if (
    typeof priority === 'number' &&
    priority > lastOnRedis &&
    typeof broker === 'string' &&
    isRedisUrl(broker)
  )
    throw new AppError(
      'CONFIG_INVALID',
      `on Redis, a priority is 0 (first) to ${lastOnRedis} (last), not ${priority}`,
    )
}

/** Checks the priorities that the options of an application hold as plain values. @throws AppError CONFIG_INVALID */
export function checkDefaultPriorities(options: CeleriacOptions): void {
  const routes: readonly unknown[] = Object.values(options.routes ?? {}).flat()
  for (const each of [options.taskDefaults, ...routes]) {
    const { priority, to } = Object(each) as { priority?: unknown; to?: { priority?: unknown } }
    checkPriority(priority ?? to?.priority, options)
  }
}
