import { headersSentAgain } from '@celeriac/broker'
import { WorkerLostError, type TaskObject } from '@celeriac/celery'
import { isAppError, type JsonObject, type LeaseAnswer } from '@celeriac/core'
import { backoffMs, type Logger } from '@celeriac/runtime'
import { retryBackoff, type Patience } from '../worker/delivery/patience.ts'
import { failureOf } from '../worker/plain/handler-outcome.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import { finalFailure } from '../worker/plain/settlement.ts'
import type { Job, JobEnd, RunningJob, TaskPool } from '../worker/pool/task-pool.ts'
import { noteHeader } from './call-note.ts'
import { encodeOutcome, type KeyRecords } from './key-records.ts'
import { endRun, expectReturn, giveUp, type KeyState, type Outcome, type Run } from './key-state.ts'
import { Lease, type LeaseDeps, type LeaseListener } from './lease.ts'
import type { LimitedCall } from './limited-call.ts'
import type { TaskLimitMetrics } from './metrics.ts'
import type { LeaseLimit, MergeLimit } from './task-limits.ts'

export interface RunDeps extends LeaseDeps {
  readonly logger: Logger
  readonly patience: Patience
  readonly metrics: TaskLimitMetrics
  readonly records: KeyRecords
  /** All leases that the worker is renewing. */
  readonly leases: Set<Lease>
  /** Frees the task's slot. */
  free(task: PlainTask): void
  hasSecrets(task: PlainTask): boolean
  onReleased(key: string): void
  track(work: Promise<unknown>): void
}

type Retry = Extract<JobEnd, { kind: 'retry' }>

const handedBack: JobEnd = { kind: 'killed', reason: 'handed_back' }

/** One attempt of a limited task to start and run: its leases, and what its end means for its key. */
export class LimitedRun implements LeaseListener {
  /** Set for a unique or debounced call once it may run. */
  position: Run | null = null
  readonly #call: LimitedCall
  readonly #deps: RunDeps
  readonly #leases = new Set<Lease>()
  #job: RunningJob | null = null
  #isLost = false
  #isExpired = false

  constructor(call: LimitedCall, deps: RunDeps) {
    this.#call = call
    this.#deps = deps
  }

