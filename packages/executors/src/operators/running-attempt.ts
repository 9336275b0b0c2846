import { encodeProgress, encodeReturned, encodeStarted, operatorTaskName } from '@celeriac/contracts/messages'
import {
  lockTermMs,
  messageOf,
  traceFields,
  type AttemptListener,
  type AttemptOutcome,
  type Delivery,
  type Executor,
  type ResourceGrant,
  type Instant,
  type JsonObject,
  type OperatorAttempt,
  type OutgoingMessage,
  type TaskProgress,
  type LogLine,
} from '@celeriac/core'
import { ReceivedTask, returnUnspent, type WorkerNode } from '@celeriac/queue/worker'
import { activeTracer, startRunSpan } from '@celeriac/runtime'
import { endOf, explainRefusal, outcomeMessage, pollNoteOf } from './outcome-message.ts'
import { failedForGood, type Answer, type AttemptCall } from './read-attempt.ts'

/** Where the output of attempts goes. @internal */
export interface LogSink {
  /** The attempt has started, so its log can be prepared meanwhile. Must not throw and must not block. */
  begin?(attempt: OperatorAttempt): void
  /** Takes lines of an attempt, in order. Must not throw and must not block. */
  append(attempt: OperatorAttempt, lines: readonly LogLine[]): void
  /**
   * Resolves when everything appended for the attempt can be read; no more lines follow. Never rejects: a log that
   * cannot be written does not change the outcome. `pollNote` is given if the attempt answered "not yet".
   */
  close(attempt: OperatorAttempt, pollNote?: string): Promise<void>
}

/** Forgets all output. @internal */
export const noLogs: LogSink = { append: () => {}, close: () => Promise.resolve() }

export interface AttemptDeps extends WorkerNode {
  readonly executor: Executor
  readonly logs: LogSink
  /** An attempt is handed over when its first delivery is this old. */
  readonly handOverAfterMs: number
}

interface AttemptOwner {
  /** An attempt is handed over, and its deliveries are about to be acked. */
  onLeased(): void
  /** The executor is done with the attempt, so its slot is free. */
  onExecuted(attempt: RunningAttempt, durationMs: number): void
}

const startedDelayMs = 20
/** An attempt sends at most two PROGRESS messages a second. */
const progressIntervalMs = 500
/** A log takes this long to close only if the store does not answer. */
const slowLogMs = 15_000

function blameStore(outcome: AttemptOutcome): AttemptOutcome {
  if (outcome.status !== 'failed' || outcome.failure.code !== 'TASK_TIMED_OUT') return outcome
  const message = `${outcome.failure.message}; the artifact store did not answer, and waiting for it counts against the limit`
  return { ...outcome, failure: { ...outcome.failure, message } }
}

/**
 * An attempt from its start to the ack of its delivery:
 *   executing ── outcome ──▶ log closed ──▶ result published and confirmed ──▶ every delivery acked
 *       ├─ handed over ──▶ STARTED leased confirmed ──▶ every delivery acked, the attempt goes on
 *       └─ handed back ──▶ outcome (not told) ──▶ every delivery requeued; leased: RETURNED published instead
 * - A repetition is harmless: each attempt has its own place for output, and the engine ignores a second result.
 * - Brokers take back a delivery that is unacked for too long (RabbitMQ: 30 minutes). Before that the attempt is handed over
 *   to the lease of this worker. If the worker dies before the confirm, the broker delivers again. If it dies after it,
 *   the engine knows of the lease and misses its renewal.
 * - A placed attempt is handed over before it begins, because no broker would deliver its assignment again.
 * - So is an attempt with a lock. It begins with the first renewal of the lock, and is handed back when they cease.
 * - STARTED and PROGRESS are sent only for attempts that outlast `startedDelayMs`. The result carries the moment of the
 *   start, so for a short attempt each would be a message and a database write that nobody can see in time.
 */
