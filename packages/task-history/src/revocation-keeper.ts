import { listenToBroadcasts, type Topology } from '@celeriac/broker'
import { decodeControlMessage, encodeControlReply, schedulerHelloKey } from '@celeriac/celery'
import {
  isAppError,
  maxTaskBytes,
  type Broker,
  type Clock,
  type Delivery,
  type TaskHistoryStore,
} from '@celeriac/core'
import { encodeControlRequest } from '@celeriac/queue'
import { every, within, type Logger, type Service } from '@celeriac/runtime'
import type { Revocation } from './revoked-operators.ts'

export interface RevocationKeeperDeps {
  readonly history: Pick<TaskHistoryStore, 'listRevocations'>
  readonly taskBroker: Broker
  readonly topology: Topology
  readonly clock: Clock
  readonly logger: Logger
  /** Unique among the schedulers. */
  readonly name: string
  /** Gets every revocation that is broadcast to all workers, and the stored ones whenever they are repeated. */
  readonly onRevoked?: (revocation: Revocation) => Promise<void>
}

/** Workers of both kinds remember this many. */
const maxRevocations = 50_000
/** A starting Python worker waits one second for its answer. */
const maxReadMs = 500
const subscribeEveryMs = 2_000
/** Celery forgets a revocation after three hours, and a worker that was disconnected has missed it. */
const repeatMs = 300_000

/**
 * Makes revocations outlast the workers. A starting worker of either kind sends `hello` and waits for the revoked ids before it
 * takes a task, so the keeper answers as a peer would. It repeats the ids with a `hello` of its own, because Celery would
 * query its result backend for every id of a `revoke`.
 */
export class RevocationKeeper implements Service {
  readonly name = 'revocation-keeper'
  readonly #deps: RevocationKeeperDeps
  readonly #unsubscribed: (() => Promise<void>)[]
  #isSubscribing = false
  #isStopped = false
  #timers: readonly (() => void)[] = []
  /** Oldest first, so that a worker with a full list drops the oldest. */
  #ids: readonly string[] = []
  #reading: Promise<void> = Promise.resolve()
  #isReadQueued = false
  #endedReads = 0

  constructor(deps: RevocationKeeperDeps) {
    this.#deps = deps
    const { taskBroker, topology, name } = deps
    const listen =
      (suffix: string, exchange: string, routingKey: string, handle: (delivery: Delivery) => Promise<void>) =>
      () =>
        listenToBroadcasts(
          taskBroker,
          { exchange, routingKey },
          {
            queue: `${topology.prefix}celeriac.revocations.${name}.${suffix}`,
            onDelivery: (delivery) => this.#run(handle(delivery)),
          },
        )
    this.#unsubscribed = [
      // Our workers take any listener of broadcasts for a peer unless this queue exists, so it comes first.
      listen('asked', topology.controlReplyExchange, schedulerHelloKey, (delivery) => this.#answer(delivery)),
      listen('control', topology.controlExchange, '', (delivery) => this.#answer(delivery)),
      // A worker with `--without-mingle` does not ask. This may reach it after its first tasks.
      listen('online', topology.eventExchange, 'worker.online', (delivery) => this.#greetOnline(delivery)),
    ]
  }

  /** It does not wait for a broker that is unreachable. */
  async start(): Promise<void> {
    const { clock } = this.#deps
    this.#timers = [
      every(subscribeEveryMs, clock, () => void this.#subscribe()),
      every(repeatMs, clock, () => this.#run(this.#greet())),
    ]
    await this.#subscribe()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    for (const stop of this.#timers) stop()
    await within(maxReadMs, this.#reading, this.#deps.clock)
  }

  async #subscribe(): Promise<void> {
    if (this.#isSubscribing || this.#unsubscribed.length === 0 || this.#deps.taskBroker.state !== 'open')
      return
    this.#isSubscribing = true
    try {
      for (const subscribe of this.#unsubscribed.slice()) {
        await subscribe()
        this.#unsubscribed.shift()
      }
      // Workers may have started while no scheduler listened.
      this.#run(this.#greet())
    } catch (err) {
      this.#deps.logger.warn({ err }, 'cannot listen for starting workers; trying again')
    } finally {
      this.#isSubscribing = false
    }
  }

  async #answer(delivery: Delivery): Promise<void> {
    const { method, arguments: given, replyTo, ticket, destination, pattern } = decodeControlMessage(delivery)
    if (destination !== null || pattern !== null) return
    if (method === 'revoke' || method === 'terminate') {
      const ids = [given['task_id']].flat().filter((id) => typeof id === 'string')
      return this.#deps.onRevoked?.({ ids, terminate: method === 'terminate' || Boolean(given['terminate']) })
    }
    if (method !== 'hello' || replyTo === null) return
    const readsBefore = this.#endedReads
    const revoked = await this.#readIds()
    // Our workers ask again while a slow read is under way.
    const answer = {
      revoked,
      is_scheduler: true,
      ...(this.#endedReads === readsBefore && { is_stale: true }),
    }
    await this.#deps.taskBroker.publish([encodeControlReply(replyTo, ticket, this.#deps.name, answer)])
  }

  async #greetOnline({ headers = {} }: Delivery): Promise<void> {
    const { hostname } = headers
    if (typeof hostname === 'string') await this.#greet([hostname])
  }

  async #greet(destination?: readonly string[]): Promise<void> {
    const { taskBroker, topology, name } = this.#deps
    const revoked = await this.#readIds()
    if (revoked.length === 0 || this.#isStopped) return
    const hello = {
      method: 'hello',
      arguments: { from_node: name, revoked },
      target: destination ? { destination } : {},
      clock: 0,
    }
    await taskBroker.publish([
      { ...encodeControlRequest(topology.controlExchange, hello), maxBytes: maxTaskBytes },
    ])
    // The engine may have missed the broadcast too, for example during a takeover.
    await this.#deps.onRevoked?.({ ids: revoked, terminate: false })
  }

  /** Workers that start together share a read that began after they asked. If it is slow, they get the previous list. */
  async #readIds(): Promise<readonly string[]> {
    if (!this.#isReadQueued && !this.#isStopped) {
      this.#isReadQueued = true
      this.#reading = this.#reading.then(() => this.#read())
    }
    await within(maxReadMs, this.#reading, this.#deps.clock)
    return this.#ids
  }

  async #read(): Promise<void> {
    this.#isReadQueued = false
    try {
      this.#ids = (await this.#deps.history.listRevocations(maxRevocations)).toReversed()
    } catch (err) {
      this.#deps.logger.warn({ err }, 'cannot read the revocations; workers get the previous list')
    }
    this.#endedReads += 1
  }

  #run(work: Promise<void>): void {
    work.catch((err: unknown) => {
      // Workers park malformed control messages.
      if (isAppError(err) && err.code === 'BROKER_MESSAGE_MALFORMED') return
      this.#deps.logger.warn({ err }, 'could not send the revocations to workers')
    })
  }
}
