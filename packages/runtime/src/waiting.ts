import { backoffMs, type Backoff, type Clock } from '@celeriac/core'

export { backoffMs, type Backoff }

/** A random pause between half of `backoffMs` and all of it, so that processes do not retry in step. */
export const jitteredBackoffMs = (backoff: Backoff, earlier: number): number =>
  backoffMs(backoff, earlier) * (0.5 + Math.random() / 2)

export const sleep = (delayMs: number, clock: Clock): Promise<void> =>
  new Promise((resolve) => void clock.after(delayMs, resolve))

/** Calls `action` after each interval, until the returned function is called. */
export function every(intervalMs: number, clock: Clock, action: () => void): () => void {
  const tick = (): void => {
    cancel = clock.after(intervalMs, tick)
    action()
  }
  let cancel = clock.after(intervalMs, tick)
  return () => cancel()
}
