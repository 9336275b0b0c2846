import { messageOf, type Clock, type Pool, type PoolStore } from '@celeriac/core'
import { Loop, type Logger, type Service } from '@celeriac/runtime'

const refreshMs = 1_000

export interface PoolCatalogDeps {
  readonly store: Pick<PoolStore, 'listPools'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Keeps the definitions of the pools in memory, so that the engine never waits for them. */
export class PoolCatalog implements Service {
  readonly name = 'pools'
  readonly #deps: PoolCatalogDeps
  readonly #refreshes = new Loop()
  #defined: ReadonlyMap<string, Pool> = new Map()
  #lastBegun = 0
  #lastTaken = 0

  constructor(deps: PoolCatalogDeps) {
    this.#deps = deps
  }

  readonly defined = (): ReadonlyMap<string, Pool> => this.#defined

  /** The first reading must succeed, because an engine that knew no limits would send all that they hold back. */
  async start(): Promise<void> {
    await this.#read()
    this.#refreshes.start(this.#deps.clock, refreshMs, () => this.refresh().then(() => refreshMs))
  }

  /** A reading that hangs is not waited for, since nothing depends on its end. */
  async stop(): Promise<void> {
    void this.#refreshes.stop()
  }

  /** Never rejects: the last definitions stay in force while the database is away. */
  readonly refresh = (): Promise<void> =>
    this.#read().catch((error: unknown) =>
      this.#deps.logger.debug({ err: messageOf(error) }, 'pools not read'),
    )

  async #read(): Promise<void> {
    const reading = ++this.#lastBegun
    const pools = await this.#deps.store.listPools()
    if (reading < this.#lastTaken) return
    this.#lastTaken = reading
    this.#defined = new Map(pools.map((pool) => [pool.name, pool]))
  }
}
