import { messageOf, type Clock, type PlacementStore, type ResourceDeclaration } from '@celeriac/core'
import { Loop, type Logger, type Service } from '@celeriac/runtime'
import type { Offers } from './offers.ts'

const checkMs = 250
/** A declaration that is only repeated is stored this often. */
const refreshMs = 60_000

export interface DeclarationRecorderDeps {
  readonly store: PlacementStore
  readonly offers: Pick<Offers, 'declarations' | 'remember'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Carries the knowledge that an executor has workers with resources across restarts, while those workers are down. */
export class DeclarationRecorder implements Service {
  readonly name = 'resource-declarations'
  readonly #deps: DeclarationRecorderDeps
  readonly #loop = new Loop()
  readonly #stored = new Map<string, ResourceDeclaration>()

  constructor(deps: DeclarationRecorderDeps) {
    this.#deps = deps
  }

  /** Start it before the engine. The read must succeed, or GPU operators might be sent to workers without a GPU. */
  async start(): Promise<void> {
    const { store, offers, clock, logger } = this.#deps
    for (const declaration of await store.listResourceDeclarations()) {
      offers.remember(declaration)
      this.#stored.set(declaration.executor, declaration)
    }
    this.#loop.start(clock, checkMs, async () => {
      await this.#save().catch((error: unknown) =>
        logger.debug({ err: messageOf(error) }, 'declared resources not stored'),
      )
      return checkMs
    })
  }

  /** Does not wait for a write that hangs. The next heartbeat of the worker repeats the declaration. */
  async stop(): Promise<void> {
    void this.#loop.stop()
  }

  async #save(): Promise<void> {
    const { store, offers } = this.#deps
    for (const heard of offers.declarations) {
      const stored = this.#stored.get(heard.executor)
      if (
        stored?.hasGpusOrLabels === heard.hasGpusOrLabels &&
        heard.declaredAt - stored.declaredAt < refreshMs
      )
        continue
      await store.saveResourceDeclaration(heard)
      this.#stored.set(heard.executor, heard)
    }
  }
}
