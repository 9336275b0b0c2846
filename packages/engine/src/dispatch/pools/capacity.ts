import type { SlotCounts } from '@celeriac/contracts'
import { plainTaskExecutor, poolDefaults, sumOf, type Pool } from '@celeriac/core'
import type { EngineDeps } from '../../engine-deps.ts'
import type { Offers } from '../placement/offers.ts'

/** The settings of the pools, and the workers' slots as of the last `refresh`. */
export class Capacity {
  readonly offers: Offers
  readonly #deps: EngineDeps
  #slots: Readonly<Record<string, SlotCounts>> = {}
  #queuesOfWorkers: readonly (readonly string[])[] = []

  constructor(deps: EngineDeps, offers: Offers) {
    this.#deps = deps
    this.offers = offers
  }

  get hasPools(): boolean {
    return (this.#deps.poolSources?.defined().size ?? 0) > 0
  }

  refresh(): void {
    this.#slots = this.#deps.poolSources?.slots() ?? {}
    this.#queuesOfWorkers = this.#deps.workers?.live().map(({ queues }) => queues) ?? []
  }

  readonly poolOf = (name: string): Pool => this.#deps.poolSources?.defined().get(name) ?? poolDefaults(name)

  /** Only the limits of their pools hold plain tasks back. */
  readonly slotsOf = (executor: string): number =>
    executor === plainTaskExecutor
      ? sumOf([...(this.#deps.poolSources?.defined().values() ?? [])], ({ maxRunning }) => maxRunning ?? 0)
      : (this.#slots[executor]?.busy ?? 0) + (this.#slots[executor]?.free ?? 0)

  /** Stock Celery workers report no queues and take nothing in advance, so all of them count as one. */
  workersOf(executor: string): number {
    if (!this.#deps.topology.executors.includes(executor)) return 0
    const queue = this.#deps.topology.executorQueue(executor)
    const { length } = this.#queuesOfWorkers.filter((queues) => queues.includes(queue))
    return length + Number(this.#queuesOfWorkers.some((queues) => queues.length === 0))
  }
}
