import type { Clock } from '@celeriac/core'

/** Pauses that double from `firstMs` up to `longestMs`. */
export interface Backoff {
  readonly firstMs: number
  readonly longestMs: number
}

/** The length of the pause that follows `earlier` other pauses. */
export const backoffMs = ({ firstMs, longestMs }: Backoff, earlier: number): number =>
  Math.min(longestMs, firstMs * 2 ** earlier)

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
