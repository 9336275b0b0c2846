import { encodeWorkerEvent, type SlotCounts, type WorkerEvent } from '@celeriac/contracts'
import { every } from '@celeriac/runtime'
import { loadavg } from 'node:os'
import type { Consumers } from '../consumers.ts'
import type { WorkerNode } from './worker-node.ts'

/**
 * The seconds between heartbeats. Each renews the leases of the attempts that run, which schedulers take for expired after four
 * seconds; Celery's monitors call a worker lost after two heartbeats that are missing.
 */
const frequencyS = 1
/** So many leases fit into a message. */
const maxLeases = 2_048

/**
 * Celery's worker events: online, a heartbeat every second (also while the worker drains) and at once when the connection is
 * back, offline. While the broker is away there is nobody to hear them, and what waited for it would be out of date.
 */
export class Heartbeat {
  readonly #node: WorkerNode
  readonly #consumers: Consumers
  #stopBeating?: () => void
  #stopListening?: () => void

  constructor(node: WorkerNode, consumers: Consumers) {
    this.#node = node
    this.#consumers = consumers
  }

  start(): void {
    const { broker, clock } = this.#node
    const beat = (state = broker.state): void => {
      if (state === 'open') void this.tell('worker-heartbeat')
    }
    void this.tell('worker-online')
    this.#stopBeating = every(frequencyS * 1_000, clock, beat)
    this.#stopListening = broker.onState(beat)
  }

  stop(): void {
    this.#stopBeating?.()
    this.#stopListening?.()
  }

  async tell(type: WorkerEvent['type']): Promise<void> {
    const { worker, topology, publisher, clock, logicalClock, version } = this.#node
    const { operators, queues, concurrency, counts } = this.#consumers
    const active = operators.flatMap(({ held }) => held.all('active'))
    const leases = active.filter(({ isInFlight }) => isInFlight).slice(0, maxLeases)
    const slots: Record<string, SlotCounts> = {}
    for (const { executor, offered } of operators) {
      const { busy = 0, free = 0 } = slots[executor] ?? {}
      slots[executor] = { busy: busy + offered.busy, free: free + offered.free }
    }
    const event = {
      type,
      hostname: worker,
      timestamp: 0,
      pid: process.pid,
      freq: frequencyS,
      ...counts,
      loadavg: loadavg(),
      sw_ident: 'celeriac',
      sw_ver: version,
      sw_sys: process.platform,
      queues,
      concurrency,
      clock: logicalClock.forward(),
      slots,
      leases: leases.map(({ id }) => id),
      lease_runs: leases.map(({ attempt }) => attempt.runId),
      handed_over: leases.filter(({ isLeased }) => isLeased).map(({ id }) => id),
    }
    await publisher.send(encodeWorkerEvent(topology.eventExchange, event, clock.now()))
  }
}
