import { decodeTaskCall, hasNone, type TaskCall } from '@celeriac/celery'
import type { AppError, Delivery, Instant, JsonObject } from '@celeriac/core'
import type { Loop } from '@celeriac/runtime'
import { Destinations } from '../../destinations.ts'
import { DurableCalls } from '../../durable/durable-calls.ts'
import { findTags } from '../../history/call-input.ts'
import { hasSecrets } from '../../history/shared-outcomes.ts'
import type { WorkerHistory } from '../../history/worker-history.ts'
import { isNewRetry } from '../../failures/retry/retried-identity.ts'
import { identifyReceived } from '../../identity/identify-calls.ts'
import { Limiter } from '../../limits/limiter.ts'
import type { TaskLimitMetrics } from '../../limits/metrics.ts'
import { StoredCall } from '../../limits/stored-call.ts'
import { deleteExpiredResults } from '../../result/expired-results.ts'
import { RevokedFilters, type RevokedFilter } from '../../revocation/call-filter.ts'
import { StoredRevocations } from '../../revocation/stored-revocations.ts'
import { resentHeader } from '../../schedules/scheduled-call.ts'
import { WorkerSchedules } from '../../schedules/worker-schedules.ts'
import { isExpired } from '../delivery/received-task.ts'
import { returnUnstarted } from '../delivery/redelivery.ts'
import { RevokedStamps } from '../node/revoked-stamps.ts'
import type { TaskEvents } from '../node/task-events.ts'
import type { WorkerNode } from '../node/worker-node.ts'
import type { TaskPool } from '../pool/task-pool.ts'
import { WorkerPools } from '../pool/worker-pools.ts'
import { Autoscaler } from './waiting/autoscaler.ts'
import { withBuiltIns } from './app/built-in-tasks.ts'
import { sendAhead, type AheadHost } from './waiting/calls-ahead.ts'
import { DelayedReturn } from './waiting/delayed-return.ts'
import { HeldTasks } from './waiting/held-tasks.ts'
import type { PlainTaskMetrics, TaskMeters } from './metrics.ts'
import { failParked } from './settling/parked-calls.ts'
import { attemptOf, type PlainTask } from './plain-task.ts'
import type { PlainTasksOptions } from './plain-tasks-options.ts'
import { PostponedTasks } from './waiting/postponed-tasks.ts'
import { CrashCounter, isSuspect } from './crash-counter.ts'
import { BrokerLedger } from './lost/broker-ledger.ts'
import { LostCalls } from './lost/lost-calls.ts'
import { StoreLedger } from './lost/store-ledger.ts'
import { OverdueCalls } from './overdue-calls.ts'
import { Quarantine } from './quarantine.ts'
import { ReturnedCalls } from './returned-calls.ts'
import { QueueSlots } from './waiting/queue-slots.ts'
import { RateLimits } from './waiting/rate-limit.ts'
import type { TaskRegistry } from './app/registered-task.ts'
import { ResultWriter } from './settling/result-writer.ts'
import type { RefusalReason, TaskEnd } from './settling/settlement.ts'
import { isUnread } from './settling/settler.ts'
import { TaskRun, type TaskRunDeps } from './task-run.ts'
import { findTimeLimits, type TimeLimits } from './time-limits.ts'

export interface PlainWorkerOptions extends WorkerNode, PlainTasksOptions {
  readonly concurrency: number
  readonly events: TaskEvents
  readonly metrics: PlainTaskMetrics
  readonly meters: TaskMeters
  readonly history: WorkerHistory
  readonly limitMetrics: TaskLimitMetrics
}

/**
 * Runs the plain tasks of one node, from any number of queues.
 * - A task that is expired, revoked or unknown is refused.
 * - A task that is not due, or beyond its rate limit, goes back to the broker. For less than a second it is scheduled here.
 * - A task with limits across the fleet goes to the `Limiter`, which borrows slots in turn with the other tasks.
 * - A task is known by its id and its number of retries, and runs once at a time. A repeated delivery is attached to it,
 *   or answered when the task has ended here or the result backend knows its end.
 */
