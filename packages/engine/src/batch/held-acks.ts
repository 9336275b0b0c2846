import type { Clock, Delivery } from '@celeriac/core'

const holdMs = 50
/** Far below the prefetch count of a partition, so that held acks never stop its deliveries. */
const mostHeld = 32

/**
 * Collects the acks of small batches. A quorum queue writes each ack to its disk, which would compete with the step that
 * the batch has just dispatched. After a crash the events come again, as all unacked ones do.
 */
export class HeldAcks {
  readonly #clock: Clock
  readonly #held: Delivery[] = []
  #cancelTimer: (() => void) | null = null

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(delivery: Delivery): void {
    if (this.#held.push(delivery) >= mostHeld) this.flush()
    else this.#cancelTimer ??= this.#clock.after(holdMs, () => this.flush())
  }

  flush(): void {
    this.#cancelTimer?.()
    this.#cancelTimer = null
    for (const delivery of this.#held.splice(0)) delivery.ack()
  }
}
