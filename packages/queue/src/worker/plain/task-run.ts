import {
  addToChord,
  exceptionOf,
  exceptionRepr,
  planApply,
  pythonRepr,
  toTaskError,
  type ResultTuple,
  type SignatureDict,
  type SignatureOptions,
  type TaskFailure,
  type TaskValue,
} from '@celeriac/celery'
import { maskedValue, messageOf, traceFields } from '@celeriac/core'
import { activeTracer, errorTypeOf, startRunSpan, type Logger, type Span } from '@celeriac/runtime'
import { endReplacedCalls } from '../../failures/replaced-ends.ts'
import { isInFlow } from '../../limits/resumed-holds.ts'
import { hidePrivateOutcome, isSensitiveCall } from '../../history/shared-outcomes.ts'
import type { WorkerHistory } from '../../history/worker-history.ts'
import { identifyChild, joinCall } from '../../identity/identify-canvas.ts'
import { findOwnEnd, identifyResult } from '../../result/own-results.ts'
import { isSharedBackend } from '../../result/revocation-records.ts'
import { Abandoned } from '../delivery/patience.ts'
import type { TaskEvents } from '../node/task-events.ts'
import type { JobEnd, JobHost, TaskPool } from '../pool/task-pool.ts'
import { failureOf } from './handler-outcome.ts'
import type { TaskOutcome } from './metrics.ts'
import {
  hasWaitedInVain,
  isArgumentsFailure,
  isUnfitToStart,
  isUnknownTask,
  mayNeedNewerWorker,
  mayStillWait,
  parkUnfit,
  waitForNewerWorker,
} from './newer-worker.ts'
import type { PlainTask } from './plain-task.ts'
import { runFailureHook } from './settling/failure-hook.ts'
import { settleInPython } from './settling/settle-in-python.ts'
import { hideFailure } from './settling/sensitive-steps.ts'
import {
  endedTask,
  failed,
  settle,
  stepsLeft,
  stepsOfReplaced,
  type Settlement,
  type TaskEnd,
} from './settling/settlement.ts'
import { StepRunner, type StepDeps } from './settling/step-runner.ts'
import type { TimeLimits } from './time-limits.ts'

export interface TaskRunDeps extends StepDeps {
  readonly events: TaskEvents
  readonly history: WorkerHistory
  /** The handler has ended, so its slot is free. */
  readonly onExecuted: (received: PlainTask, durationMs: number) => void
  /** Moves the message of a task that has killed its quarantine process to a dead-letter queue. */
  readonly park: (received: PlainTask) => Promise<void>
  /** Returns a task that this worker has interrupted, if the next one would take a requeue for a crash. */
  readonly returnUncounted: (received: PlainTask) => Promise<void> | undefined
  /** The deliveries of the task are settled. */
  readonly onEnded: (received: PlainTask, outcome: TaskOutcome) => void
}

const failureFields = ({ exception, traceback }: TaskFailure): object => ({
  exc_type: exception.exc_type,
  reason: toTaskError(exception, null).message,
  traceback,
})

const celeryStates: Readonly<Record<TaskOutcome, string>> = {
  succeeded: 'SUCCESS',
  failed: 'FAILURE',
  retried: 'RETRY',
  revoked: 'REVOKED',
  ignored: 'IGNORED',
  replaced: 'IGNORED',
  rejected: 'REJECTED',
  returned: 'REJECTED',
  waiting: 'STARTED',
}

const silentSuccess: Settlement = { outcome: 'succeeded', steps: [] }

/**
 * A plain task from its start to the acknowledgement. It is also the host that its handler talks to.
 *   started ─▶ handler in a pool, within its limits ─▶ what follows is published ─▶ result stored ─▶ chord told ─▶ ack
 * - The history has the record of a failure before the ack.
 * - The ack is last, unless the task asks for an early one.
 * - When what follows or the result cannot be written, the task has failed, and that is told instead as far as it can be.
 * - A task without limits costs no timer, and one that ends at once and has nothing to tell costs no promise.
 */
export class TaskRun implements JobHost {
  readonly #received: PlainTask
  readonly #deps: TaskRunDeps
  readonly #tracer = activeTracer()
  #span?: Span
  #logger?: Logger
  #durationMs = 0
  #pid = 0
  #isRecorded = false
  #cancelSoftLimit?: () => void
  #cancelHardLimit?: () => void

  constructor(received: PlainTask, deps: TaskRunDeps) {
    this.#received = received
    this.#deps = deps
  }