export class PlainWorker extends QueueSlots<PlainWorkerOptions> {
  readonly held = new HeldTasks(this.options.worker, () => this.options.aheadSender?.recall())
  readonly revocations = new StoredRevocations(this.options, () =>
    this.revoke(
      ({ id, deliveries }) => this.options.revoked.findCovering(id, deliveries) !== undefined,
      false,
    ),
  )
  readonly tasks: TaskRegistry = withBuiltIns(
    this.options.app.tasks,
    () => this.#deps,
    (name) => this.durable?.findTask(name) ?? null,
  )
  readonly rates = new RateLimits()
  readonly stamps = new RevokedStamps()
  readonly #filters = new RevokedFilters()
  /** Remote control sets these by the name of a task. They hold for later runs whose call sets none. */
  readonly timeLimits = new Map<string, TimeLimits>()
  readonly autoscaler =
    this.options.autoscale && new Autoscaler(this, this.options.clock, this.options.autoscale)
  readonly overdue = new OverdueCalls({
    ...this.options,
    listUnlimited: () =>
      this.executing
        .values()
        .filter((each) => findTimeLimits(each, this.timeLimits.get(each.name), this.options).hard === null),
  })
  #cleanUp: Loop | undefined
  readonly #pools = new WorkerPools(this.options)
  readonly #postponed = new PostponedTasks()
  readonly #quarantine =
    this.options.quarantine && new Quarantine(this.options.quarantine, this.options, this.options.app)
  readonly #deps: TaskRunDeps = {
    ...this.options,
    tasks: this.tasks,
    isInline: (errback) => this.tasks.find(errback.task)?.takesFailure === true,
    delays: new DelayedReturn(this.options),
    destinations: this.#createDestinations(this.options.topology.prefix),
    endHolds: (replaced, outcome) => this.limiter?.endHolds(replaced, outcome),
    endResumedHolds: (call, end) => this.limiter?.updateResumedHolds(call, end),
    park: async (received) => this.#quarantine?.park(received),
    returnUncounted: (received) => this.#crashes?.returnUncounted(received),
    writer: new ResultWriter(this.options.app.backend, this.options.patience),
    onExecuted: (received, durationMs) => {
      this.options.meters.executed(received, durationMs)
      if (received.startedAt !== null) this.overdue.noteEnded(received, durationMs)
      this.free(received)
    },
    onEnded: (received, outcome) => {
      this.ended(received)
      this.#lostCalls?.forget(received, outcome === 'failed')
      this.options.meters.finished(received, outcome)
      this.durable?.onEnded(received, outcome)
      if (outcome !== 'returned' && outcome !== 'rejected' && outcome !== 'waiting')
        this.held.remember(received)
    },
  }
  readonly #crashes: CrashCounter | undefined = this.options.countsCrashes
    ? new CrashCounter(
        this.held,
        this.#deps,
        this.#quarantine !== undefined || this.options.app.settler !== undefined,
      )
    : undefined
  readonly #returned = new ReturnedCalls(this.#deps, this.#quarantine, this.#crashes)
  readonly limiter: Limiter | undefined =
    this.options.app.limits &&
    new Limiter(this.options.app.limits, {
      ...this.options,
      held: this.held,
      delays: this.#deps.delays,
      destinations: this.#deps.destinations,
      delayQueueType: this.options.app.delayQueueType ?? 'quorum',
      metrics: this.options.limitMetrics,
      queues: () => this.queues,
      isStopping: () => this.isStopping,
      isTaking: (queue) => this.isServing(queue),
      receive: (delivery) => {
        const parked = this.#returned.parkIfSpent(delivery)
        return parked === null ? this.receive(delivery) : this.track(parked)
      },
      returnSlots: (queue, count) => this.returnSlots(queue, count),
      pump: () => this.pump(),
      start: (received) => {
        received.state = 'active'
        this.occupy(received)
      },
      free: (received) => this.free(received),
      giveBack: (received) => this.#giveBackCall(received),
      hasSecrets: (received) => isUnread(received.call) || hasSecrets(received, this.options.history),
      answer: (received, outcome) => this.#endUnrun(received, outcome),
      track: (work) => this.track(work),
    })
  readonly durable: DurableCalls | undefined =
    this.options.app.limits &&
    this.limiter &&
    new DurableCalls(this.options.app.limits, this.limiter, this.revocations, this.#deps)
  readonly #lostCalls: LostCalls | undefined = this.#createLostCalls()
  readonly schedules = new WorkerSchedules({ ...this.options, destinations: this.#deps.destinations })

  get queues(): readonly string[] {
    return this.isStopping ? [] : [...this.subscriptions.keys()]
  }

  /** At most so many deliveries are held per queue. */
  get prefetch(): number {
    return this.concurrency * (this.options.prefetchMultiplier ?? 4)
  }

  /** The limits that apply to every task, under the names of Celery's `inspect stats`. */
  get poolLimits(): JsonObject {
    const { softTimeLimit, timeLimit } = this.options
    const maxTasks = this.#pools.all.find(({ maxTasksPerChild }) => maxTasksPerChild)?.maxTasksPerChild
    return { 'max-tasks-per-child': maxTasks ?? 'N/A', timeouts: [softTimeLimit ?? 0, timeLimit ?? 0] }
  }

  get pids(): readonly number[] {
    return this.#pools.all.flatMap(({ children }) => children)
  }

  /** The tasks that are not due, as Celery's `inspect scheduled` shows them: those held here and those sent back to wait. */
  scheduled(): readonly JsonObject[] {
    const held = this.held.all('scheduled').map((received) => received.scheduledInfo())
    return [...held, ...this.#postponed.list(this.options.clock.now())]
  }

  async start(): Promise<void> {
    if (this.options.borrowsServices !== true) await this.options.app.backend.start()
    await this.limiter?.checkStore()
    this.options.app.settler?.keys.start(() => void this.adjusted())
    await this.durable?.start()
    await this.revocations.start()
    this.options.app.outbox?.start()
    this.#cleanUp = deleteExpiredResults(this.options.app.backend, this.options.clock, this.options.logger)
    await this.options.app.hooks?.start({ name: this.options.worker })
    await this.resize(this.concurrency)
    await this.#deps.delays.declare(this.#deps.destinations)
    if (this.options.usesCeleryDelays === true) await this.#createDestinations('').declareDelayQueues()
    for (const queue of this.options.queues) await this.addQueue(queue)
    this.#lostCalls?.start()
  }

  /** Declares the queue if it is not there, and consumes it. Rejects with BROKER_UNAVAILABLE. */
  async addQueue(queue: string): Promise<void> {
    if (this.isStopping || this.subscriptions.has(queue)) return
    await this.onMissing(queue)
    await this.consume(queue)
    await this.limiter?.addQueue(queue)
  }

  /** Ends the pools and the backend, once the worker is drained. */
  async close(): Promise<void> {
    await Promise.all(this.#pools.all.map((pool) => pool.stop()))
    await this.#quarantine?.stop()
    await this.running.stop()
    this.overdue.stop()
    await this.#lostCalls?.stop()
    // A large backlog of expired results must not hold up the stop.
    void this.#cleanUp?.stop()
    await this.limiter?.close()
    await this.revocations.stop()
    const { app, worker, logger, borrowsServices } = this.options
    await app.hooks?.stop({ name: worker }, logger)
    if (borrowsServices === true) return
    await app.limits?.stop()
    await app.outbox?.stop()
    await app.backend.stop()
  }

  /** Runs more or fewer tasks at a time. Those that run are not touched. */
  async resize(concurrency: number): Promise<void> {
    this.concurrency = Math.max(1, concurrency)
    this.pump()
    await Promise.all(this.#pools.all.map((pool) => pool.resize(this.concurrency)))
    await this.adjusted()
  }

  /** Refuses the calls that these filters cover, now and when they arrive. */
  revokeByFilters(filters: readonly RevokedFilter[], terminate: boolean): void {
    if (filters.length === 0) return
    this.#filters.add(filters)
    this.revoke(({ call, queue }) => this.#isRevokedByContent(call, queue), terminate)
  }

  #createLostCalls(): LostCalls | undefined {
    const { app, hasEnded } = this.options
    if (hasEnded === undefined) return undefined
    const [journal, link] = [app.limits?.journal, this.limiter?.leaseDeps.link]
    return new LostCalls({
      ...this.options,
      hasEnded,
      // A Redis broker is also a limit store, so only RabbitMQ can be without one.
      createLedger: (instance) =>
        journal?.isAvailable === true && link !== undefined
          ? new StoreLedger(instance, { ...this.options, journal, link })
          : new BrokerLedger(instance, this.options),
      canReport: () => app.settler?.isAlive !== false,
      queues: () => this.queues,
      fail: (delivery, startedAt) => this.#failLost(delivery, startedAt),
      track: (work) => this.track(work),
    })
  }

  #failLost(delivery: Delivery, startedAt: Instant): Promise<void> {
    const call = this.read(delivery)
    const task = this.tasks.find(call.task)
    const lost = task === null ? this.held.holdUnrun(delivery, call) : this.held.hold(delivery, call, task)
    this.held.withdraw(lost)
    lost.startedAt = startedAt
    lost.acknowledge('ack')
    const settled = new TaskRun(lost, this.#deps).settle({ kind: 'lost', detail: 'its worker has gone' })
    this.track(settled)
    return settled
  }

  #createDestinations(prefix: string): Destinations {
    const { delayQueueType = 'quorum', queueDeclarations: declarations = new Map() } = this.options.app
    return new Destinations({ ...this.options, prefix, delayQueueType, declarations })
  }

  #isRevokedByContent(call: TaskCall, queue: string): boolean {
    if (this.options.app.settler?.revokedByApplication.has(call.id) === true) return true
    return this.stamps.has(call) || this.#filters.covers(call, queue, this.#findTags)
  }

  readonly #findTags = (call: TaskCall): string[] | undefined => findTags(call, this.options.history.policies)

  protected override async onMissing(queue: string): Promise<void> {
    await this.#deps.destinations.prepareQueue(queue)
    await this.durable?.addQueue(queue)
  }

  protected read(delivery: Delivery): TaskCall {
    return identifyReceived(decodeTaskCall(delivery, this.options.app.codec), delivery.body)
  }

  protected async onMalformed(delivery: Delivery, error: AppError): Promise<void> {
    this.options.metrics.malformed.inc()
    await this.onPoison(delivery, error)
  }

  protected override async onPoison(delivery: Delivery, error: AppError): Promise<void> {
    await failParked(delivery, error, this.#deps)
    return this.options.history.recordMalformed(delivery, error)
  }

  protected take(delivery: Delivery, call: TaskCall): void {
    // The key is built once, so that all lookups share its hash.
    const key = attemptOf(delivery, call)
    if (this.held.isRepeated(delivery, call, key)) return this.#onRepeated(delivery, call)
    const screened = this.#returned.screen(delivery, call)
    if (screened === null) return this.#accept(delivery, call, key)
    this.track(
      screened.then((isSettled) => {
        if (isSettled) return
        if (this.isTaking) this.#accept(delivery, call, key)
        else this.giveBack(delivery)
      }),
    )
  }

  #onRepeated(delivery: Delivery, { task, id }: TaskCall): void {
    this.options.metrics.duplicates.inc()
    if (!delivery.redelivered)
      this.options.logger.warn({ task, task_id: id }, 'a call repeats one that has not ended; it runs once')
  }

  #accept(delivery: Delivery, call: TaskCall, key: string): void {
    const { revoked, clock } = this.options
    if (revoked.findCovering(call.id, [delivery]) || this.#isRevokedByContent(call, delivery.queue))
      return this.#refuseCall(delivery, call, 'revoked')
    // A call that holds its key for its replacement has started in time.
    if (isExpired(call, clock) && !StoredCall.of(delivery)?.note.replaced)
      return this.#refuseCall(delivery, call, 'expired')
    const task = this.options.app.settler?.accepts(delivery) === false ? null : this.tasks.find(call.task)
    if (this.durable?.awaitsOtherCode(task, call, delivery)) return this.#leave(this.durable, delivery, call)
    if (task === null) return this.#refuseCall(delivery, call, 'unknown')
    const received = this.held.hold(delivery, call, task, key)
    // A stored call has been through all of the following before.
    if (StoredCall.of(delivery) !== undefined) return this.#enqueue(received)
    const waitMs = call.eta === null ? 0 : Date.parse(call.eta) - clock.now()
    if (waitMs > 0) this.track(this.#postpone(received, waitMs, 'eta'))
    else this.#admit(received)
  }

  protected override fillAnySlot(): boolean {
    if (super.fillAnySlot()) return true
    const { aheadSender, queueConcurrency = {} } = this.options
    // A slot that passes from call to call is never free, so others must have no claim on it.
    if (aheadSender && !this.limiter?.wantsSlot && !this.#crashes?.hasSuspect && hasNone(queueConcurrency))
      sendAhead(aheadSender, this.#aheadHost)
    return false
  }

  readonly #aheadHost: AheadHost = {
    held: this.held,
    isClear: (received) => {
      const { call, task } = received
      return (
        received.limited === null &&
        received.returns === 0 &&
        call.expires === null &&
        call.headers[resentHeader] !== true &&
        !isNewRetry(received) &&
        !this.revocations.needsLookUp(received) &&
        task.accepts?.(call.args, call.kwargs, call.headers) !== false
      )
    },
    start: (received) => {
      received.isAhead = true
      this.occupy(received)
      if (received.isTerminated) received.terminate()
    },
    pump: () => this.pump(),
  }

  protected execute(received: PlainTask): void | Promise<void> {
    if (received.isAhead) return this.#run(received, this.#pools.find(received.task))
    const { limited, call, deliveries } = received
    // A call from the limit store was checked when it was claimed.
    const hasExpired =
      isExpired(call, this.options.clock) && (limited === null || !StoredCall.of(deliveries[0]))
    if (limited !== null && this.lacksSlot(received))
      return limited.start(() => {
        this.free(received)
        this.#giveBackCall(received)
      })
    if (limited !== null)
      return limited.start(() => (hasExpired ? this.#expire(received) : this.#startUnlessRevoked(received)))
    if (hasExpired) return this.#expire(received)
    const needsCheck = this.revocations.needsLookUp(received) || isNewRetry(received)
    return needsCheck ? this.#startUnlessRevoked(received) : this.#start(received)
  }

  #giveBackCall(received: PlainTask): void {
    this.held.release(received)
    for (const delivery of received.deliveries) this.giveBack(delivery)
  }

  #expire(received: PlainTask): void {
    this.free(received)
    this.refuse(received, 'expired')
  }

  /** A task that has waited at the broker may have outwaited every worker that heard of its revocation. */
  async #startUnlessRevoked(received: PlainTask, hasTurn = false): Promise<void> {
    const { id, call, deliveries } = received
    if (this.revocations.needsLookUp(received)) await this.revocations.lookUp(received)
    const isRevoked =
      this.options.revoked.findCovering(id, deliveries) !== undefined ||
      this.#isRevokedByContent(call, received.queue)
    const isSecond =
      !isRevoked && isNewRetry(received) && (await this.#deps.history.failures?.claim(call)) === false
    if (!isRevoked && !isSecond) return this.#start(received, hasTurn)
    this.free(received)
    this.refuse(received, 'revoked')
  }

  #start(received: PlainTask, hasTurn = false): void | Promise<void> {
    const turn = hasTurn ? null : this.#crashes?.admit(received, () => this.isOverbooked(received.queue))
    if (turn)
      return turn.then((isHere) => (isHere ? this.#startUnlessRevoked(received, true) : this.#drop(received)))
    if (received.returns === 0 && received.call.headers[resentHeader] !== true)
      return this.#run(received, this.#pools.find(received.task))
    return received.task.options.deduplicate === false
      ? this.#runAgain(received)
      : this.#runUnlessEnded(received)
  }

  protected refuse(received: PlainTask, reason: RefusalReason): void {
    this.#endUnrun(received, { kind: 'refused', reason })
  }

  #endUnrun(received: PlainTask, end: TaskEnd): void {
    this.held.withdraw(received)
    const settle = (): Promise<void> => new TaskRun(received, this.#deps).settle(end)
    this.track(this.durable?.endUnrun(received, end, settle) ?? settle())
  }

  protected giveBack(delivery: Delivery, isLost = false): void {
    const { broker, publisher, patience } = this.options
    this.track(
      returnUnstarted(delivery, publisher, !isLost && !patience.isAbandoned && broker.state === 'open'),
    )
  }

  #refuseCall(delivery: Delivery, call: TaskCall, reason: RefusalReason): void {
    this.refuse(this.held.holdUnrun(delivery, call), reason)
  }

  #leave(durable: DurableCalls, delivery: Delivery, call: TaskCall): void {
    const received = this.held.holdUnrun(delivery, call)
    this.held.withdraw(received)
    this.track(durable.leave(received).then((end) => new TaskRun(received, this.#deps).settle(end)))
  }

  /** Lets in a task that is due, as soon as its rate limit allows. */
  #admit(received: PlainTask): void {
    const { call, task } = received
    const { events, clock } = this.options
    if (events.isWanted(task)) events.send('task-received', call.id, received.describeReceipt())
    const turn = this.rates.take(task, clock.now())
    if (turn.kind === 'now') return this.#enqueue(received)
    if (turn.kind === 'hold') return this.#schedule(received, turn.waitMs, () => this.#enqueue(received))
    // The wait is rounded up, because a task that comes back early would lose its place.
    this.track(this.#postpone(received, Math.ceil(turn.waitMs / 1_000) * 1_000, 'rate_limit'))
  }

  #enqueue(received: PlainTask): void {
    this.extra?.noteDue(received)
    if (this.limiter?.tryAdmit(received) === true) return
    if (this.#crashes === undefined || !isSuspect(received.deliveries[0])) return this.reserve(received)
    // It runs alone, and must not wait for a slot behind the task that kills the worker.
    received.state = 'active'
    this.occupy(received)
  }

  async #postpone(received: PlainTask, waitMs: number, reason: 'eta' | 'rate_limit'): Promise<void> {
    const { clock, metrics } = this.options
    this.held.withdraw(received)
    // It is noted before it is sent, so that it is shown while the broker takes its time.
    if (reason === 'eta') {
      this.#postponed.add(received.id, clock.now() + waitMs, received.scheduledInfo())
      this.options.history.recordWaiting(received)
    }
    const report = await this.#deps.delays.sendHeld(received, waitMs)
    if (report === 'confirmed') metrics.delayed.inc({ reason })
    else this.#postponed.delete(received.id)
    if (report === 'unroutable') return this.#schedule(received, waitMs, () => this.#admit(received))
    this.held.release(received)
    received.acknowledge(report === 'confirmed' ? 'ack' : 'requeue')
  }

  #schedule(received: PlainTask, waitMs: number, then: () => void): void {
    received.state = 'scheduled'
    if (this.isStopping) this.giveBackWaiting((each) => each === received)
    else received.cancelTimer = this.options.clock.after(waitMs, then)
  }

  /** A call may have ended before its worker could acknowledge it, or before a schedule resent it. */
  async #runUnlessEnded(received: PlainTask): Promise<void> {
    const acknowledgement = await new TaskRun(received, this.#deps).repeatStoredEnd()
    if (acknowledgement === null) return this.#runAgain(received)
    received.acknowledge(acknowledgement)
    if (acknowledgement === 'ack') this.options.metrics.duplicates.inc()
    this.#drop(received)
  }

  #drop(received: PlainTask): void {
    this.free(received)
    this.held.release(received)
  }

  #runAgain(received: PlainTask): void | Promise<void> {
    const pool = this.#pools.find(received.task)
    // Children do not know the built-in tasks.
    const canKillWorker = pool.isolation !== 'process' && this.options.app.tasks.find(received.name) !== null
    if (this.#quarantine === undefined || !canKillWorker || received.returns === 0)
      return this.#run(received, pool)
    return this.#quarantine.run(received, pool, (chosen) => this.#run(received, chosen))
  }

  #run(received: PlainTask, pool: TaskPool): void | Promise<void> {
    // The worker may have been aborted while the task waited for the backend or for a child process.
    if (this.options.patience.isAbandoned) {
      this.free(received)
      return new TaskRun(received, this.#deps).settle({ kind: 'killed', reason: 'handed_back' })
    }
    this.overdue.noteRunning()
    // The limit store keeps the leader of a group until it ends, and fails it if its worker is lost.
    if (!received.limited?.group) this.#lostCalls?.watch(received)
    const limits = findTimeLimits(received, this.timeLimits.get(received.name), this.options)
    const inner = this.durable?.guard(received, pool) ?? pool
    return new TaskRun(received, this.#deps).run(received.limited?.guard(inner, limits.hard) ?? inner, limits)
  }
}
