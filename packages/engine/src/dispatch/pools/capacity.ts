import type { SlotCounts } from '@celeriac/contracts'
import { plainTaskExecutor, poolDefaults, sumOf, type Pool } from '@celeriac/core'
import type { EngineDeps } from '../../engine-deps.ts'
import type { Offers } from '../placement/offers.ts'

/** The settings of the pools, and the workers' slots as of the last `refresh`. */
export class Capacity {
  readonly offers: Offers
  readonly #deps: EngineDeps
  #slots: Readonly<Record<string, SlotCounts>> = {}
  readonly #workersByQueue = new Map<string, number>()
  #hasStockWorkers = false

  constructor(deps: EngineDeps, offers: Offers) {
    this.#deps = deps
    this.offers = offers
  }

  /** Whether pools or teams compete for the slots. A backlog must be held before a rival arrives, or it cannot be overtaken. */
  get isShared(): boolean {
    const { poolSources } = this.#deps
    return (poolSources?.defined().size ?? 0) > 0 || poolSources?.hasTeams?.() === true
  }

  refresh(): void {
    this.#slots = this.#deps.poolSources?.slots() ?? {}
    const workers = this.#deps.workers?.live() ?? []
    this.#hasStockWorkers = workers.some(({ queues }) => queues.length === 0)
    this.#workersByQueue.clear()
    for (const { queues } of workers)
      for (const queue of queues) this.#workersByQueue.set(queue, (this.#workersByQueue.get(queue) ?? 0) + 1)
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
    return (this.#workersByQueue.get(queue) ?? 0) + Number(this.#hasStockWorkers)
  }
}