  /** It is made on first use, because most tasks log nothing. */
  get logger(): Logger {
    if (this.#logger !== undefined) return this.#logger
    const { name, id, queue } = this.#received
    const fields = { task: name, task_id: id, queue, ...traceFields(this.#span?.context) }
    return (this.#logger = this.#deps.history.recordLog(this.#received, this.#deps.logger.child(fields)))
  }

  /** Runs the handler and settles the task. Never rejects. */
  run(pool: TaskPool, limits: TimeLimits): void | Promise<void> {
    const received = this.#received
    received.isUnfit = isUnfitToStart(received, this.#deps)
    if (this.#waitsForNewerWorker) return this.#onExecuted({ kind: 'waiting' }, limits)
    this.#deps.history.noteStarted(received)
    const onStarted = (pid: number): void => this.#onStarted(pid, limits)
    const job = {
      task: received.task,
      request: received.request(),
      delivery: received.deliveries[0],
      host: this,
      timeLimit: limits.hard,
      onStarted,
    }
    const running =
      this.#tracer === null || this.#deps.app.settler !== undefined
        ? pool.run(job)
        : this.#traced((span) => pool.run({ ...job, trace: span?.context }))
    if (!(running.end instanceof Promise)) return this.#onExecuted(running.end, limits)
    received.running = running
    this.#deps.history.watchRunning()
    return running.end.then((end) => this.#onExecuted(end, limits))
  }

  /** Tells the end of the task to all that wait for it, and then acknowledges it. Never rejects. */
  settle(end: TaskEnd, limitS: number | null = null): Promise<void> {
    const { settler } = this.#deps.app
    const run = { pid: this.#pid, durationMs: this.#durationMs, limitS }
    if (settler !== undefined && isUnknownTask(end))
      this.#received.isUnfit = settler.accepts(this.#received.deliveries[0])
    if (this.#waitsForNewerWorker) return this.#returnUnfit(end)
    if (settler !== undefined) return settleInPython(end, this.#received, run, settler, this.#deps)
    return this.#tracer === null ? this.#settle(end, limitS) : this.#traced(() => this.#settle(end, limitS))
  }

  async #settle(end: TaskEnd, limitS: number | null): Promise<void> {
    const received = this.#received
    const steps = this.#steps()
    let settlement: Settlement
    if (
      end.kind === 'refused' &&
      this.#deps.revoked.findCovering(received.id, received.deliveries)?.isReplaced === true
    )
      return this.#discardReplaced(steps)
    if (isUnknownTask(end) || isArgumentsFailure(end)) {
      received.isUnfit = await mayNeedNewerWorker(received, end)
      if (this.#waitsForNewerWorker) return this.#returnUnfit(end)
      received.isParked = hasWaitedInVain(received)
    }
    try {
      try {
        const value = end.kind === 'returned' ? end.value : undefined
        settlement = hidePrivateOutcome(settle(end, received, steps, limitS), value, received, this.#deps)
        if (isInFlow(received.call)) await endReplacedCalls(received, settlement, end, this.#deps)
        await (end.kind === 'refused' ? steps.tell(settlement.steps) : steps.run(settlement.steps))
      } catch (err) {
        if (err instanceof Abandoned || end.kind === 'refused') throw err
        this.logger.warn(this.#errorFields(err), 'the end of a task could not be told; it has failed')
        settlement = hidePrivateOutcome(
          failed(failureOf(err), received, steps),
          undefined,
          received,
          this.#deps,
        )
        await endReplacedCalls(received, settlement, end, this.#deps)
        await steps.tell(settlement.steps)
      }
      if (received.task.onFailure !== undefined) await this.#runHook(settlement, end)
      const recording = this.#record(settlement, end)
      if (recording !== undefined) await recording
      if (end.kind === 'rejected' && settlement.acknowledgement === 'requeue')
        await this.#deps.delays.returnRejected(received)
      if (settlement.outcome === 'returned') await this.#deps.returnUncounted(received)
      if (end.kind === 'lost' && received.isQuarantined && settlement.outcome === 'failed')
        await this.#deps.park(received)
      if (received.isParked) await parkUnfit(received, this.#deps)
      this.#finish(settlement, end)
    } catch (err) {
      // When the worker ends, the next one gets the task. Another run would only repeat a fault that nobody has foreseen.
      const isReturned = err instanceof Abandoned
      if (!isReturned)
        this.logger.error(this.#errorFields(err), 'the end of a task was not told; it is rejected')
      const last: Settlement = {
        outcome: isReturned ? 'returned' : 'failed',
        steps: [],
        failure: failureOf(err),
      }
      if (!this.#isRecorded) await this.#record(last, end)
      received.acknowledge(isReturned ? 'requeue' : 'reject')
      this.#span?.end({ error: isReturned ? undefined : errorTypeOf(err) })
      this.#deps.onEnded(received, last.outcome)
    }
  }

  get #waitsForNewerWorker(): boolean {
    return this.#received.isUnfit && mayStillWait(this.#received, this.#deps)
  }

  async #returnUnfit(end: TaskEnd): Promise<void> {
    const acknowledgement = await waitForNewerWorker(this.#received, this.#deps)
    this.#finish({ outcome: 'returned', steps: [], acknowledgement }, end)
  }

  async #runHook({ outcome, failure }: Omit<Settlement, 'steps'>, end?: TaskEnd): Promise<void> {
    const { call, queue, mergedWith } = this.#received
    if (!failure || mergedWith !== null || (outcome !== 'failed' && outcome !== 'rejected')) return
    const fields = end?.kind === 'failed' ? end.fields : undefined
    await runFailureHook({ call, queue, failure, fields, isSensitive: this.#isSensitive }, this.#deps)
  }

  /** The result, the history and the events of this id belong to the call that has replaced this one. */
  async #discardReplaced(steps: StepRunner): Promise<void> {
    const received = this.#received
    const isTold = await steps.tell(stepsOfReplaced(received, steps)).then(
      () => true,
      () => false,
    )
    received.acknowledge(isTold ? 'ack' : 'requeue')
    this.#span?.end({ attributes: { 'celery.state': celeryStates.revoked } })
    this.#deps.onEnded(received, isTold ? 'revoked' : 'returned')
  }

  /** Does what is left to do when the end of the task is stored already. Resolves with null when the task has to run. */
  async repeatStoredEnd(): Promise<'ack' | 'requeue' | null> {
    const { app, writer, history } = this.#deps
    if (!isSharedBackend(app.backend)) return null
    const steps = this.#steps()
    try {
      const meta = await findOwnEnd(writer, this.#received.call)
      const left = meta === undefined ? null : stepsLeft(meta, this.#received, steps)
      if (meta === undefined || left === null) return null
      this.logger.info({ state: meta.status }, 'a redelivered call has already ended; it is not run again')
      const marked = hidePrivateOutcome(
        { outcome: 'succeeded', steps: left },
        meta.result,
        this.#received,
        this.#deps,
      ).steps
      await (this.#tracer?.resume(this.#received.call.headers, () => steps.tell(marked)) ??
        steps.tell(marked))
      if (meta.status === 'FAILURE' && this.#received.returns > 0)
        await this.#runHook({
          outcome: 'failed',
          failure: { exception: exceptionOf(meta), traceback: meta.traceback },
        })
      await history.recordStoredEnd(this.#received, meta)
      return 'ack'
    } catch (error) {
      if (error instanceof Abandoned) return 'requeue'
      // If it were sent back it would come again, and what is stored would be no better.
      this.logger.warn(
        { reason: messageOf(error) },
        'the end of a redelivered task cannot be read; it is run',
      )
      return null
    }
  }

  updateState(status: string, result: TaskValue): Promise<void> {
    if (status !== 'STARTED') this.#deps.history.noteProgress(this.#received, result)
    const { call } = this.#received
    const { app, worker, writer } = this.#deps
    return writer.store({
      replyTo: call.replyTo,
      request: app.resultExtended === true ? { call, worker } : undefined,
      meta: {
        task_id: call.id,
        status,
        result,
        traceback: null,
        // The final state lists them. In each update they would cost the square of their number.
        children: [],
        date_done: null,
        group_id: call.group,
        parent_id: call.parentId,
        celeriac_call: identifyResult(call),
        ...(this.#isSensitive && { sensitive: true }),
      },
    })
  }

  apply(signature: SignatureDict, options: SignatureOptions): Promise<ResultTuple | null> {
    const steps = this.#steps()
    const now = this.#deps.revoked.timeOfNewCall()
    const [dict, identified] = identifyChild(this.#received.call, [signature, options], now)
    const plan = planApply(dict, { options: identified }, steps.handlerContext)
    return this.#traced(() => steps.carryOut(plan, this.#received.children))
  }

  addToChord(signature: SignatureDict): Promise<ResultTuple | null> {
    const steps = this.#steps()
    const member = joinCall(signature, this.#received.call)
    const plan = addToChord(endedTask(this.#received, steps), member, steps.handlerContext)
    return this.#traced(() => steps.carryOut(plan, this.#received.children))
  }

  /** Runs work under the span of the task, which begins with the first call. What the work publishes joins the trace. */
  #traced<Result>(work: (span?: Span) => Result): Result {
    if (this.#tracer === null) return work()
    const { deliveries, queue, worker } = this.#received
    const attributes = { 'celery.hostname': worker, 'messaging.destination': queue }
    const span = (this.#span ??= startRunSpan(this.#tracer, deliveries[0], attributes))
    return span.run(() => work(span))
  }

  get #isSensitive(): boolean {
    return isSensitiveCall(this.#received, this.#deps.history)
  }

  #errorFields(err: unknown): object {
    return this.#isSensitive ? failureFields(hideFailure(failureOf(err))) : { err }
  }

  #steps(): StepRunner {
    return new StepRunner(this.#deps, this.#received.call, this.#received.queue)
  }

  #onStarted(pid: number, { soft, hard }: TimeLimits): void {
    const received = this.#received
    const { call, task } = received
    const { clock, events, worker } = this.#deps
    received.startedAt = clock.now()
    if (task.options.acksLate === false) received.acknowledge('ack')
    this.#pid = pid
    if (events.isWanted(task)) events.send('task-started', call.id)
    // Nothing waits for this state, because the final one tells all that matters.
    if (task.options.trackStarted === true && !call.ignoreResult)
      this.updateState('STARTED', { pid, hostname: worker }).catch(() => undefined)
    if (soft !== null)
      this.#cancelSoftLimit = clock.after(soft * 1_000, () =>
        received.running?.abort('soft_time_limit', soft),
      )
    if (hard !== null)
      this.#cancelHardLimit = clock.after(hard * 1_000, () => received.running?.kill('time_limit'))
  }

  #onExecuted(end: JobEnd, limits: TimeLimits): void | Promise<void> {
    const received = this.#received
    this.#cancelSoftLimit?.()
    this.#cancelHardLimit?.()
    received.running = null
    if (received.startedAt !== null) this.#durationMs = this.#deps.clock.now() - received.startedAt
    this.#deps.onExecuted(received, this.#durationMs)
    if (end.kind !== 'returned' || !received.succeedsSilently || isInFlow(received.call))
      return this.settle(end, limits.hard)
    void this.#record(silentSuccess, end)
    this.#finish(silentSuccess, end)
  }

  #record(settlement: Settlement, end: TaskEnd): Promise<void> | undefined {
    this.#isRecorded = true
    return this.#deps.history.recordEnd(this.#received, settlement, end, this.#durationMs)
  }

  #finish(settlement: Settlement, end: TaskEnd): void {
    const { outcome, acknowledgement = 'ack' } = settlement
    const failure =
      settlement.failure && this.#isSensitive ? hideFailure(settlement.failure) : (settlement.failure ?? null)
    const { events, logger, onEnded } = this.#deps
    const durationMs = this.#durationMs
    this.#received.acknowledge(acknowledgement)
    this.#span?.end({
      error: outcome === 'failed' ? (failure?.exception.exc_type ?? 'Error') : undefined,
      attributes: { 'celery.state': celeryStates[outcome] },
    })
    if (events.isEnabled) this.#sendEvent({ ...settlement, failure }, end)
    if (outcome === 'failed' && end.kind === 'refused')
      this.logger.error('a task is not registered; its call has failed')
    else if (outcome === 'failed')
      this.logger.error({ duration_ms: durationMs, ...(failure && failureFields(failure)) }, 'task failed')
    else if (outcome === 'succeeded' && logger.isLevelEnabled('debug'))
      this.logger.debug({ duration_ms: durationMs }, 'task succeeded')
    onEnded(this.#received, outcome)
  }

  #sendEvent({ outcome, failure, acknowledgement }: Settlement, end: TaskEnd): void {
    const { events } = this.#deps
    const { id } = this.#received
    switch (outcome) {
      case 'succeeded': {
        const result = end.kind !== 'returned' ? '' : this.#isSensitive ? maskedValue : pythonRepr(end.value)
        return events.send('task-succeeded', id, { result, runtime: this.#durationMs / 1_000 })
      }
      case 'failed':
      case 'retried': {
        const exception = failure ? exceptionRepr(failure.exception) : ''
        return events.send(`task-${outcome}`, id, { exception, traceback: failure?.traceback ?? null })
      }
      case 'revoked': {
        const terminated = end.kind !== 'refused'
        const expired = !terminated && end.reason === 'expired'
        return events.send('task-revoked', id, { terminated, signum: terminated ? '9' : null, expired })
      }
      case 'rejected':
      case 'returned':
        return events.send('task-rejected', id, { requeue: acknowledgement === 'requeue' })
      case 'waiting':
      case 'ignored':
      case 'replaced':
    }
  }
}