export class RunningAttempt extends ReceivedTask {
  readonly id = this.key
  readonly name = operatorTaskName
  attempt: OperatorAttempt
  readonly answer: Answer | null
  readonly deliveredAt: Instant
  /** The engine was told of its start and counts on it, so heartbeats renew its lease. */
  isInFlight = false
  /** No delivery guards it any more. */
  isLeased = false
  readonly #deps: AttemptDeps
  readonly #isLeasable: boolean
  #isPlaced = false
  #isHandedBack = false
  #isAborted = false
  #handingOver: Promise<void> | null = null
  #cancelReason: string | null = null
  #isExecuting = true
  #progress: TaskProgress | null = null
  #progressToldAt = Number.NEGATIVE_INFINITY
  #cancelStarted?: () => void
  #cancelProgress: (() => void) | null = null
  #cancelLockTerm?: () => void
  #endLockWait?: () => void

  constructor(delivery: Delivery, { attempt, answer, isLeasable }: AttemptCall, deps: AttemptDeps) {
    super(attempt.attemptId, delivery, deps.worker)
    this.attempt = attempt
    this.answer = answer
    this.deliveredAt = deps.clock.now()
    this.#deps = deps
    this.#isLeasable = isLeasable
  }

  override info(): JsonObject {
    const { runId, operatorId, attempt } = this.attempt
    return {
      ...super.info(),
      args: [],
      kwargs: { run_id: runId, operator_id: operatorId, attempt },
      delivery_info: { exchange: '', routing_key: this.queue, priority: 0, redelivered: false },
      worker_pid: process.pid,
    }
  }

  place(grant: ResourceGrant | null): void {
    this.#isPlaced = true
    if (grant !== null) this.attempt = { grant, ...this.attempt }
  }

