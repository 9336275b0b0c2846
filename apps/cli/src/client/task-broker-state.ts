import type { Client } from '@celeriac/client'
import { readinessSchema } from '@celeriac/contracts/http'

/**
 * Reads the state of the scheduler's task broker: `ok`, or what is wrong with it. Returns null if the scheduler has none
 * or does not say. The state only improves hints, so this never fails.
 */
export async function readTaskBrokerState({ server }: Pick<Client, 'server'>): Promise<string | null> {
  try {
    const response = await fetch(`${server.replace(/\/+$/, '')}/readyz`, {
      signal: AbortSignal.timeout(3_000),
    })
    return readinessSchema.parse(await response.json()).checks['task_broker'] ?? null
  } catch {
    return null
  }
}
