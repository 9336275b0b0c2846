import type { Clock } from '@celeriac/core'
import { every } from '@celeriac/runtime'

/** What the autoscaler looks at, and turns. */
export interface ScaledWorker {
  readonly slots: { readonly concurrency: number; readonly active: number }
  /** The running tasks that count against the concurrency. @default all */
  readonly busy?: number
  readonly held: { readonly reserved: number }
  /** Limited calls that wait in their store only for a slot. */
  readonly startable?: number
  resize(concurrency: number): Promise<void>
}

export interface ScaleRange {
  readonly min: number
  readonly max: number
}

const checkMs = 1_000
/** Idle slots are kept this long: work that comes in bursts must not start processes anew each time. */
const keepAliveMs = 30_000

/** Grows the pool at once when tasks wait for a slot, shrinks it when slots have been idle for a while. */
export class Autoscaler {
  readonly #worker: ScaledWorker
  readonly #clock: Clock
  #range: ScaleRange
  #idleSince: number | null = null
  #cancel: () => void = () => {}

  constructor(worker: ScaledWorker, clock: Clock, range: ScaleRange) {
    this.#worker = worker
    this.#clock = clock
    this.#range = range
  }

  update(range: Partial<ScaleRange>): ScaleRange {
    const { min, max } = { ...this.#range, ...range }
    this.#range = { min: Math.max(1, Math.min(min, max)), max: Math.max(1, max) }
    this.#scale()
    return this.#range
  }

  start(): void {
    this.#cancel = every(checkMs, this.#clock, () => this.#scale())
  }

  stop(): void {
    this.#cancel()
  }

  #scale(): void {
    const { concurrency, active } = this.#worker.slots
    const { min, max } = this.#range
    const wanted = Math.min(
      max,
      Math.max(
        min,
        (this.#worker.busy ?? active) + this.#worker.held.reserved + (this.#worker.startable ?? 0),
      ),
    )
    const now = this.#clock.now()
    this.#idleSince = wanted >= concurrency || concurrency > max ? null : (this.#idleSince ?? now)
    const isDue = this.#idleSince === null || now - this.#idleSince >= keepAliveMs
    // The pool logs what its children fail at, and the next check tries again.
    if (isDue && wanted !== concurrency) this.#worker.resize(wanted).catch(() => undefined)
  }
}
