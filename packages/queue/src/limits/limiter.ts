import { isRedisUrl } from '@celeriac/broker'
import { WorkerLostError, type TaskCall } from '@celeriac/celery'
import type { LineClaim, Delivery, Instant } from '@celeriac/core'
import { ChurnMap, silentLogger, sleep } from '@celeriac/runtime'
import type { ReplacedCall } from '../canvas/replaced-calls.ts'
import { resolveKept } from '../durable/kept-limits.ts'
import { failureOf } from '../worker/plain/handler-outcome.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import { AckLog } from './ack-log.ts'
import type { AppLimits } from './app-limits.ts'
import { CallIntake } from './call-intake.ts'
import { readNote, type CallNote } from './call-note.ts'
import { findCrowdedLines } from './crowded-lines.ts'
import type { KeySearchEnd } from './key-finder.ts'
import { KeyRecords } from './key-records.ts'
import type { Outcome } from './key-state.ts'
import { LeaseThread } from './lease-thread.ts'
import { LimitedCall } from './limited-call.ts'
import { LimitedRun, releaseTurn, type RunDeps, type Turn } from './limited-run.ts'
import type { LimiterHost } from './limiter-host.ts'
import { LineFeed, type Filing } from './line-feed.ts'
import { markerHeader, QueueMarkers } from './queue-markers.ts'
import { endHolds, withoutHeldKey } from './replacement-hold.ts'
import { readResumedHolds, updateResumedHolds, type ResumedEnd } from './resumed-holds.ts'
import { SafetyCopies } from './safety-copies.ts'
import { StoreLink } from './store-link.ts'
import { entryPrefixOf, StoredCall } from './stored-call.ts'
import { freeLine, isRateKey, parseLine } from './stores/line-text.ts'

/** A turn that is used later than this would crowd the next ones, so the call waits for another. */
const staleTurnMs = 250
/** A worker without limits looks for calls that were stored before a deploy removed them. */
const leftoverCheckMs = { first: 10_000, later: 60_000 }

/**
 * Enforces the limits of a worker's tasks.
 *   broker ─▶ unique or debounce ─▶ stored in its line ─▶ claimed with a slot, its leases and its turn ─▶ run ─▶ ended
 * A call that can start when it arrives is not stored, and stays at the broker until it has run. So does one that lacks only a slot.
 */
export class Limiter {
  readonly #limits: AppLimits
  readonly #host: LimiterHost
  readonly #deps: RunDeps
  readonly #intake: CallIntake
  readonly #copies: SafetyCopies | null
  readonly #acks: AckLog | null
  /** The feed that has last got a slot comes last. */
  readonly #feeds = new Map<string, LineFeed>()
  /** The turn of the claim that the worker is reading. */
  #turn: Turn | null = null
  #staleMs = staleTurnMs
  #cancelLeftoverCheck?: () => void

