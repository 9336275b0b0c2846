import type { Clock, ModelRegistry, ModelRoute, ModelVersionRecord } from '@celeriac/core'
import { Loop, type Logger } from '@celeriac/runtime'

const compareEveryMs = 2_000

interface ReadAheadDeps {
  readonly registry: Pick<
    ModelRegistry,
    'listModelRevisions' | 'findModel' | 'findModelRoute' | 'findModelVersion'
  >
  readonly clock: Clock
  readonly logger: Pick<Logger, 'debug'>
}

export type ReadAheadRegistry = ReadAheadDeps['registry']

export interface SpareRoute {
  readonly revision: number
  readonly route: ModelRoute | null
  /** The versions that have an alias. */
  readonly aliased: readonly ModelVersionRecord[]
}

/** Keeps the route of every model, because a scheduler's first request for one may come while the database is down. */
export class ReadAhead {
  readonly #deps: ReadAheadDeps
  readonly #loop = new Loop()
  readonly spares = new Map<string, SpareRoute>()

  constructor(deps: ReadAheadDeps) {
    this.#deps = deps
  }

  start(): void {
    const { clock, logger } = this.#deps
    this.#loop.start(clock, 0, async () => {
      await this.#compare().catch((err: unknown) => logger.debug({ err }, 'routes not read ahead'))
      return compareEveryMs
    })
  }

  /** Does not wait for a reading that hangs. */
  stop(): void {
    void this.#loop.stop()
  }

  async #compare(): Promise<void> {
    const { registry } = this.#deps
    const revisions = await registry.listModelRevisions(null)
    for (const [name, { revision }] of this.spares)
      if (revisions.get(name) !== revision) this.spares.delete(name)
    for (const [name, revision] of revisions) {
      if (this.spares.has(name) || this.#loop.signal.aborted) continue
      const versions = new Set(Object.values((await registry.findModel(name))?.aliases ?? {}))
      const aliased = await Promise.all(
        [...versions].map((version) => registry.findModelVersion({ name, version })),
      )
      const route = await registry.findModelRoute(name)
      this.spares.set(name, { revision, route, aliased: aliased.filter((each) => each !== null) })
    }
  }
}
