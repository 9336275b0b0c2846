import {
  decodeModelChanged,
  decodeModelsRouted,
  decodeVersionQuery,
  encodeModelsWanted,
  encodeVersionReport,
  isModelChanged,
  isModelsRouted,
  isVersionQuery,
  type ModelChanged,
  type VersionReport,
} from '@celeriac/contracts/messages'
import type { Delivery, OutgoingMessage } from '@celeriac/core'
import { listenPrivately, type ConsumerOptions, type StopListening } from '@celeriac/queue/worker'
import { every, newId, within } from '@celeriac/runtime'
import type { PredictOptions } from './predict-runtime.ts'

/** How long a new worker waits for a scheduler to name the models in use. Then it goes on, and asks again. */
const hearMs = 2_000
/** A model that never finishes loading must not keep a worker from the other models for good. */
const longestStartMs = 300_000

/** A predict worker's end of the model exchange: it loads the versions that get traffic, and reports on them. */
export class ModelListener {
  readonly #options: ConsumerOptions & PredictOptions
  readonly #isServing: () => boolean
  readonly #id = newId()
  readonly #loads = new Set<Promise<unknown>>()
  #stopListening?: StopListening
  #stopAsking?: () => void
  #onHeard?: () => void
  #onStopped?: () => void
  readonly #heard = new Promise<void>((resolve) => (this.#onHeard = resolve))
  readonly #stopped = new Promise<void>((resolve) => (this.#onStopped = resolve))
  #isStarting = true

  constructor(options: ConsumerOptions & PredictOptions, isServing: () => boolean) {
    this.#options = options
    this.#isServing = isServing
  }

  async start(): Promise<void> {
    const { broker, topology, clock, queue } = this.#options
    const name = `${queue}.changes.${this.#id}`
    const question = encodeModelsWanted(topology.modelExchange, name)
    const route = { exchange: topology.controlReplyExchange, routingKey: topology.modelExchange }
    const ask = async (): Promise<boolean> => {
      const [outcome] = await broker.publish([{ ...question, ...route, mandatory: true }]).catch(() => [])
      return outcome === 'confirmed'
    }
    this.#stopListening = await listenPrivately(broker, {
      name,
      bindings: [{ exchange: topology.modelExchange, routingKey: '' }],
      onDelivery: (delivery) => this.#onDelivery(delivery),
      // Every predict worker reads a broadcast, so it is sent once, and only if no scheduler listens at that address.
      onActive: () => void ask().then((isHeard) => isHeard || this.#send(question)),
    })
    // The schedulers may start later than this worker.
    this.#stopAsking = every(hearMs, clock, () => broker.state === 'open' && void ask())
    void this.#heard.then(this.#stopAsking)
    void this.#heard.then(() => this.waitForModels()).then(() => (this.#isStarting = false))
  }

  async stop(): Promise<void> {
    this.#stopAsking?.()
    this.#onStopped?.()
    await this.#stopListening?.()
  }

  /** Resolves when the models in use are loaded, when that has taken too long, or at the stop. */
  async waitForModels(): Promise<void> {
    const { runtime, clock } = this.#options
    const loadAll = async (): Promise<void> => {
      do await Promise.all(this.#loads).then(() => runtime.versions?.settled())
      while (this.#loads.size > 0)
    }
    await within(hearMs, Promise.race([this.#heard, this.#stopped]), clock)
    await within(longestStartMs, Promise.race([loadAll(), this.#stopped]), clock)
  }

  #onDelivery(delivery: Delivery): void {
    try {
      if (isVersionQuery(delivery)) this.#answer(delivery)
      if (isModelChanged(delivery)) this.#route(decodeModelChanged(delivery))
      if (!isModelsRouted(delivery)) return
      for (const model of decodeModelsRouted(delivery)) this.#route(model)
      this.#onHeard?.()
    } catch (err) {
      this.#options.logger.warn({ err }, 'a change of a model cannot be read')
    }
  }

  #route({ name, load, unload = [] }: ModelChanged): void {
    this.#track(this.#options.runtime.route?.({ name, uris: load.map(({ uri }) => uri), unload }))
  }

  #answer(delivery: Delivery): void {
    const {
      runtime: { versions },
      worker,
    } = this.#options
    const { replyTo = '', correlationId = '' } = delivery
    const { uri, load, log, if_serving: ifServing } = decodeVersionQuery(delivery)
    const report = (facts: Pick<VersionReport, 'state' | 'error' | 'lines'>): void => {
      const own = { worker, id: this.#id, is_serving: this.#isServing(), is_starting: this.#isStarting }
      this.#send(encodeVersionReport({ replyTo, correlationId }, { ...own, ...facts }))
    }
    if (uri === undefined || versions === undefined) return report({ state: 'absent' })
    const loading = load === true ? versions.warm(uri, ifServing) : null
    report({ state: versions.stateOf(uri), ...(log === true && { lines: versions.readLog(uri) }) })
    this.#track(
      loading?.then((error) => report(error === null ? { state: 'loaded' } : { state: 'failed', error })),
    )
  }

  #track(loading: Promise<void> | undefined): void {
    if (loading === undefined) return
    this.#loads.add(loading)
    void loading.finally(() => this.#loads.delete(loading))
  }

  #send(message: OutgoingMessage): void {
    const { broker, logger } = this.#options
    broker
      .publish([message])
      .catch((err: unknown) => logger.warn({ err }, 'a message about models was not sent'))
  }
}
