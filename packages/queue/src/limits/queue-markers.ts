import { randomUUID } from 'node:crypto'
import { backoffMs, type Delivery, type Instant } from '@celeriac/core'
import { within } from '@celeriac/runtime'
import { copyOf } from '../worker/delivery/redelivery.ts'
import type { WorkerNode } from '../worker/node/worker-node.ts'
import type { LimitedCall } from './limited-call.ts'
import type { StoreLink } from './store-link.ts'
import { entryPrefixOf } from './stored-call.ts'

/** Holds `probe TOKEN` or `reject TOKEN`. */
export const markerHeader = 'celeriac_marker'

const dayMs = 86_400_000
const depthTimeoutMs = 1_000
/** A probe is sent again after this many checks, because it may have been purged. */
const checksPerProbe = 16
const longestCheckMs = 60_000

/**
 * Stored calls have left their queue, so they use copies of themselves as markers in it:
 * - a probe shows when all calls that were in the queue before it have arrived;
 * - a rejection lets the broker apply the queue's dead-letter exchange.
 */
export class QueueMarkers {
  /** Counts the worker's deliveries, to estimate how long a backlog takes. */
  arrivals = 0
  readonly #node: WorkerNode
  readonly #link: StoreLink
  readonly #depths = new Map<string, Promise<number>>()
  #paceSince: { readonly at: Instant; readonly arrivals: number }
  #paceMs = 1_000

  constructor(node: WorkerNode, link: StoreLink) {
    this.#node = node
    this.#link = link
    this.#paceSince = { at: node.clock.now(), arrivals: 0 }
  }

  /** A generous estimate of the time until the calls that are now in the queue have arrived. It is 0 for an empty queue. */
  async estimateBacklogMs(queue: string): Promise<number> {
    const depth = await this.#readDepth(queue)
    const [at, since] = [this.#node.clock.now(), this.#paceSince]
    if (at - since.at >= 10_000) {
      this.#paceMs = (at - since.at) / Math.max(1, this.arrivals - since.arrivals)
      this.#paceSince = { at, arrivals: this.arrivals }
    }
    return Math.min(7 * dayMs, 4 * depth * this.#paceMs)
  }

  /** Resolves with null if all earlier calls have arrived. Otherwise it notes a probe, and gives the time until the next check. */
  async waitForBacklog(call: LimitedCall): Promise<number | null> {
    const { probe } = call.note
    const mark = probe && (await this.#link.call((store) => store.readRecord(`probe:${probe.token}`)))
    if (mark?.value != null || (await this.#readDepth(call.task.queue)) === 0) return null
    const { token = randomUUID(), checks = 0 } = probe ?? {}
    if (checks % checksPerProbe === 0)
      await this.#node.publisher.send(copyOf(call.task.deliveries[0], { [markerHeader]: `probe ${token}` }))
    call.note = { ...call.note, probe: { token, checks: checks + 1 } }
    return backoffMs({ firstMs: 250, longestMs: longestCheckMs }, checks)
  }

  /** The token is used once, so that the message runs if somebody replays it from the dead letters. */
  async reject(delivery: Delivery): Promise<boolean> {
    const token = randomUUID()
    try {
      await this.#mark(`reject:${token}`, 30 * dayMs)
    } catch {
      return false
    }
    const report = await this.#node.publisher.deliver(copyOf(delivery, { [markerHeader]: `reject ${token}` }))
    return report !== 'abandoned'
  }

  /** Settles a marker. Resolves with false if the message is a call after all. @throws what the store throws */
  async receive(delivery: Delivery, marker: string): Promise<boolean> {
    const [, kind, token] = /^(probe|reject) ([\w-]{36})$/.exec(marker) ?? []
    const key = `${kind}:${token}`
    if (kind === undefined) return false
    if (kind === 'probe') {
      await this.#mark(key, 3_600_000)
      const id = delivery.headers?.['id'] ?? delivery.correlationId
      if (typeof id === 'string') await this.#link.call((store) => store.wakeCalls([entryPrefixOf(id)]))
      delivery.ack()
      return true
    }
    const { version } = await this.#link.call((store) => store.readRecord(key))
    if (version === null) return false
    await this.#link.call((store) => store.swapRecord({ key, expected: version, value: '', keepMs: 1 }))
    delivery.reject()
    return true
  }

  async #mark(key: string, keepMs: number): Promise<void> {
    await this.#link.call((store) => store.swapRecord({ key, expected: null, value: '1', keepMs }))
  }

  /** A broker that does not answer counts as empty, which can only cause an extra run. */
  #readDepth(queue: string): Promise<number> {
    const { broker, clock } = this.#node
    const depth =
      this.#depths.get(queue) ??
      within(depthTimeoutMs, broker.depths([queue]), clock)
        .then(
          (depths) => depths?.[0]?.messages ?? 0,
          () => 0,
        )
        .finally(() => this.#depths.delete(queue))
    this.#depths.set(queue, depth)
    return depth
  }
}
