/** Pauses that double from `firstMs` up to `longestMs`. */
export interface Backoff {
  readonly firstMs: number
  readonly longestMs: number
}

/** The length of the pause that follows `earlier` other pauses. */
export const backoffMs = ({ firstMs, longestMs }: Backoff, earlier: number): number =>
  Math.min(longestMs, firstMs * 2 ** earlier)
