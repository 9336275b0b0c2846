import { listenToBroadcasts } from '@celeriac/broker'
import {
  decodeControlMessage,
  encodeControlReply,
  isTaskObject,
  schedulerHelloKey,
  type ControlMessage,
} from '@celeriac/celery'
import { isAppError, type Delivery, type Instant } from '@celeriac/core'
import { decodeControlReply, encodeControlRequest, RevocationLog } from '@celeriac/queue'
import { every, newId, RecentMap, type Service } from '@celeriac/runtime'
import { RevocationSender, type RevocationSenderDeps } from './revocation-sender.ts'
import type { Revocation } from './revoked-operators.ts'
import { StoredRevocations, type StoredRevocationsDeps } from './stored-revocations.ts'

export interface RevocationKeeperDeps extends RevocationSenderDeps, Omit<StoredRevocationsDeps, 'log'> {
  /** Gets every revocation that is broadcast to all workers, and the stored ones at each check. */
  readonly onRevoked?: (revocation: Revocation) => Promise<void>
}

const tickMs = 2_000
const checkEveryMs = 300_000
/** A starting Python worker waits one second, and does not read a later answer. */
const answerWithinMs = 700
const mostStartingWorkers = 20_000

/**
 * Makes revocations outlast the workers. A starting worker of either kind sends `hello` and waits for the revoked ids before it
 * takes a task, so the keeper answers as a peer would. A periodic check finds the workers that may have missed some since.
 */
export class RevocationKeeper implements Service {
  readonly name = 'revocation-keeper'
  readonly #deps: RevocationKeeperDeps
  readonly #unsubscribed: (() => Promise<void>)[]
  #isSubscribing = false
  #isStopped = false
  #timers: readonly (() => void)[] = []
  readonly #stored: StoredRevocations
  readonly #sender: RevocationSender
  readonly #replyKey = newId()
  /** The workers that have asked and are not online yet, and whether they listen to broadcasts meanwhile, as ours do. */
  readonly #askers = new RecentMap<string, boolean>(mostStartingWorkers)
  /** Celery announces a worker just before it listens to remote control, so these are written to once more. */
  readonly #newcomers = new Map<string, Instant>()
  /** The reply addresses that an answer is being prepared for. */
  readonly #unanswered = new Set<string>()
  #answering: Promise<unknown> = Promise.resolve()

  constructor(deps: RevocationKeeperDeps) {
    this.#deps = deps
    const log = new RevocationLog(deps.taskBroker, deps.topology.prefix, deps.clock)
    this.#stored = new StoredRevocations({ ...deps, log })
    this.#sender = new RevocationSender(deps, this.#stored)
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
      listen('asked', topology.controlReplyExchange, schedulerHelloKey, (delivery) =>
        this.#onControl(delivery),
      ),
      listen('control', topology.controlExchange, '', (delivery) => this.#onControl(delivery)),
      // A worker with `--without-mingle` does not ask. This may reach it after its first tasks.
      listen('online', topology.eventExchange, 'worker.online', (delivery) => this.#greetOnline(delivery)),
      listen('checked', topology.controlReplyExchange, this.#replyKey, (delivery) =>
        this.#onChecked(delivery),
      ),
    ]
  }

  /** It does not wait for a broker that is unreachable. */
  async start(): Promise<void> {
    const { clock } = this.#deps
    this.#timers = [
      every(tickMs, clock, () => this.#tick()),
      every(checkEveryMs, clock, () => this.#run(this.#check())),
    ]
    await this.#subscribe()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    for (const stop of this.#timers) stop()
    this.#sender.stop()
    await this.#stored.stop()
  }

  #tick(): void {
    void this.#subscribe()
    this.#run(this.#sender.flush())
    for (const [worker, since] of this.#newcomers) {
      if (this.#deps.clock.now() - since < tickMs) continue
      this.#newcomers.delete(worker)
      this.#run(this.#sender.send(worker, null))
    }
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
      this.#run(this.#check())
    } catch (err) {
      this.#deps.logger.warn({ err }, 'cannot listen for starting workers; trying again')
    } finally {
      this.#isSubscribing = false
    }
  }

  async #onControl(delivery: Delivery): Promise<void> {
    const message = decodeControlMessage(delivery)
    const { method, arguments: given, destination, pattern } = message
    if (destination !== null || pattern !== null) return
    if (method === 'revoke' || method === 'terminate') {
      const ids = [given['task_id']].flat().filter((id) => typeof id === 'string')
      this.#stored.notePublished(ids)
      return this.#deps.onRevoked?.({ ids, terminate: method === 'terminate' || Boolean(given['terminate']) })
    }
    if (method === 'hello') await this.#answer(message, delivery.routingKey === schedulerHelloKey)
  }