  constructor(limits: AppLimits, host: LimiterHost) {
    const { address, leaseMs } = limits
    const link = new StoreLink(
      () => limits.openStore(host.logger),
      host.clock,
      host.logger,
      () => this.poll(),
    )
    this.#limits = limits
    this.#host = host
    const needsCopies = limits.needsCopies(host.broker)
    this.#acks = needsCopies && host.broker.readAll !== undefined ? new AckLog(host) : null
    this.#copies = needsCopies ? new SafetyCopies(host, link, this.#acks, leaseMs) : null
    this.#deps = {
      ...host,
      link,
      leaseMs,
      thread: address && new LeaseThread({ address, leaseMs }, host.logger),
      records: new KeyRecords(link),
      markers: new QueueMarkers(host, link),
      leases: new ChurnMap(),
    }
    this.#intake = new CallIntake(host, this.#deps, (queue) => this.#feedOf(queue))
  }

  /** The calls of the worker's queues that wait in the store. */
  get waiting(): number {
    return [...this.#feeds.values()].reduce((sum, { waiting }) => sum + waiting, 0)
  }

  /** An upper bound of the stored calls that wait only for a slot. */
  get startable(): number {
    return [...this.#feeds.values()].reduce((sum, feed) => sum + (feed.wantsSlot ? feed.waiting : 0), 0)
  }

  get wantsSlot(): boolean {
    for (const feed of this.#feeds.values()) if (feed.wantsSlot) return true
    return false
  }

  get leaseDeps(): RunDeps {
    return this.#deps
  }

  get isBusy(): boolean {
    return [...this.#feeds.values()].some(({ isBusy }) => isBusy)
  }

  /** Checks a Redis store before the worker takes a call. @throws AppError CONFIG_INVALID */
  async checkStore(): Promise<void> {
    const { isUsed, address } = this.#limits
    if (isUsed && address !== null && isRedisUrl(address.url)) await this.#deps.link.verify()
  }

  /** Begins to take the queue's stored calls. Rejects with BROKER_UNAVAILABLE. */
  async addQueue(queue: string): Promise<void> {
    if (this.#limits.isUsed) return this.#serve(queue)
    if (this.#limits.address !== null)
      this.#cancelLeftoverCheck ??= this.#checkLeftoversAfter(leftoverCheckMs.first)
  }

  poll(): void {
    for (const feed of this.#feeds.values()) feed.request()
  }

  /** For `ConsumeOptions.whenFiled`. It is absent unless a task keeps its order. */
  orderIntake(queue: string): (() => Promise<void> | undefined) | undefined {
    if (!this.#limits.hasOrdered) return undefined
    const whenFiled = (): Promise<void> | undefined => this.#feeds.get(queue)?.whenFiled()
    return () => this.#host.app.settler?.keys.whenOrdered(queue)?.then(whenFiled) ?? whenFiled()
  }

  /** Lends a slot to a feed that wants one, and returns its queue. */
  takeSlot(hasRoom: (queue: string) => boolean): string | null {
    for (const [queue, feed] of this.#feeds) {
      if (!feed.wantsSlot || !hasRoom(queue)) continue
      if (this.#feeds.size > 1 && this.#feeds.delete(queue)) this.#feeds.set(queue, feed)
      feed.takeSlot()
      return queue
    }
    return null
  }

  /** Sees every delivery from the broker. Returns true if it is a marker, which the worker must not read. */
  intercept(delivery: Delivery): boolean {
    const { markers } = this.#deps
    const marker = delivery.headers?.[markerHeader]
    markers.arrivals += 1
    if (typeof marker !== 'string') return false
    const onRead = (isMarker: boolean): void => void (isMarker || this.#host.receive(delivery))
    const sendLater = async (): Promise<void> => {
      if ((await this.#host.delays.send(delivery, 10_000)) === 'confirmed') return delivery.ack()
      await this.#host.patience.pause(1_000)
      delivery.requeue()
    }
    this.#host.track(markers.receive(delivery, marker).then(onRead, sendLater))
    return true
  }

  /** Takes over a task that is due, and returns false if it has no limits. */
  tryAdmit(task: PlainTask): boolean {
    const stored = StoredCall.of(task.deliveries[0])
    // Errors are ignored, because a missing hold only lets a duplicate run.
    if (stored === undefined && readResumedHolds(task.call).length > 0)
      this.#host.track(this.updateResumedHolds(task.call, { queue: task.queue }).catch(() => undefined))
    if (!this.#limits.has(task.name)) {
      if (stored?.claim.line === freeLine && stored.claim.holder === this.#turn?.claim.holder) {
        this.#turn = null
        this.#host.start(task)
        return true
      }
      if (stored?.note.awayUntil === undefined) return false
      // It only held the place of its retry.
      this.#host.held.release(task)
      task.acknowledge('ack')
      return true
    }
    const note: CallNote =
      stored?.note ?? Object.assign(readNote(task.call), this.#acks && { token: this.#acks.newToken() })
    const isHeld = this.#host.app.settler?.keys.tryHold(
      task,
      { found: note.found, heldKey: note.key, isStored: stored !== undefined },
      (end) => this.#admitWithKeys(task, note, end),
    )
    if (isHeld !== true) this.#admit(task, note)
    return true
  }

  #admitWithKeys(task: PlainTask, note: CallNote, end: KeySearchEnd): void {
    if ('failure' in end) return this.#host.answer(task, { kind: 'failed', failure: end.failure })
    // A debounced call without a time must not pass for newer than those that have overtaken it.
    const seenAt = note.seenAt ?? (this.#limits.isDebounced(task.name) ? end.seenAt : undefined)
    this.#admit(task, Object.assign(note, { found: end.found, seenAt }))
  }

  #admit(task: PlainTask, note: CallNote): void {
    const stored = StoredCall.of(task.deliveries[0])
    let call: LimitedCall
    try {
      const limits = withoutHeldKey(resolveKept(this.#limits, task, note), task)
      call = new LimitedCall(task, limits, note, stored, this.#host.broker.isLowPriorityFirst === true)
      if (
        stored !== undefined &&
        stored.claim.returns > 0 &&
        note.awayUntil === undefined &&
        task.task.options.acksLate === false &&
        call.group !== ''
      )
        throw new WorkerLostError(['its worker was lost'])
    } catch (error) {
      return this.#host.answer(task, { kind: 'failed', failure: failureOf(error) })
    }
    const turn = this.#turn
    // A deploy may have changed the limits since the call was stored.
    const hasTurn =
      turn !== null &&
      turn.claim.holder === stored?.claim.holder &&
      turn.claim.line === call.limits.line &&
      turn.claim.group === call.group
    if (hasTurn) this.#begin(call, turn)
    else this.#intake.place(call)
  }

  /** Has these stored calls reviewed at once, so that revoked ones do not wait for their turn or hold their key. */
  withdraw(taskIds: Iterable<string>): void {
    if (this.#feeds.size === 0) return
    const { link } = this.#deps
    const prefixes = [...taskIds].map(entryPrefixOf)
    const wake = async (): Promise<void> => {
      // The calls may be on their way into the store, or back from a review.
      for (const feed of this.#feeds.values()) await feed.whenSent()
      for (let from = 0; from < prefixes.length && (await link.check()); from += 1_000)
        if ((await link.call((store) => store.wakeCalls(prefixes.slice(from, from + 1_000)))) > 0) this.poll()
    }
    // A call that is not woken is still refused when its turn comes.
    this.#host.track(wake().catch(() => undefined))
  }

  async endHolds(replaced: ReplacedCall, outcome: Outcome | null): Promise<void> {
    await endHolds(replaced, outcome, this.#deps.link)
    this.poll()
  }

  updateResumedHolds(call: TaskCall, end: ResumedEnd | { readonly queue: string }): Promise<void> {
    return updateResumedHolds(call, end, this.#deps.records, (task) => this.#limits.findUniqueMs(task))
  }

  async stopTaking(): Promise<void> {
    this.#cancelLeftoverCheck?.()
    this.poll()
    await this.#copies?.stop()
  }

  /** A handler that is still running keeps its leases until they run out. */
  async close(): Promise<void> {
    this.#cancelLeftoverCheck?.()
    for (const lease of this.#deps.leases.values()) lease.stopRenewing()
    for (const feed of this.#feeds.values()) feed.close()
    await Promise.all([
      this.#deps.thread?.stop(),
      this.#deps.link.close(),
      this.#host.app.settler?.keys.stop(),
    ])
  }

  async #serve(queue: string): Promise<void> {
    await this.#copies?.watch(queue)
    this.#feedOf(queue).request()
  }

  #checkLeftoversAfter(delayMs: number): () => void {
    const host = this.#host
    const check = async (): Promise<void> => {
      const { store } = await this.#limits.openStore(silentLogger())
      try {
        await store.start()
        for (const queue of host.queues())
          if (!this.#feeds.has(queue) && (await store.countCalls(queue)) > 0) await this.#serve(queue)
      } finally {
        await store.stop()
      }
    }
    return host.clock.after(delayMs, () => {
      this.#cancelLeftoverCheck = this.#checkLeftoversAfter(leftoverCheckMs.later)
      check().catch((err: unknown) =>
        host.logger.debug({ err }, 'the limit store was not checked for waiting calls'),
      )
    })
  }

  #feedOf(queue: string): LineFeed {
    const known = this.#feeds.get(queue)
    if (known !== undefined) return known
    const [host, intake] = [this.#host, this.#intake]
    const feed = new LineFeed(queue, {
      ...host,
      link: this.#deps.link,
      leaseMs: this.#deps.leaseMs,
      rules: () => this.#limits.rules,
      hasCopies: () => this.#copies !== null,
      // Python's queues are first in, first out unless a limit stops a call, so that Celery's tools see the backlog.
      findCrowdedLines: (waiting) =>
        findCrowdedLines(
          waiting,
          [...this.#deps.leases.values()].map(({ limit }) => limit.key),
          host.app.settler === undefined,
        ),
      onReserved: ({ call }) => host.held.reserveElsewhere(call.task),
      onSent: ({ call }) => host.held.release(call.task),
      onStored: (filing, storedAt) => intake.onStored(filing, storedAt, this.#copies),
      onNotStored: (filing, isUncertain) => intake.onNotStored(filing, isUncertain),
      onRefused: (filing) => intake.onRefused(filing),
      onClaim: (claim, askedAt, filing) => this.#onClaim(feed, claim, askedAt, filing),
      onWaiting: () => host.metrics.waiting.set(this.waiting),
    })
    this.#feeds.set(queue, feed)
    return feed
  }

  #onClaim(feed: LineFeed, claim: LineClaim, askedAt: Instant, filing: Filing | undefined): void {
    const host = this.#host
    const { queue } = feed
    const turn = (this.#turn = { feed, claim, askedAt })
    if (claim.message !== null) {
      const { delivery } = new StoredCall(
        { ...claim, message: claim.message },
        askedAt,
        {
          queue,
          end: (end, isReview) => feed.end(end, isReview),
          logAck: (token) => this.#acks && host.track(this.#acks.add(token)),
          reject: (rejected) => this.#deps.markers.reject(rejected),
        },
        this.#deps,
      )
      if (host.isTaking(queue)) host.receive(delivery)
      else delivery.requeue()
    } else if (filing !== undefined) {
      host.held.add(filing.call.task)
      this.#begin(filing.call, turn)
    }
    if (this.#turn !== null) releaseTurn(turn)
    this.#turn = null
  }

  #begin(call: LimitedCall, turn: Turn): void {
    const attempt = new LimitedRun(call, turn, this.#deps)
    this.#turn = null
    call.task.limited = {
      group: call.stored === undefined ? '' : call.group,
      findPlace: () => call.findPlace(),
      waits: call.stored === undefined ? call.note.waits : 1,
      start: (run) => this.#start(call, turn, attempt, run).finally(() => attempt.abandon()),
      guard: (pool, limitS) => attempt.guard(pool, limitS),
    }
    this.#host.start(call.task)
  }

  async #start(
    call: LimitedCall,
    turn: Turn,
    attempt: LimitedRun,
    run: () => void | Promise<void>,
  ): Promise<void> {
    const { task, limits, stored } = call
    const host = this.#host
    const leave = (step: () => void): void => {
      attempt.abandon()
      host.free(task)
      if (task.state === 'active') step()
    }
    const wasAcknowledged = this.#acks && stored && (await this.#wasAcknowledged(stored, this.#acks))
    if (wasAcknowledged === 'unknown') return leave(() => host.giveBack(task))
    if (wasAcknowledged === true) return leave(() => this.#dropRepeat(task))
    if (limits.merge !== null) {
      const { merge } = limits
      const verdict = await this.#intake.decide(call, merge, true).catch(() => null)
      if (verdict?.kind === 'answer') return leave(() => this.#intake.answer(call, merge, verdict.outcome))
      if (verdict?.kind === 'wait') return leave(() => this.#intake.place(call))
      if (verdict?.kind !== 'run') return leave(() => host.giveBack(task))
      attempt.position = verdict.run
    }
    // All claims of an answer begin before any handler does, so that their leases are renewed even if it blocks.
    await (turn.claim.startInMs > 0 ? this.#pause(task, Math.ceil(turn.claim.startInMs)) : undefined)
    if (task.state !== 'active' || !host.isTaking(task.queue)) return leave(() => host.giveBack(task))
    if (this.#isStale(turn))
      return leave(() => (stored === undefined ? this.#intake.place(call) : host.giveBack(task)))
    return stored === undefined || call.group === '' ? run() : stored.holdDuring(run)
  }

  /** A claim that has expired may be that of a call whose end could not be stored. */
  async #wasAcknowledged({ claim, note }: StoredCall, acks: AckLog): Promise<boolean | 'unknown'> {
    if (note.token === undefined) return false
    try {
      const { tokens } = await (claim.returns > 0 ? acks.read() : acks.readSince(this.#deps.link.epoch))
      return tokens.has(note.token)
    } catch (err) {
      this.#host.logger.warn(
        { err },
        'a limited call waits until the queue celeriac.acknowledged can be read',
      )
      await this.#host.patience.pause(1_000)
      return 'unknown'
    }
  }

  #dropRepeat(task: PlainTask): void {
    const fields = { task: task.name, task_id: task.id }
    this.#host.logger.warn(fields, 'the limit store has forgotten that a call was run; it is not run again')
    this.#host.held.release(task)
    task.acknowledge('ack')
  }

  /** A store that is always slow must not stop the calls for ever, so the tolerance grows. */
  #isStale({ claim, askedAt }: Turn): boolean {
    const lateMs = this.#host.clock.now() - askedAt - claim.startInMs
    const isStale = lateMs > this.#staleMs && parseLine(claim.line).some(({ key }) => isRateKey(key))
    if (isStale) this.#staleMs *= 2
    else if (lateMs <= staleTurnMs) this.#staleMs = staleTurnMs
    return isStale
  }

  /** The task counts as waiting meanwhile, so it can be revoked or given back. */
  async #pause(task: PlainTask, delayMs: number): Promise<void> {
    task.state = 'scheduled'
    await sleep(delayMs, this.#host.clock)
    if (task.isWaiting) task.state = 'active'
  }
}
