import { assignmentTermsOf, isUnknownVersion, type SlotCounts } from '@celeriac/contracts/messages'
import type { AppError, AttemptOutcome, Delivery } from '@celeriac/core'
import { type Room, returnUnspent, Reservations, SlotConsumer } from '@celeriac/queue/worker'
import { every, type Logger } from '@celeriac/runtime'
import { FreezeWatch } from './freeze-watch.ts'
import { createQueueMeters, type TaskWorkerMetrics } from './metrics.ts'
import { endOf, outcomeMessage } from './outcome-message.ts'
import type { PlacedAttempts } from './placed-attempts.ts'
import {
  answerOf,
  failedForGood,
  readAttempt,
  refusal,
  type Answer,
  type AttemptCall,
  type Refusal,
} from './read-attempt.ts'
import { logFields, RunningAttempt, type AttemptDeps } from './running-attempt.ts'

export interface OperatorWorkerOptions extends AttemptDeps {
  readonly queue: string
  readonly concurrency: number
  /** So many tasks are reserved beyond the running ones, while attempts are short. */
  readonly prefetchSurplus: number
  readonly metrics: TaskWorkerMetrics
  readonly placed: PlacedAttempts | undefined
}

/** A task is reserved for so many hand-over times at most. Only attempts that cannot be handed over make it wait so long. */
const reservedForHandOvers = 1.5
const rememberedOutcomes = 256
/** An attempt from the shared queue waits this long for its resources. By then its engine has heard the worker's offer. */
const unassignedWaitMs = 500

/**
 * Runs the operators of one executor queue.
 * - An attempt id runs at most once at a time. A repeated delivery is attached to it, or answered with its outcome.
 * - A process that was frozen starts nothing before the broker has answered it, because its connection may be gone.
 * - A leased attempt has no delivery, so the prefetch count does not know of its slot. While there is one, the worker asks
 *   for exactly as many tasks as it has free slots: what it cannot start is for others to take. When none is left, the
 *   surplus comes back with the first attempt that ends before it would be handed over.
 * - Every delivery is acked, leased or given back in time, because no broker leaves one unacked for ever.
 */
export class OperatorWorker extends SlotConsumer<
  AttemptCall | Refusal,
  RunningAttempt,
  OperatorWorkerOptions