  /** Our workers repeat their question until they have an answer. Python's ask once, by broadcast. */
  async #answer({ arguments: given, replyTo, ticket }: ControlMessage, isOurs: boolean): Promise<void> {
    if (replyTo === null || this.#unanswered.has(replyTo.routingKey)) return
    const { taskBroker, clock, name } = this.#deps
    const worker = typeof given['from_node'] === 'string' ? given['from_node'] : ''
    // A worker of ours that turns to its peers has asked the schedulers already.
    if (given['in_pages'] === true && this.#askers.has(worker)) return
    const askedAt = clock.now()
    if (isOurs) this.#askers.set(worker, true)
    this.#unanswered.add(replyTo.routingKey)
    const read = await this.#stored.refresh()
    // Answers are encoded one at a time, or a fleet that starts at once would fill the memory with copies of the list.
    const answered = this.#answering.then(async () => {
      this.#unanswered.delete(replyTo.routingKey)
      if (this.#isStopped) return
      const { version } = this.#stored
      const answer = {
        revoked: this.#stored.listSince(0),
        is_scheduler: true,
        is_stale: read === 'slow',
        is_complete: read === 'fresh',
      }
      const isInTime = isOurs || clock.now() - askedAt < answerWithinMs
      const [outcome] = await taskBroker.publish([encodeControlReply(replyTo, ticket, name, answer)])
      if (outcome !== 'confirmed' || !isInTime) return
      this.#sender.noteTold(worker, version)
      if (!isOurs && !this.#askers.has(worker)) this.#askers.set(worker, false)
    })
    this.#answering = answered.catch(() => undefined)
    await answered
  }

  async #greetOnline({ headers = {} }: Delivery): Promise<void> {
    const { hostname: worker } = headers
    if (typeof worker !== 'string') return
    const hasListened = this.#askers.get(worker)
    if (!this.#askers.delete(worker)) this.#sender.noteUptime(worker, 0)
    if (hasListened === true) return
    await this.#stored.refreshFully()
    if (this.#isStopped) return
    this.#newcomers.set(worker, this.#deps.clock.now())
    await this.#sender.send(worker, null)
  }

  /**
   * Every Celery worker answers `stats`, even without heartbeats, and its uptime reveals a restart. Our workers stay silent
   * if they have listened without a gap and know the sampled ids.
   */
  async #check(): Promise<void> {
    const { taskBroker, topology } = this.#deps
    this.#sender.forgetOld()
    const read = await this.#stored.refreshFully()
    const ids = this.#stored.listSince(0)
    if (ids.length === 0 || this.#isStopped) return
    // A worker takes itself for complete when its ticket comes back, which an old list does not justify.
    const ticket = read === 'fresh' ? newId() : ''
    const question = {
      method: 'stats',
      arguments: { celeriac_sample: this.#stored.takeSample() },
      replyTo: { exchange: topology.controlReplyExchange, routingKey: this.#replyKey, ticket },
      clock: 0,
    }
    await taskBroker.publish([encodeControlRequest(topology.controlExchange, question)])
    // The engine may have missed the broadcast too, for example during a takeover.
    await this.#deps.onRevoked?.({ ids, terminate: false })
  }

  async #onChecked(delivery: Delivery): Promise<void> {
    if (this.#isStopped) return
    const { ticket, answers } = decodeControlReply(delivery)
    for (const [worker, stats] of answers) {
      const uptimeS = isTaskObject(stats) ? stats['uptime'] : null
      this.#sender.noteUptime(worker, typeof uptimeS === 'number' ? uptimeS * 1_000 : 0)
      await this.#sender.send(worker, ticket)
    }
  }

  #run(work: Promise<void>): void {
    work.catch((err: unknown) => {
      // Workers park malformed control messages.
      if (isAppError(err) && err.code === 'BROKER_MESSAGE_MALFORMED') return
      this.#deps.logger.warn({ err }, 'could not send the revocations to workers')
    })
  }
}
