import type { Clock } from '@celeriac/core'

export interface StartLimit {
  readonly clock: Clock
  readonly limitMs: number
  /** Tells how long the process has waited for a processor so far. */
  readonly waitedMs: () => number
  readonly onExtended?: (byMs: number) => void
  readonly onExceeded: () => void
}

/**
 * Limits the start of a process without counting the time in which it waits for a processor. Workers that start together
 * on a small machine are slow but healthy, whereas a process that hangs or spins uses its time up. Returns the cancellation.
 */
export function limitStart({ clock, limitMs, waitedMs, onExtended, onExceeded }: StartLimit): () => void {
  let grantedMs = 0
  const judge = (): void => {
    const owedMs = waitedMs() - grantedMs
    if (!(owedMs > 0)) return onExceeded()
    grantedMs += owedMs
    onExtended?.(owedMs)
    cancel = clock.after(owedMs, judge)
  }
  let cancel = clock.after(limitMs, judge)
  return () => cancel()
}
