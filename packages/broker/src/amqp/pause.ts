import { setTimeout } from 'node:timers/promises'

/** Waits for the delay or until the signal aborts, and never rejects. */
export const pause = (delayMs: number, signal: AbortSignal): Promise<void> =>
  setTimeout(delayMs, undefined, { signal }).catch(() => {})