> {
  readonly held = new Reservations<RunningAttempt, AttemptOutcome>(rememberedOutcomes)
  readonly executor = this.options.executor.name
  readonly queue = this.options.queue
  readonly #meters = createQueueMeters(this.options.metrics, this.executor)
  #isSetAside = false
  #freezes?: FreezeWatch
  /** The last attempt to end, or one that runs, was handed over. */
  #hasLongAttempts = false
  #stopTicking?: () => void
  #stopListening?: () => void

  /** The slots as schedulers are told of them. None is free while the worker takes nothing. */
  get offered(): SlotCounts {
    const busy = this.executing.size
    return { busy, free: this.isTaking ? this.concurrency - busy : 0 }
  }

  get isOpen(): boolean {
    return this.isTaking
  }

  get vacancies(): number {
    return this.isHeldBack || this.#freezes?.isFrozen() ? 0 : this.offered.free
  }

  /** What was assigned to a frozen process has gone elsewhere by now. What is here already must not be declined. */
  assigned(delivery: Delivery): void {
    const held = this.held.find(delivery.correlationId ?? '')
    if (held !== undefined) held.attach(delivery)
    else if (this.#freezes?.isFrozen()) delivery.requeue()
    else this.onDelivery(delivery)
  }

  begin(running: RunningAttempt): void {
    running.state = 'active'
    this.executing.set(running, running)
    this.track(this.execute(running))
  }

  decline(running: RunningAttempt): void {
    if (assignmentTermsOf(running.deliveries[0]) !== null)
      return this.giveBackWaiting((task) => task === running)
    // The shared queue would only bring it here again.
    this.held.release(running)
    this.track(running.returnToEngine())
  }

  /** Brings the gauges up to date. That is done when somebody looks, and not with every attempt. */
  report(): void {
    this.#meters.slots({ busy: this.executing.size, free: this.concurrency - this.executing.size })
  }

  async start(): Promise<void> {
    if (this.isStopping) return
    const { broker, clock, queue } = this.options
    this.#freezes = new FreezeWatch(this.options, () => this.pump())
    this.#stopTicking = every(1_000, clock, () => this.#tick())
    // When every slot is leased there is no subscription, but the connection may end, and deliveries with it.
    this.#stopListening = broker.onState((state) => {
      if (state !== 'open' && state !== 'blocked') this.onLost(queue)
    })
    await this.consume(queue)
  }

  override stopTaking(): Promise<void> {
    this.#freezes?.stop()
    this.#stopTicking?.()
    this.#stopListening?.()
    const stopped = super.stopTaking()
    this.options.executor.onDraining?.()
    return stopped
  }

  /** A paused worker takes no tasks, and gives back those that did not start. */
  setPaused(isPaused: boolean): void {
    this.isPaused = isPaused
    void this.adjusted().then(() => {
      if (isPaused && !this.isTaking) this.giveBackWaiting()
    })
  }

  /** A worker that is set aside leaves the shared queue. Engines still assign it operators that fit no other worker. */
  setAside(isSetAside: boolean): void {
    this.#isSetAside = isSetAside
    void this.adjusted().then(() => {
      if (this.#isSetAside) this.giveBackWaiting(({ state }) => state === 'reserved')
    })
  }

  /** The acks that follow a lease would let the broker send more than there are slots for. */
  onLeased(): void {
    this.#meters.delivery('handed_over')
    this.#hasLongAttempts = true
    // Tasks that were given back before the cancel would be sent here again.
    void this.adjusted().then(() => {
      if (this.#leases >= this.concurrency) this.giveBackWaiting(({ state }) => state === 'reserved')
    })
  }

  onExecuted(running: RunningAttempt, durationMs: number): void {
    this.#meters.executed(durationMs)
    // The leases are counted last, because short attempts come by the thousand each second.
    if (this.#hasLongAttempts && this.#leases === 0) {
      this.#hasLongAttempts = false
      void this.adjusted()
    }
    this.options.placed?.release(running)
    this.free(running)
  }

  /** Its logger names its one queue already. */
  protected override loggerOf(): Logger {
    return this.options.logger
  }

  protected room(): Room {
    const { concurrency, prefetchSurplus } = this.options
    if (this.#isSetAside) return null
    if (!this.#hasLongAttempts) return { kind: 'steady', prefetch: concurrency + prefetchSurplus }
    const free = concurrency - this.executing.size - this.held.reserved
    return free > 0 ? { kind: 'exact', prefetch: free } : null
  }

  protected read(delivery: Delivery): AttemptCall | Refusal {
    return readAttempt(delivery, this.options)
  }

  /** A task that only newer workers can read has not failed: it is sent again after the upgrade. */
  protected async onMalformed({ correlationId, replyTo }: Delivery, error: AppError): Promise<void> {
    if (isUnknownVersion(error)) return this.#meters.delivery('unknown_version')
    this.#meters.delivery('malformed')
    const { code, message, details } = error
    await this.#tell(answerOf(correlationId, replyTo), failedForGood({ code, message, details }))
  }

  protected take(delivery: Delivery, call: AttemptCall | Refusal): void {
    if (call.kind !== 'attempt') return this.#answer(delivery, call)
    const { attempt, answer } = call
    const held = this.held.find(attempt.attemptId)
    if (held !== undefined) {
      this.#meters.delivery('duplicate')
      return held.attach(delivery)
    }
    const outcome = this.held.ends.get(attempt.attemptId)
    if (outcome === undefined) this.#lineUp(delivery, call)
    else this.#answer(delivery, { kind: 'duplicate', outcome, answer }, logFields(attempt))
  }

  protected override pump(): void {
    this.options.placed?.pump()
    if (this.held.reserved > 0 && this.isTaking && !this.#freezes?.isFrozen()) super.pump()
    if (this.#hasLongAttempts) void this.adjusted()
  }

  protected async execute(running: RunningAttempt): Promise<void> {
    const outcome = await running.run(this)
    this.ended(running)
    if (outcome === null) return this.#meters.delivery('requeued')
    this.held.ends.set(running.key, outcome)
    this.#meters.delivery('acked')
    const end = endOf(outcome)
    this.#meters.finished(end)
    const { logger } = this.options
    // An operator's own failure is news for its user, and no fault of the worker.
    if (end === 'failed' && 'failure' in outcome)
      logger.info({ ...logFields(running.attempt), code: outcome.failure.code }, 'attempt failed')
    else if (logger.isLevelEnabled('debug'))
      logger.debug({ ...logFields(running.attempt), outcome: end }, 'attempt ended')
  }

  protected refuse(reserved: RunningAttempt, reason: 'revoked'): void {
    this.held.release(reserved)
    const { deliveries, answer, attempt } = reserved
    for (const delivery of deliveries) this.#answer(delivery, refusal(reason, answer), logFields(attempt))
  }

  protected giveBack(delivery: Delivery, isLost: boolean): void {
    this.#meters.delivery('requeued')
    if (isLost) delivery.requeue()
    else this.track(returnUnspent(delivery, this.options.publisher))
  }

  #lineUp(delivery: Delivery, call: AttemptCall): void {
    const running = this.held.add(new RunningAttempt(delivery, call, this.options))
    const { placed } = this.options
    if (placed === undefined || !call.isLeasable || call.answer === null) return this.reserve(running)
    const terms = assignmentTermsOf(delivery)
    if (terms !== null) placed.add(running, this, terms.wait_ms)
    else if (placed.capacity && call.attempt.resources) placed.add(running, this, unassignedWaitMs)
    else this.reserve(running)
  }

  get #leases(): number {
    return this.executing.values().filter(({ isLeased }) => isLeased).length
  }

  #tick(): void {
    const { clock, handOverAfterMs } = this.options
    this.#freezes?.isFrozen()
    const oldest = clock.now() - handOverAfterMs * reservedForHandOvers
    this.giveBackWaiting(({ deliveredAt }) => deliveredAt <= oldest)
    // A subscription that failed is tried again.
    void this.adjusted()
  }

  #answer(delivery: Delivery, { kind, outcome, answer }: Refusal, about?: object): void {
    this.#meters.delivery(kind)
    this.track(this.#tell(answer, outcome, about).then((isTold) => delivery[isTold ? 'ack' : 'requeue']()))
  }

  /** Tells an outcome without running anything. Resolves with false when the worker gave up first. */
  async #tell(answer: Answer | null, outcome: AttemptOutcome, about?: object): Promise<boolean> {
    if (answer === null) return true
    const { publisher, worker } = this.options
    const message = outcomeMessage(answer, { worker, startedAt: null }, outcome)
    return (await publisher.deliver(message, about ?? { task_id: answer.taskId })) !== 'abandoned'
  }
}
