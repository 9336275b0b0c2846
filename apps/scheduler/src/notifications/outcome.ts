import type { NotificationOutcome } from '@celeriac/core'
import { backoffMs } from '@celeriac/runtime'

/** Why an attempt did not deliver. Viewers and logs see `error`, so it holds neither an address nor a server's text. */
export interface Refusal {
  readonly error: string
  /** Another attempt would not help. */
  readonly isFinal?: boolean
  /** The receiver has asked for a pause of this length. */
  readonly retryAfterMs?: number
}

const backoff = { firstMs: 5_000, longestMs: 3_600_000 }
/** These take three days, which outlasts a weekend. */
export const mostAttempts = 82

/** Decides what follows attempt number `attempts`. `chance`, from 0 to 1, spreads the retries after an outage. */
export function outcomeOf(refusal: Refusal | null, attempts: number, chance: number): NotificationOutcome {
  if (refusal === null) return { state: 'delivered' }
  const { error, isFinal = false, retryAfterMs = 0 } = refusal
  if (isFinal || attempts >= mostAttempts) return { state: 'failed', error }
  const pauseMs = Math.max(backoffMs(backoff, attempts - 1), Math.min(retryAfterMs, backoff.longestMs))
  return { state: 'pending', error, retryInMs: Math.round(pauseMs * (1 + chance / 10)) }
}
