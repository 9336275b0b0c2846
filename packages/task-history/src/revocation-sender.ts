import type { Topology } from '@celeriac/broker'
import { maxTaskBytes, type Broker, type Clock, type Instant, type OutgoingMessage } from '@celeriac/core'
import { hasControlQueues, sendToWorkers } from '@celeriac/fleet'
import { encodeControlRequest } from '@celeriac/queue'
import type { StoredRevocations } from './stored-revocations.ts'

export interface RevocationSenderDeps {
  readonly taskBroker: Broker
  readonly topology: Topology
  readonly clock: Clock
  /** Unique among the schedulers. */
  readonly name: string
}

/** Celery forgets a revocation after three hours, so a worker's knowledge is trusted for less. */
const trustMs = 3_600_000
/** Celery rounds its uptime to seconds, and the answer has travelled. */
const uptimeMarginMs = 2_000
const bytesPerFlush = 8_000_000

/**
 * Sends each worker the stored revocations that it was not sent before. They go in a `hello`, because Celery would query
 * its result backend for every id of a `revoke`.
 */
export class RevocationSender {
  readonly #deps: RevocationSenderDeps
  readonly #stored: StoredRevocations
  /** When each worker got the whole list, and up to which version it got the rest. */
  readonly #told = new Map<string, { readonly at: Instant; readonly version: number }>()
  /** The workers to write to, each with the check that it answered. */
  readonly #due = new Map<string, string | null>()
  /** When the queue of a worker was found missing. */
  readonly #missedAt = new Map<string, Instant>()
  /** Likewise for the workers that only a broadcast reaches. */
  readonly #queueless = new Map<string, string | null>()
  #budget = bytesPerFlush
  #mayBroadcast = true
  #isSending = false

  constructor(deps: RevocationSenderDeps, stored: StoredRevocations) {
    this.#deps = deps
    this.#stored = stored
  }

  /** The worker has got the whole list in an answer. */
  noteTold(worker: string, version: number): void {
    this.#told.set(worker, { at: this.#deps.clock.now(), version })
  }

  /** Forgets what was sent to an earlier process of this name. */
  noteUptime(worker: string, uptimeMs: number): void {
    const startedAt = this.#deps.clock.now() - uptimeMs - uptimeMarginMs
    if (uptimeMs === 0 || startedAt > (this.#told.get(worker)?.at ?? 0)) this.#told.delete(worker)
  }

  forgetOld(): void {
    const oldest = this.#deps.clock.now() - trustMs
    for (const [worker, { at }] of this.#told) if (at < oldest) this.#told.delete(worker)
    for (const [worker, at] of this.#missedAt) if (at < oldest) this.#missedAt.delete(worker)
  }

  send(worker: string, check: string | null): Promise<void> {
    const line = hasControlQueues(this.#deps.taskBroker) ? this.#due : this.#queueless
    line.set(worker, check)
    return this.#sendDue()
  }

  /** Each call allows a few more megabytes and one more broadcast, so that a whole fleet cannot flood the broker. */
  flush(): Promise<void> {
    this.#budget = bytesPerFlush
    this.#mayBroadcast = true
    return this.#sendDue()
  }

  stop(): void {
    this.#due.clear()
    this.#queueless.clear()
  }

  async #sendDue(): Promise<void> {
    if (this.#isSending) return
    this.#isSending = true
    try {
      for (const [worker, check] of this.#due) {
        if (this.#budget <= 0) break
        this.#due.delete(worker)
        await this.#sendMissing([worker], check, (hello) => this.#publishTo(worker, check, hello))
      }
      if (this.#mayBroadcast && this.#queueless.size > 0) await this.#broadcast()
    } finally {
      this.#isSending = false
    }
  }

  async #publishTo(worker: string, check: string | null, hello: OutgoingMessage): Promise<boolean> {
    const { taskBroker: broker, topology, clock } = this.#deps
    this.#budget -= hello.body.byteLength
    const { unreached, isInDoubt } = await sendToWorkers([worker], hello, { broker, topology })
    if (unreached.length === 0) this.#missedAt.delete(worker)
    // A worker that still answers although its queue was missing before has had to rename that queue.
    else if (check !== null && this.#missedAt.has(worker)) this.#queueless.set(worker, check)
    else this.#missedAt.set(worker, clock.now())
    return unreached.length === 0 && !isInDoubt
  }

  #broadcast(): Promise<void> {
    const workers = [...this.#queueless.keys()]
    const [check = null] = this.#queueless.values()
    // A worker that has not answered a check may not be subscribed yet, so it does not count as told.
    const areListening = ![...this.#queueless.values()].includes(null)
    this.#queueless.clear()
    return this.#sendMissing(workers, check, async (hello) => {
      this.#mayBroadcast = false
      return (await this.#deps.taskBroker.publish([hello]))[0] === 'confirmed' && areListening
    })
  }

  async #sendMissing(
    workers: readonly string[],
    check: string | null,
    publish: (hello: OutgoingMessage) => Promise<boolean>,
  ): Promise<void> {
    const { topology, clock, name } = this.#deps
    const { version } = this.#stored
    const before = workers.map((worker) => this.#told.get(worker))
    const revoked = this.#stored.listSince(Math.min(...before.map((told) => told?.version ?? 0)))
    if (revoked.length === 0) return
    const given = { from_node: name, revoked, celeriac_check: check }
    const hello = encodeControlRequest(topology.controlExchange, {
      method: 'hello',
      arguments: given,
      clock: 0,
    })
    if (!(await publish({ ...hello, maxBytes: maxTaskBytes }))) return
    workers.forEach((worker, at) => this.#told.set(worker, { at: before[at]?.at ?? clock.now(), version }))
  }
}
