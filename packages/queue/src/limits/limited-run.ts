import { headersSentAgain } from '@celeriac/broker'
import type { TaskObject } from '@celeriac/celery'
import { retryOfHeader } from '@celeriac/contracts/task-messages'
import { isAppError, type LineClaim, type Instant, type JsonObject } from '@celeriac/core'
import { backoffMs, type Logger } from '@celeriac/runtime'
import { retryBackoff, type Patience } from '../worker/delivery/patience.ts'
import { failureOf } from '../worker/plain/handler-outcome.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import { reportInPython } from '../worker/plain/settling/settle-in-python.ts'
import { finalFailure } from '../worker/plain/settling/settlement.ts'
import { GuardedJob } from '../worker/pool/guarded-job.ts'
import type { Job, JobEnd, RunningJob, TaskPool } from '../worker/pool/task-pool.ts'
import { noteHeader } from './call-note.ts'
import { keepReplaced, keepSuccess, startKeeping } from './kept-successes.ts'
import type { KeyHold } from './key-hold.ts'
import { encodeOutcome, toOutcome, type KeyRecords } from './key-records.ts'
import { endRun, expectRetry, type KeyState, type Outcome, type Run } from './key-state.ts'
import { Lease, type LeaseDeps, type LeaseListener } from './lease.ts'
import type { LimitedCall } from './limited-call.ts'
import type { LineFeed } from './line-feed.ts'
import type { TaskLimitMetrics } from './metrics.ts'
import type { QueueMarkers } from './queue-markers.ts'
import { beginHold, holdForResult, type HoldDeps } from './replacement-hold.ts'
import { isRateKey, parseLine } from './stores/line-text.ts'
import type { LeaseLimit, MergeLimit } from './task-limits.ts'

export interface RunDeps extends LeaseDeps {
  readonly app: HoldDeps['app']
  readonly logger: Logger
  readonly patience: Patience
  readonly metrics: TaskLimitMetrics
  readonly records: KeyRecords
  readonly markers: QueueMarkers
  /** Frees the task's slot. */
  free(task: PlainTask): void
  hasSecrets(task: PlainTask): boolean
}

/** The leases and the turn that the store has granted to a call. */
export interface Turn {
  readonly feed: LineFeed
  readonly claim: LineClaim
  readonly askedAt: Instant
}

/** Gives back all of a turn that no handler has used. */
export function releaseTurn({ feed, claim }: Turn): void {
  for (const { key } of parseLine(claim.line)) feed.release(key, claim.holder)
}

type Retry = Extract<JobEnd, { kind: 'retry' }>

/** A retry is overdue after this time beyond its delay. */
const retryGraceMs = 90_000
/** Nothing ends a hold early, and its time often comes from another system. */
const longestHoldMs = 86_400_000

const handedBack: JobEnd = { kind: 'killed', reason: 'handed_back' }

/** One attempt of a limited task to start and run: its leases, and what its end means for its key. */
export class LimitedRun implements LeaseListener {
  /** Set for a unique or debounced call once it may run. */
  position: Run | null = null
  readonly #call: LimitedCall
  readonly #turn: Turn
  readonly #deps: RunDeps
  readonly #leases = new Set<Lease>()
  #job: RunningJob | null = null
  #isAbandoned = false
  #isLost = false
  #isExpired = false

  constructor(call: LimitedCall, turn: Turn, deps: RunDeps) {
    const grant = { holder: turn.claim.holder, askedAt: turn.askedAt }
    this.#call = call
    this.#turn = turn
    this.#deps = deps
    for (const limit of call.limits.leases) this.#leases.add(new Lease(limit, grant, deps, this))
  }