  async acquire(limit: LeaseLimit): Promise<LeaseAnswer> {
    const lease = new Lease(limit, this.#deps, this)
    // Without an answer the store may have granted it, so it stays among those to release.
    this.#leases.add(lease)
    const answer = await lease.acquire()
    if (answer.isGranted) this.#deps.leases.add(lease)
    else this.#leases.delete(lease)
    return answer
  }

  /** Releases the leases if no handler was started. A handler's own end releases them otherwise. */
  abandon(): void {
    if (this.#job === null) this.#release(() => true)
  }

  guard(pool: TaskPool, limitS: number | null): TaskPool {
    const { isolation, children } = pool
    const run = (job: Job): RunningJob => this.#run(pool, job, limitS)
    return { isolation, children, run, resize: (size) => pool.resize(size), stop: () => pool.stop() }
  }

  onLost(): void {
    if (this.#isLost) return
    this.#isLost = true
    if (this.#job === null || this.#call.task.running === null) return
    const { name: task, id } = this.#call.task
    this.#deps.logger.warn({ task, task_id: id }, "a task's lease was not renewed; the task is ended")
    if (!this.#isExpired) this.#deps.metrics.lostLeases.inc({ task, outcome: 'given_up' })
    this.#job.kill('handed_back')
  }

  onExpired(): void {
    if (this.#isExpired || this.#job === null) return
    this.#isExpired = true
    const { name: task, id } = this.#call.task
    this.#deps.metrics.lostLeases.inc({ task, outcome: 'expired' })
    this.#deps.logger.error(
      { task, task_id: id },
      "a task outlived its lease, so its limit may have been exceeded; check the limit store, give the task isolation: 'process', or raise limitLease",
    )
  }

  #run(pool: TaskPool, job: Job, limitS: number | null): RunningJob {
    if (this.#isLost || [...this.#leases].some(({ isFresh }) => !isFresh))
      return { pid: process.pid, end: handedBack, abort: () => {}, kill: () => {} }
    const running = (this.#job = pool.run(job))
    return {
      get pid() {
        return running.pid
      },
      end: Promise.resolve(running.end).then((end) => this.#finish(end, running, limitS)),
      abort: (reason) => running.abort(reason),
      kill: (reason) => running.kill(reason),
    }
  }

  /** The outcome is recorded before anyone hears of it, so a caller who sees a failure finds the key free. */
  async #finish(given: JobEnd, { returned }: RunningJob, limitS: number | null): Promise<JobEnd> {
    const { task, limits } = this.#call
    // An inline handler can outlive its kill, and counts against the limit until it returns.
    const releaseLater = (isMeant: (limit: LeaseLimit) => boolean): void => {
      if (given.kind === 'killed' && returned !== undefined) void returned.then(() => this.#release(isMeant))
      else this.#release(isMeant)
    }
    let end = given
    // With `acksLate: false` the message is gone, so the task cannot be handed back.
    if (this.#isLost && task.isAcknowledged && end.kind === 'killed' && end.reason === 'handed_back')
      end = {
        kind: 'failed',
        failure: failureOf(new WorkerLostError(['the lease of its limit was not renewed'])),
      }
    releaseLater(({ kind }) => kind === 'concurrency')
    if (limits.merge === null || this.position === null) return end
    this.#deps.free(task)
    await this.#record(limits.merge, this.position, end, limitS)
    releaseLater(() => true)
    return end.kind === 'retry' ? this.#withNote(end) : end
  }

  #release(isMeant: (limit: LeaseLimit) => boolean): void {
    for (const lease of this.#leases) {
      if (!isMeant(lease.limit)) continue
      this.#leases.delete(lease)
      this.#deps.leases.delete(lease)
      this.#deps.track(lease.release().then(() => this.#deps.onReleased(lease.limit.key)))
    }
  }

  /** Waits for the store however long it is unreachable, because the call's duplicates would run otherwise. */
  async #record(limit: MergeLimit, run: Run, end: JobEnd, limitS: number | null): Promise<void> {
    const { records, patience, clock, logger } = this.#deps
    const { task } = this.#call
    const ended = outcomeOf(end, task, limitS)
    const outcome = ended && { ...ended, isPrivate: this.#deps.hasSecrets(task) }
    const isTerminated = end.kind === 'killed' && end.reason === 'terminated'
    const endsWithoutResult = isTerminated || end.kind === 'replaced' || end.kind === 'ignored'
    // A task that goes back to its queue stays the owner.
    if (outcome === null && end.kind !== 'retry' && !endsWithoutResult) return
    const change = (state: KeyState, now: number): KeyState => {
      if (outcome !== null) return endRun(state, run, outcome, now)
      if (end.kind === 'retry') return expectReturn(limit, state, run, retryDelayMs(end, clock.now()), now)
      return giveUp(state, run.id)
    }
    for (let tries = 0; !patience.isAbandoned; tries++) {
      try {
        return void (await records.update(limit, (state, now) => ({ state: change(state, now) })))
      } catch (err) {
        if (!isAppError(err) || !err.retryable)
          return logger.error(
            { err, task: task.name, task_id: task.id },
            'a result was not shared; duplicates may run',
          )
        await patience.pause(backoffMs(retryBackoff, tries))
      }
    }
  }

  /** A retry keeps the position of its call, so that it is not taken for a later one. */
  #withNote(end: Retry): Retry {
    const { task, note } = this.#call
    const given = (end.options.headers ?? task.call.headers) as JsonObject
    const headers = { ...headersSentAgain(given), [noteHeader]: JSON.stringify({ ...note, waits: 0 }) }
    return { ...end, options: { ...end.options, headers: headers as TaskObject } }
  }
}

function outcomeOf(end: JobEnd, task: PlainTask, limitS: number | null): Outcome | null {
  try {
    if (end.kind === 'returned') return encodeOutcome(true, end.value)
    const failure = finalFailure(end, task, limitS)
    return failure === null ? null : encodeOutcome(false, failure)
  } catch (error) {
    // A value that cannot be encoded fails its task too, unless nobody is told of it.
    const isSuccess = end.kind === 'returned' && task.succeedsSilently
    return encodeOutcome(isSuccess, isSuccess ? null : failureOf(error))
  }
}

function retryDelayMs({ options: { countdown, eta } }: Retry, now: number): number {
  const delayMs = eta instanceof Date ? eta.getTime() - now : (countdown ?? 0) * 1_000
  return Number.isFinite(delayMs) ? Math.max(0, delayMs) : 0
}
