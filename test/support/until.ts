import { setTimeout as delay } from 'node:timers/promises'

/**
 * Asks until the answer does not throw, and gives it; after `timeoutMs` it throws the last error. As vitest's waitFor, but
 * programs may use it too. Without `intervalMs` it asks less and less often: ten requests a second would take a fifth of a
 * core from the work that it waits for.
 */
export async function until<T>(
  ask: () => T | Promise<T>,
  {
    timeoutMs = 180_000,
    intervalMs,
    isOver,
  }: {
    readonly timeoutMs?: number
    readonly intervalMs?: number | undefined
    /** Ends the wait early, because its timer would keep the process alive. */
    readonly isOver?: () => boolean
  } = {},
): Promise<T> {
  const startedAt = performance.now()
  for (;;) {
    try {
      return await ask()
    } catch (error) {
      const waitedMs = performance.now() - startedAt
      if (waitedMs >= timeoutMs || isOver?.() === true) throw error
      await delay(intervalMs ?? Math.min(100 + waitedMs / 4, 1_000))
    }
  }
}
