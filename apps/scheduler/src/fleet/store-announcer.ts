import { artifactStoreCommand, ensureStoreId, type ArtifactLayout } from '@celeriac/artifacts'
import type { Topology } from '@celeriac/broker'
import type { Broker, Clock } from '@celeriac/core'
import type { WorkerInfo } from '@celeriac/engine'
import { sendToWorkers } from '@celeriac/fleet'
import { every, type Logger, type Service } from '@celeriac/runtime'
import { encodeControlRequest } from '@celeriac/queue'

export interface StoreAnnouncerDeps {
  readonly broker: Broker
  readonly topology: Topology
  readonly artifacts: Pick<ArtifactLayout, 'root'>
  readonly clock: Clock
  readonly logger: Logger
  readonly liveWorkers: () => readonly WorkerInfo[]
}

type Recipient = Pick<WorkerInfo, 'name' | 'software'>

const repeatMs = 30_000
/** A repetition only covers a lost announcement, so the workers of a larger fleet take turns. */
const workersPerRepeat = 500
/** Only a broadcast reaches a worker that had to rename its queue. Every worker reads these names. */
const mostBroadcastNames = 10

/** Sends the root and id of the artifact store to workers, so that each can check that it sees the same storage. */
export class StoreAnnouncer implements Service {
  readonly name = 'store-announcer'
  readonly #deps: StoreAnnouncerDeps
  readonly #pending = new Set<string>()
  #sending: Promise<void> = Promise.resolve()
  #turn = 0
  #mayBroadcast = true
  #stopRepeating?: () => void

  constructor(deps: StoreAnnouncerDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    this.#stopRepeating = every(repeatMs, this.#deps.clock, () => this.#repeat())
    await (this.#sending = this.#sending.then(() => this.#send()))
  }

  async stop(): Promise<void> {
    this.#stopRepeating?.()
  }

  /** Workers that join while a message is being sent share the next one. */
  announceTo({ name, software }: Recipient): void {
    // A stock Celery worker logs an error for a command that it does not know.
    if (software?.startsWith('celeriac') !== true) return
    if (this.#pending.size === 0) this.#sending = this.#sending.then(() => this.#send())
    this.#pending.add(name)
  }

  #repeat(): void {
    const workers = this.#deps.liveWorkers()
    if (this.#turn >= workers.length) this.#turn = 0
    for (const worker of workers.slice(this.#turn, this.#turn + workersPerRepeat)) this.announceTo(worker)
    this.#turn += workersPerRepeat
    this.#mayBroadcast = true
  }

  async #send(): Promise<void> {
    const { broker, topology, artifacts, logger } = this.#deps
    const names = [...this.#pending]
    this.#pending.clear()
    try {
      const command = {
        method: artifactStoreCommand,
        arguments: { root: artifacts.root, id: await ensureStoreId(artifacts.root) },
        clock: 0,
      }
      const { unreached } = await sendToWorkers(names, encodeControlRequest('', command), this.#deps)
      if (unreached.length === 0 || !this.#mayBroadcast) return
      this.#mayBroadcast = false
      const target = { destination: unreached.slice(0, mostBroadcastNames) }
      await broker.publish([encodeControlRequest(topology.controlExchange, { ...command, target })])
    } catch (err) {
      logger.warn({ err }, 'could not announce the artifact store to workers')
    }
  }
}