  /** Gives back the turn if no handler was started. A handler's own end releases the leases otherwise. */
  abandon(): void {
    if (this.#job !== null || this.#isAbandoned) return
    this.#isAbandoned = true
    this.#release(() => true)
    const { feed, claim } = this.#turn
    for (const { key } of parseLine(claim.line)) if (isRateKey(key)) feed.release(key, claim.holder)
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
    const { name: task, id, isAcknowledged } = this.#call.task
    // An acknowledged call would be lost. A Python call goes on as it would without its limit, on Celery's worker too.
    if (isAcknowledged || this.#deps.app.settler !== undefined) return
    this.#deps.logger.warn({ task, task_id: id }, "a task's lease was not renewed; the task is ended")
    if (!this.#isExpired) this.#deps.metrics.lostLeases.inc({ task, outcome: 'given_up' })
    this.#job.kill('handed_back')
  }

  onExpired(): void {
    if (this.#isExpired || this.#job === null) return
    this.#isExpired = true
    const { name: task, id } = this.#call.task
    const advice = this.#deps.app.settler ? '' : ", give the task isolation: 'process', or raise limitLease"
    this.#deps.metrics.lostLeases.inc({ task, outcome: 'expired' })
    this.#deps.logger.error(
      { task, task_id: id },
      `a task outlived its lease, so its limit may have been exceeded; check the limit store${advice}`,
    )
  }

  #run(pool: TaskPool, job: Job, limitS: number | null): RunningJob {
    if (this.#isLost || [...this.#leases].some(({ isFresh }) => !isFresh))
      return { pid: process.pid, end: handedBack, abort: () => {}, kill: () => {} }
    if (this.#call.stored !== undefined) this.#call.stored.hasStarted = true
    this.#deps.thread?.flush()
    const running = (this.#job = pool.run(job))
    return new GuardedJob(
      running,
      Promise.resolve(running.end).then((end) => this.#finish(end, running, limitS)),
    )
  }

  /** The outcome is recorded before anyone hears of it, so a caller who sees a failure finds the key free. */
  async #finish(given: JobEnd, { returned, pid }: RunningJob, limitS: number | null): Promise<JobEnd> {
    const { task, limits, group } = this.#call
    const { settler } = this.#deps.app
    // Celery decides whether a call that was killed or lost has failed, or comes again.
    const end = settler && group !== '' ? await reportInPython(given, task, { pid, limitS }, settler) : given
    const keyed = end.kind === 'settled' ? end.keyed : undefined
    // An inline handler can outlive its kill, and counts against the limit until it returns.
    const releaseLater = (isMeant: (limit: LeaseLimit) => boolean): void => {
      if (end.kind === 'killed' && returned !== undefined) void returned.then(() => this.#release(isMeant))
      else this.#release(isMeant)
    }
    if ('hold' in end) await this.#hold(end.hold)
    releaseLater(({ kind }) => kind === 'concurrency')
    const ended = limits.merge && (task.isRefused ? null : outcomeOf(end, task, limitS))
    const delayMs = findReturnDelayMs(end, task, this.#deps.clock.now())
    if (limits.merge !== null && this.position !== null) {
      this.#deps.free(task)
      await this.#record(limits.merge, this.position, ended, delayMs, keyed?.endedAt)
      if (keyed?.holdsKey === true) holdForResult(this.#call, this.position, this.#deps.clock)
      if (end.kind === 'replaced') await beginHold(this.#call, this.position, end.signature, this.#deps)
      if (end.kind === 'replaced' || (end.kind === 'settled' && end.outcome === 'replaced'))
        await keepReplaced(this.#deps.records, limits.merge, this.position)
      releaseLater(() => true)
    }
    const call = this.#call
    if (call.stored === undefined || call.group === '') return end
    if (ended !== null) call.stored.ending = { outcome: 'answered' }
    if (delayMs === null) return end
    // The call stays the leader of its group until its copy takes its place. A review shows if it was revoked meanwhile.
    call.note = { ...call.note, awayUntil: this.#deps.clock.now() + delayMs + retryGraceMs, probe: undefined }
    call.stored.ending = { outcome: 'returned', place: call.findPlace(0) }
    return end.kind === 'retry' ? this.#withNote(end) : end
  }

  /** Runs before the leases are freed, so that no call takes their place. A hold that fails only lets another call ask for it. */
  async #hold(hold: KeyHold): Promise<void> {
    const { link, clock, logger } = this.#deps
    const { task, limits } = this.#call
    const holdMs = Math.min(retryDelayMs(hold, clock.now()), longestHoldMs)
    const fields = { task: task.name, task_id: task.id }
    const keys = limits.keys.filter((_, index) => hold.limits.includes(index))
    await link
      .call(async (store) => {
        if (store.holdKey === undefined) logger.error(fields, 'the custom limit store cannot hold a key')
        else for (const key of keys) await store.holdKey({ key, holdMs })
      })
      .catch((err: unknown) =>
        logger.warn({ err, ...fields }, 'a key was not held; its other calls may start'),
      )
  }

  #release(isMeant: (limit: LeaseLimit) => boolean): void {
    const { feed, claim } = this.#turn
    for (const lease of this.#leases) {
      if (!isMeant(lease.limit)) continue
      this.#leases.delete(lease)
      lease.end(() => feed.release(lease.limit.key, claim.holder))
    }
  }

  /**
   * Waits for the store however long it is unreachable, because the call's duplicates would run otherwise. Python has stored
   * the result by now, so its run counts as ended at `endedAt`. A call that was made in response is then not answered by it.
   */
  async #record(
    limit: MergeLimit,
    run: Run,
    ended: Outcome | null,
    retryMs: number | null,
    endedAt?: Instant,
  ): Promise<void> {
    const { records, markers, patience, logger, clock } = this.#deps
    const { task } = this.#call
    if (ended === null && (retryMs === null || limit.kind === 'unique')) return
    const outcome = ended && { ...run, ...ended, isPrivate: this.#deps.hasSecrets(task) }
    const backlogMs = limit.kind === 'unique' ? await markers.estimateBacklogMs(task.queue) : 0
    const findLagMs = (): number => (endedAt === undefined ? 0 : Math.max(0, clock.now() + 1 - endedAt))
    const change = (state: KeyState, now: number): KeyState =>
      outcome === null
        ? expectRetry(state, retryMs ?? 0, now)
        : endRun(limit, state, outcome, backlogMs, now - findLagMs())
    for (let tries = 0; !patience.isAbandoned; tries++) {
      try {
        if (limit.kind === 'debounce' && outcome !== null)
          await (outcome.isSuccess ? keepSuccess(records, limit, outcome) : startKeeping(records, limit))
        else if (outcome?.isSuccess === true && retryOfHeader in task.call.headers)
          await keepSuccess(records, limit, outcome)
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

  /** A retry keeps the note of its call, also if the handler gives it other headers. */
  #withNote(end: Retry): Retry {
    const own = this.#call.task.call.headers
    const given = (end.options.headers ?? own) as JsonObject
    const headers = { ...headersSentAgain(given), [noteHeader]: own[noteHeader] }
    return { ...end, options: { ...end.options, headers: headers as TaskObject } }
  }
}

function outcomeOf(end: JobEnd, task: PlainTask, limitS: number | null): Outcome | null {
  try {
    if (end.kind === 'settled') return toOutcome(end.keyed)
    if (end.kind === 'returned') return encodeOutcome(true, end.value)
    const failure = finalFailure(end, task, limitS)
    return failure === null ? null : encodeOutcome(false, failure)
  } catch (error) {
    // A value that cannot be encoded fails its task too, unless nobody is told of it.
    const isSuccess = end.kind === 'returned' && task.succeedsSilently
    return encodeOutcome(isSuccess, isSuccess ? null : failureOf(error))
  }
}

/** Gives null unless the call comes back as a copy, which a retry and a task that has rejected itself do. */
function findReturnDelayMs(end: JobEnd, task: PlainTask, now: Instant): number | null {
  if (end.kind === 'retry') return retryDelayMs(end, now)
  if (end.kind === 'rejected') return finalFailure(end, task, null) === null ? 0 : null
  if (end.kind !== 'settled') return null
  if (end.keyed?.retryAt != null) return Math.max(0, end.keyed.retryAt - now)
  return end.acknowledgement === 'requeue' ? 0 : null
}

function retryDelayMs({ options: { countdown, eta } }: Pick<Retry, 'options'>, now: number): number {
  const delayMs = eta instanceof Date ? eta.getTime() - now : (countdown ?? 0) * 1_000
  return Number.isFinite(delayMs) ? Math.max(0, delayMs) : 0
}
