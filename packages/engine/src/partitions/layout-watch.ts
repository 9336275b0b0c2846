import { messageOf, servedPartitions } from '@celeriac/core'
import { Loop } from '@celeriac/runtime'
import type { EngineState } from '../engine-state.ts'

type LayoutDeps = Pick<
  EngineState,
  'store' | 'broker' | 'topology' | 'clock' | 'logger' | 'ownership' | 'database'
>

const lookMs = 2_000

/**
 * Follows the number of partitions in the database. Nothing depends on when a scheduler learns of a change: until one
 * has, the runs of the new partitions stay `queued`.
 */
export class LayoutWatch {
  readonly #deps: LayoutDeps
  readonly #looks = new Loop()

  constructor(deps: LayoutDeps) {
    this.#deps = deps
  }

  start(): void {
    const { clock, logger } = this.#deps
    this.#looks.start(clock, 0, async () => {
      await this.#look().catch((error: unknown) => {
        if (!this.#looks.signal.aborted)
          logger.warn({ err: messageOf(error) }, 'number of partitions not followed')
      })
      return lookMs
    })
  }

  /** A look in progress is not awaited, because a declaration waits for as long as the broker is away. */
  stop(): void {
    void this.#looks.stop()
  }

  async #look(): Promise<void> {
    const { store, broker, topology, logger, ownership, database } = this.#deps
    if (database.isAway || broker.state !== 'open') return
    const layout = await database.whileThere(() => store.readPartitionLayout())
    const known = ownership.layout
    if (layout.count === known.count && layout.counts.every((count) => known.counts.includes(count))) return
    for (const partition of servedPartitions(layout).slice(ownership.served.length))
      await broker.declare(topology.partitionDeclaration(partition))
    ownership.follow(layout)
    logger.info(
      { partitions: layout.count, served: ownership.served.length },
      'number of partitions followed',
    )
  }
}
