/**
 * News that a model's route has changed: from whoever changed it, over a fanout, to all schedulers (which read the route
 * anew) and predict workers (which load what serves now before they are asked for it). A hint: what is lost is found by
 * comparing revisions.
 */
import { type Topology, listenToBroadcasts } from '@celeriac/broker'
import {
  decodeModelChanged,
  encodeModelChanged,
  encodeModelsRouted,
  isModelChanged,
  wantsModels,
  type ModelChanged,
} from '@celeriac/contracts'
import {
  isAppError,
  messageOf,
  type Broker,
  type Delivery,
  type Clock,
  type ModelRegistry,
  type ModelRoute,
  type ModelVersionRecord,
} from '@celeriac/core'
import { within, type Logger } from '@celeriac/runtime'
import type { ModelRoutes } from './model-routes.ts'

export interface ModelChangesDeps {
  readonly broker: Broker
  readonly topology: Topology
  readonly routes: Pick<ModelRoutes, 'changed' | 'compareSoon' | 'inUse' | 'namedVersions' | 'routeOf'>
  readonly registry: Pick<ModelRegistry, 'findModelRoute' | 'listModelVersionHeads'>
  readonly clock: Clock
  readonly logger: Logger
  /** Name of this scheduler, unique among those alive. */
  readonly name: string
}

/** After a restart no model is known to be in use, so the latest deployed ones stand in, up to this many in all. */
const mostGuessed = 8
const searchedVersions = 200
const guessWaitMs = 1_000
/** Versions of one model, apart from its route, that a new worker loads. */
const mostNamed = 4

export class ModelChanges {
  readonly #deps: ModelChangesDeps

  constructor(deps: ModelChangesDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    const { broker, topology, routes, name } = this.#deps
    const queue = `${topology.modelExchange}.${name}`
    const binding = { exchange: topology.modelExchange, routingKey: '' }
    await listenToBroadcasts(
      broker,
      { exchange: topology.controlReplyExchange, routingKey: topology.modelExchange },
      { queue: `${queue}.asked`, onDelivery: (delivery) => this.#onDelivery(delivery) },
    )
    await listenToBroadcasts(broker, binding, {
      queue,
      onDelivery: (delivery) => this.#onDelivery(delivery),
      // What was told while the subscription was lost did not reach this scheduler.
      onState: (state) => {
        if (state === 'active') routes.compareSoon()
      },
    })
  }

  /** The model was changed, and that is in the database. Returns at once; predictions here follow from now on. */
  changed(name: string): void {
    this.#deps.routes.changed(name)
    void this.#tell(name)
  }

  async #tell(name: string): Promise<void> {
    const { broker, topology, routes, logger } = this.#deps
    try {
      const route = await routes.routeOf(name).catch(noneIfGone)
      const change = route === null ? { name, revision: 0, load: [] } : changeOf(route)
      await broker.publish([encodeModelChanged(topology.modelExchange, change)])
    } catch (error) {
      logger.warn({ model: name, err: messageOf(error) }, 'the change of a model was not told')
    }
  }

  /** A worker has come; it should not have to load each model under its first request. */
  async #tellAll(replyTo: string): Promise<void> {
    const { broker, routes, clock, logger } = this.#deps
    try {
      const guessed = (await within(guessWaitMs, this.#guessRoutes(), clock).catch(() => [])) ?? []
      const models = [...routes.inUse(), ...guessed].map((route) =>
        changeOf(route, routes.namedVersions(route.name).slice(-mostNamed)),
      )
      await broker.publish([encodeModelsRouted(replyTo, models)])
    } catch (error) {
      logger.warn({ err: messageOf(error) }, 'a predict worker was not told which models are served')
    }
  }

  async #guessRoutes(): Promise<readonly ModelRoute[]> {
    const { registry, routes } = this.#deps
    const known = new Set(routes.inUse().map(({ name }) => name))
    if (known.size >= mostGuessed) return []
    const heads = await registry.listModelVersionHeads(searchedVersions)
    const names = new Set([...known, ...heads.filter((each) => !each.isArchived).map(({ name }) => name)])
    const found = await Promise.all(
      [...names].slice(known.size, mostGuessed).map((name) => registry.findModelRoute(name)),
    )
    return found.filter((route) => route !== null)
  }

  #onDelivery(delivery: Delivery): void {
    try {
      const asker = wantsModels(delivery)
      if (asker !== null) void this.#tellAll(asker)
      if (!isModelChanged(delivery)) return
      const { name, revision } = decodeModelChanged(delivery)
      this.#deps.routes.changed(name, revision === 0 ? undefined : revision)
    } catch (error) {
      // Of a newer version, perhaps; the revisions tell.
      this.#deps.logger.debug({ err: messageOf(error) }, 'the change of a model was not understood')
    }
  }
}

const changeOf = (
  { name, revision, primary, canary, shadow }: ModelRoute,
  named: readonly ModelVersionRecord[] = [],
): ModelChanged => ({
  name,
  revision,
  load: [primary, canary?.version, shadow?.version, ...named]
    .filter((model) => model !== undefined)
    .map(({ version, uri }) => ({ version, uri })),
})

function noneIfGone(error: unknown): ModelRoute | null {
  if (isAppError(error) && !error.retryable) return null
  throw error
}
