import { anyWorkerQueue } from '@celeriac/broker'
import { encodeWorkerEvent, type WorkerEvent } from '@celeriac/contracts/task-messages'
import { every } from '@celeriac/runtime'
import { loadavg } from 'node:os'
import { systemName } from '@celeriac/runtime/system'
import type { Consumers } from '../consumers.ts'
import { BeatPace, idleIntervalS } from './beat-pace.ts'
import type { WorkerNode } from './worker-node.ts'

/** The heartbeats of a worker that runs something renew its leases, which schedulers take for expired after four seconds. */
const busyIntervalS = 1

/**
 * Sends Celery's worker events: online, heartbeats (also while the worker drains) and offline. An idle worker tells a change
 * within a second, and otherwise beats less often the larger its fleet is. Each event promises the next within `freq` seconds,
 * by which Celery's monitors and all schedulers judge. Nothing is sent while the broker is away, since it would be out of date.
 */
export class Heartbeat {
  readonly #node: WorkerNode
  readonly #consumers: Consumers
  /** With a fixed interval, news wait for the next heartbeat too. */
  readonly #intervalS: number | null
  readonly #pace = new BeatPace()
  #stopBeating?: () => void
  #stopListening?: () => void

  constructor(node: WorkerNode, consumers: Consumers, intervalS: number | null = null) {
    this.#intervalS = intervalS
    this.#node = node
    this.#consumers = consumers
  }

  start(): void {
    const { broker, clock } = this.#node
    void this.tell('worker-online')
    this.#stopBeating = every(1_000, clock, () => this.#tick())
    this.#stopListening = broker.onState((state) => {
      if (state === 'open') void this.tell('worker-heartbeat')
    })
  }

  stop(): void {
    this.#stopBeating?.()
    this.#stopListening?.()
  }

  /** A worker that is still starting stays silent, because it would be counted on before it consumes. */
  answer(): void {
    if (this.#stopBeating !== undefined) void this.tell('worker-heartbeat')
  }

  async tell(type: WorkerEvent['type'], report = this.#report()): Promise<void> {
    const { worker, topology, publisher, clock, logicalClock, version } = this.#node
    const isBusy = Boolean(report.active) || Boolean(report.leases?.length)
    const freq = this.#intervalS ?? (isBusy ? busyIntervalS : idleIntervalS(this.#pace.workers))
    this.#pace.told(this.#findNews(report), freq)
    const event = {
      type,
      hostname: worker,
      timestamp: 0,
      pid: process.pid,
      freq,
      loadavg: loadavg(),
      sw_ident: 'celeriac',
      sw_ver: version,
      sw_sys: systemName,
      clock: logicalClock.forward(),
      ...report,
    }
    const outcome = await publisher.send(encodeWorkerEvent(topology.eventExchange, event, clock.now()))
    if (outcome !== 'confirmed') this.#pace.missed()
  }

  #tick(): void {
    if (this.#node.broker.state !== 'open') return
    if (this.#pace.tick()) void this.#recount()
    const report = this.#report()
    if (this.#pace.isDue(this.#findNews(report))) void this.tell('worker-heartbeat', report)
  }

  #findNews(report: Partial<WorkerEvent>): string {
    return this.#intervalS === null ? JSON.stringify(report) : ''
  }

  /** Every worker consumes the shared queue. When the broker cannot tell, the last count stands. */
  async #recount(): Promise<void> {
    const { broker, topology } = this.#node
    const [shared] = await broker.depths([anyWorkerQueue(topology).name]).catch(() => [])
    if (shared !== undefined && shared.isUnreachable !== true) this.#pace.workers = shared.consumers
  }

  /** Every change in here is news that causes a heartbeat. Values that drift, such as the load, belong in `tell`. */
  #report(): Partial<WorkerEvent> {
    const { extensions, queues, concurrency, counts, pausedFor } = this.#consumers
    const report = { queues, concurrency, paused: pausedFor, ...counts }
    for (const extension of extensions) Object.assign(report, extension.report?.())
    return report
  }
}
