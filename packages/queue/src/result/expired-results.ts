import type { Clock } from '@celeriac/core'
import { Loop, type Logger } from '@celeriac/runtime'
import type { ResultBackend } from './result-backend.ts'

const everyMs = 3_600_000

/**
 * Deletes expired results now and every hour, until the loop is stopped. Any number of workers may do that at once. Redis
 * expires its keys by itself, and Django's tables belong to their project.
 */
export function deleteExpiredResults(backend: ResultBackend, clock: Clock, logger: Logger): Loop {
  const loop = new Loop()
  if (backend.name !== 'postgres') return loop
  loop.start(clock, 0, async () => {
    await backend.removeExpired().catch((err: unknown) => {
      if (!loop.signal.aborted)
        logger.warn({ err }, 'expired results were not deleted; it is tried again in an hour')
    })
    return everyMs
  })
  return loop
}
