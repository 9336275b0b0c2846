import { identityOf, workerQueue } from '@celeriac/broker'
import { assignmentTermsOf, resourcesJson, type WorkerOffer } from '@celeriac/contracts/messages'
import type { Delivery, Instant, Site, AllowList } from '@celeriac/core'
import { listenPrivately, type StopListening, type WorkerNode } from '@celeriac/queue/worker'
import { RecentMap } from '@celeriac/runtime'
import type { OperatorWorker } from './operator-worker.ts'
import { PlacedAttempts, type WorkerResources } from './placed-attempts.ts'

export interface PlacementOptions extends Omit<Site, 'worker'> {
  /** With null the worker is assigned operators only for their data or their connections. */
  readonly resources: WorkerResources | null
  /** The kind of each connection that it has, by name. */
  readonly connections?: Readonly<Record<string, string>>
  /** Who may use each connection that is not open to all. */
  readonly allowLists?: Readonly<Record<string, AllowList>>
}

const rememberedDeclines = 1_024
/** An engine that misses a decline repeats its assignment, and is told again. */
const declineToldMs = 2_000
/** Changes within this time are told in one heartbeat. */
const tellAfterMs = 10

/**
 * The worker's own queue, through which engines assign it operators, and the offer by which it answers them. The queue
 * ends with the connection and guards nothing: an operator stays `ready` until this worker has leased it.
 */
export class AssignmentQueue {
  readonly placed: PlacedAttempts
  /** Sends a heartbeat out of turn. */
  onChange?: () => void
  readonly #node: WorkerNode
  readonly #options: PlacementOptions
  readonly #declinedAt = new RecentMap<string, Instant>(rememberedDeclines)
  #operators: readonly OperatorWorker[] = []
  #stopListening?: StopListening
  #renamedTo?: string
  #isTelling = false
  #isStopped = false

  constructor(node: WorkerNode, options: PlacementOptions) {
    this.#node = node
    this.#options = options
    this.placed = new PlacedAttempts(
      options.resources,
      node.clock,
      () => this.#tell(),
      Object.keys(options.connections ?? {}),
    )
  }

  get offer(): WorkerOffer {
    const { host, zone, connections, allowLists } = this.#options
    const { capacity, room, waiting, attemptIds } = this.placed
    const slots: WorkerOffer['slots'] = {}
    for (const operators of this.#operators) {
      if (!operators.isOpen) continue
      const free = operators.offered.free - waiting.filter((place) => place.slots === operators).length
      slots[operators.executor] = { all: operators.slots.concurrency, free: Math.max(0, free) }
    }
    const since = this.#node.clock.now() - declineToldMs
    const declined = [...this.#declinedAt].filter(([, at]) => at > since).map(([id]) => id)
    const offer = {
      host,
      zone,
      slots,
      attempts: attemptIds,
      declined,
      ...(connections && { connections }),
      ...(allowLists && { allow_lists: allowLists }),
      ...(this.#renamedTo !== undefined && { queue: this.#renamedTo }),
    }
    if (capacity === null) return offer
    return { capacity: resourcesJson(capacity), room: resourcesJson({ ...room, labels: {} }), ...offer }
  }

  async start(operators: readonly OperatorWorker[]): Promise<void> {
    const { broker, topology, worker } = this.#node
    this.#operators = operators
    this.#stopListening = await listenPrivately(broker, {
      name: workerQueue(topology, worker),
      bindings: [],
      onRenamed: (name) => {
        this.#renamedTo = name
        this.#tell()
      },
      onDelivery: (delivery) => this.#onDelivery(delivery),
    })
  }

  async stop(): Promise<void> {
    // The last offer has no slots, which tells the engines at once to look elsewhere.
    this.#tellNow()
    this.#isStopped = true
    await this.#stopListening?.()
  }

  #onDelivery(delivery: Delivery): void {
    const { clock, logger } = this.#node
    const terms = assignmentTermsOf(delivery)
    if (terms === null)
      return logger.warn({ queue: delivery.queue }, 'a message that is no assignment is dropped')
    const decline = (): void => {
      this.#declinedAt.set(terms.id, clock.now())
      this.#tell()
    }
    const operators = this.#operators.find(({ executor }) => executor === terms.executor)
    // A repetition must get the same answer, because the engine may be acting on the first one.
    if (operators === undefined || this.#declinedAt.has(terms.id)) return decline()
    operators.assigned(asDeliveryOf(operators.queue, delivery, decline))
    this.#tell()
  }

  #tell(): void {
    if (this.#isTelling) return
    this.#isTelling = true
    this.#node.clock.after(tellAfterMs, () => {
      this.#isTelling = false
      this.#tellNow()
    })
  }

  #tellNow(): void {
    if (!this.#isStopped && this.#node.broker.state === 'open') this.onChange?.()
  }
}

/** An assignment lives the life of any delivery of its executor. To give it back is to decline it. */
const asDeliveryOf = (queue: string, delivery: Delivery, decline: () => void): Delivery => ({
  queue,
  exchange: '',
  routingKey: queue,
  ...identityOf(delivery),
  headers: delivery.headers ?? {},
  body: delivery.body,
  redelivered: false,
  deliveryCount: 0,
  ack: () => {},
  requeue: decline,
  reject: decline,
})