  /** Leases the attempt and gives it back unstarted. The engine then places a new one, which costs no retry. */
  async returnToEngine(): Promise<void> {
    if (!(await this.#lease())) return this.acknowledge('requeue')
    this.acknowledge('ack')
    await this.#tellReturned()
  }

  renewLock(forMs: number): void {
    if (this.#cancelLockTerm === undefined || !this.#isExecuting) return
    this.#limitLock(forMs)
    this.#endLockWait?.()
  }

  terminate(): void {
    this.#cancel('revoked')
  }

  /** The engine is told when a leased attempt is handed back. After an abort it finds out when the lease expires. */
  handBack(isAborted: boolean): void {
    this.#isHandedBack = true
    this.#isAborted = isAborted
    this.#cancel(isAborted ? 'the worker was aborted' : 'the worker is stopping')
  }

  /** Resolves when its deliveries are settled: with the outcome that was told, or null if it went back. Never rejects. */
  async run(owner: AttemptOwner): Promise<AttemptOutcome | null> {
    const { clock, logs, publisher } = this.#deps
    const beganAt = clock.now()
    const cancelHandOver = this.#scheduleHandOver(beganAt, owner)
    const ended = await (this.#isPlaced || this.attempt.lock ? this.#executeLeased(owner) : this.#execute())
    this.#isExecuting = false
    this.#cancelStarted?.()
    this.#cancelProgress?.()
    cancelHandOver?.()
    this.#cancelLockTerm?.()
    owner.onExecuted(this, clock.now() - (this.startedAt ?? beganAt))
    const endedAt = clock.now()
    await logs.close(this.attempt, pollNoteOf(ended))
    const outcome = clock.now() - endedAt < slowLogMs ? ended : blameStore(ended)
    // What the engine hears last must be the end, and who guards the attempt must be settled by then.
    if (this.#handingOver !== null) await this.#handingOver
    if (this.#goesBack(outcome)) await this.#tellReturned()
    else if (this.answer === null || (await this.#tell(this.answer, outcome))) {
      this.acknowledge('ack')
      return outcome
    }
    await Promise.all(this.deliveries.map((delivery) => returnUnspent(delivery, publisher)))
    return null
  }

  /**
   * A failure during a stop may be the work of the same signal, as when it ended a program that the operator had started.
   * Only another run can tell, and that costs no retry. A success, a time limit and a fault of the input are told.
   */
  #goesBack(outcome: AttemptOutcome): boolean {
    const isSuspect = this.isWorkerStopping && this.#cancelReason === null
    if (outcome.status === 'revoked') return this.#isHandedBack || isSuspect
    return (
      isSuspect &&
      outcome.status === 'failed' &&
      outcome.retryable &&
      outcome.failure.code !== 'TASK_TIMED_OUT'
    )
  }

  #cancel(reason: string): void {
    this.#cancelReason = reason
    this.#endLockWait?.()
    const { executor } = this.#deps
    if (this.#isHandedBack && executor.handBack !== undefined) executor.handBack(this.id, reason)
    else executor.cancel(this.id, reason)
  }

  #limitLock(forMs: number): void {
    const { clock, logs } = this.#deps
    this.#cancelLockTerm?.()
    this.#cancelLockTerm = clock.after(forMs, () => {
      if (this.#cancelReason !== null) return
      const text = `no scheduler has renewed the lock ${this.attempt.lock}, so the attempt is stopped and will run again`
      if (this.startedAt !== null) logs.append(this.attempt, [{ at: clock.now(), stream: 'system', text }])
      this.handBack(false)
    })
  }

  async #executeLeased(owner: AttemptOwner): Promise<AttemptOutcome> {
    const locked = this.attempt.lock ? new Promise<void>((end) => (this.#endLockWait = end)) : null
    if (locked !== null) this.#limitLock(lockTermMs)
    // mutation point: assignment-not-leased
    if (!(await this.#lease())) this.handBack(this.#isAborted)
    else {
      // A heartbeat that listed it earlier would make the engine believe that a delivery guards it.
      this.isInFlight = true
      owner.onLeased()
      this.acknowledge('ack')
    }
    if (locked !== null && this.#cancelReason === null) await locked
    return this.#execute()
  }

  /** Resolves with whether the broker has the news that the lease guards the attempt. */
  async #lease(): Promise<boolean> {
    if (this.answer === null) return false
    const message = encodeStarted(this.answer.taskId, this.answer.replyTo, this, true)
    this.isLeased = (await this.#deps.publisher.deliver(message, logFields(this.attempt))) === 'confirmed'
    return this.isLeased
  }

  #execute(): Promise<AttemptOutcome> {
    const tracer = activeTracer()
    if (tracer === null) return this.#runExecutor()
    const { runId, operatorId, algoName, attempt } = this.attempt
    const span = startRunSpan(tracer, this.deliveries[0], {
      'celery.hostname': this.worker,
      'celeriac.run_id': runId,
      'celeriac.operator_id': operatorId,
      'celeriac.algorithm': algoName,
      'celeriac.attempt': attempt,
    })
    this.attempt = { ...this.attempt, trace: span.context }
    return span.run(async () => {
      const outcome = await this.#runExecutor()
      const end = endOf(outcome)
      const error = end === 'failed' && 'failure' in outcome ? outcome.failure.code : undefined
      span.end({ error, attributes: { 'celeriac.outcome': end } })
      return outcome
    })
  }

  async #runExecutor(): Promise<AttemptOutcome> {
    const { executor, logs } = this.#deps
    const { attempt } = this
    const listener: AttemptListener = {
      onStarted: () => this.#onStarted(),
      onProgress: (progress) => this.#onProgress(progress),
      onLog: (lines) => logs.append(attempt, lines),
    }
    try {
      // Only a task that was delivered before can have been started by another worker.
      const isRepeated = this.deliveries.some((delivery) => delivery.redelivered)
      const adopted = isRepeated ? await executor.adopt(attempt, listener) : null
      // A cancel that came while the executor looked for the attempt found nothing to end.
      const reason = this.#cancelReason
      if (reason !== null && adopted === null) return { status: 'revoked', reason }
      if (reason !== null) this.#cancel(reason)
      return await (adopted ?? executor.run(attempt, listener)).outcome
    } catch (error) {
      this.#deps.logger.error({ ...logFields(attempt), err: error }, 'the executor broke its contract')
      return failedForGood({ code: 'INTERNAL_ERROR', message: messageOf(error) })
    }
  }

  /** Resolves with false when the worker gave up before the broker had the result. */
  async #tell(answer: Answer, outcome: AttemptOutcome): Promise<boolean> {
    const { publisher, logger } = this.#deps
    const about = logFields(this.attempt)
    const message = outcomeMessage(answer, this, outcome)
    // mutation point: result-acked-first (this.deliveries)
    const report = await publisher.deliver(message, about)
    const failure = report === 'unroutable' ? explainRefusal(message) : null
    if (failure !== null) return this.#tell(answer, failure)
    if (report === 'unroutable')
      logger.warn(
        { ...about, reply_to: answer.replyTo },
        'nobody waits for the result any more; it is dropped',
      )
    // Nobody delivers a leased attempt again, so its result is worth a last try.
    return report !== 'abandoned' || (this.isLeased && (await this.#offer(message)))
  }

  async #tellReturned(): Promise<void> {
    const { answer } = this
    if (!this.isLeased || answer === null) return
    const isTold = await this.#offer(encodeReturned(answer.taskId, answer.replyTo, this))
    if (!isTold)
      this.#deps.logger.warn(logFields(this.attempt), 'a leased attempt ends untold; its lease will expire')
  }

  async #offer(message: OutgoingMessage): Promise<boolean> {
    return !this.#isAborted && (await this.#deps.publisher.offer(message))
  }

  #scheduleHandOver(now: Instant, owner: AttemptOwner): (() => void) | null {
    const { handOverAfterMs, clock } = this.#deps
    const { answer, deliveredAt } = this
    if (!this.#isLeasable || this.#isPlaced || this.attempt.lock || answer === null) return null
    // A clock that jumped meanwhile must not put it off.
    const ageMs = Math.max(0, now - deliveredAt)
    return clock.after(Math.max(0, handOverAfterMs - ageMs), () => {
      this.#handingOver = this.#handOver(owner)
    })
  }

  async #handOver(owner: AttemptOwner): Promise<void> {
    const { logger } = this.#deps
    this.isInFlight = true
    this.#cancelStarted?.()
    // mutation point: hand-over-acks-first (this.deliveries)
    const isLeased = await this.#lease()
    // When no engine has heard of the lease, the delivery stays the guard.
    if (!isLeased) return
    owner.onLeased()
    this.acknowledge('ack')
    logger.info(logFields(this.attempt), 'a long attempt is handed over from its delivery to a lease')
  }

  #onStarted(): void {
    this.startedAt = this.#deps.clock.now()
    this.#cancelStarted = this.#deps.clock.after(startedDelayMs, () => this.#tellStarted())
    if (this.#isExecuting) this.#deps.logs.begin?.(this.attempt)
  }

  #tellStarted(): void {
    const { publisher } = this.#deps
    const { answer } = this
    if (this.isInFlight || answer === null) return
    this.isInFlight = true
    this.#cancelStarted?.()
    void publisher.send(encodeStarted(answer.taskId, answer.replyTo, this))
  }

  #onProgress(progress: TaskProgress): void {
    if (!this.#isExecuting || this.answer === null) return
    this.#progress = progress
    if (this.#cancelProgress !== null) return
    // The wait is no longer than the interval, also when the clock was set back.
    const since = (moment: number): number => Math.max(0, this.#deps.clock.now() - moment)
    const waitMs = Math.max(
      progressIntervalMs - since(this.#progressToldAt),
      startedDelayMs - since(this.startedAt ?? Number.NEGATIVE_INFINITY),
    )
    if (waitMs <= 0) return this.#tellProgress()
    this.#cancelProgress = this.#deps.clock.after(waitMs, () => this.#tellProgress())
  }

  #tellProgress(): void {
    const { publisher, clock } = this.#deps
    const { answer } = this
    this.#cancelProgress = null
    if (answer === null || this.#progress === null) return
    this.#tellStarted()
    this.#progressToldAt = clock.now()
    void publisher.send(encodeProgress(answer.taskId, answer.replyTo, this, this.#progress))
  }
}

/** How the log names an attempt. @internal */
export const logFields = (attempt: OperatorAttempt): Readonly<Record<string, string | number>> => ({
  run_id: attempt.runId,
  operator_id: attempt.operatorId,
  attempt: attempt.attempt,
  task_id: attempt.attemptId,
  ...traceFields(attempt.trace),
})
