import type { Clock, Instant } from '@celeriac/core'

/** Up to this many workers, looking at each of them is cheap enough to do every time. */
export const smallFleet = 100
const keptMsPerWorker = 0.1

/**
 * A pass over all workers. A larger fleet keeps the result longer, a second at 10,000 workers, so that the passes take the
 * same share of time at every size.
 */
export class FleetScan<Result> {
  readonly #clock: Clock
  readonly #workers: { readonly size: number }
  readonly #scan: () => Result
  #last: { readonly at: Instant; readonly size: number; readonly result: Result } | null = null

  constructor(clock: Clock, workers: { readonly size: number }, scan: () => Result) {
    this.#clock = clock
    this.#workers = workers
    this.#scan = scan
  }

  read(): Result {
    const at = this.#clock.now()
    const last = this.#last
    if (last !== null && last.size > smallFleet && Math.abs(at - last.at) < last.size * keptMsPerWorker)
      return last.result
    this.#last = { at, result: this.#scan(), size: this.#workers.size }
    return this.#last.result
  }
}
