import type { TaskCall } from '@celeriac/celery'
import { isAppError } from '@celeriac/core'
import { sleep, type Logger } from '@celeriac/runtime'
import type { Patience } from '../worker/delivery/patience.ts'
import { failureOf, type HandlerOutcome } from '../worker/plain/handler-outcome.ts'
import type { PlainTask, TaskLimitState } from '../worker/plain/plain-task.ts'
import type { AppLimits } from './app-limits.ts'
import { readNote } from './call-note.ts'
import { decodeOutcome, KeyRecords } from './key-records.ts'
import { decide, expectReturn, giveUp, type KeyState, type Verdict } from './key-state.ts'
import { LeaseThread } from './lease-thread.ts'
import { LimitedCall } from './limited-call.ts'
import { LimitedRun, type RunDeps } from './limited-run.ts'
import { StoreLink } from './store-link.ts'
import type { MergeLimit, RateLimit } from './task-limits.ts'
import type { WaitingLine } from './waiting-line.ts'
import { WaitingRoom, type RoomHost } from './waiting-room.ts'

export interface LimiterHost extends RoomHost {
  readonly logger: Logger
  readonly patience: Patience
  /** Frees the task's slot. */
  free(task: PlainTask): void
  hasSecrets(task: PlainTask): boolean
  /** Ends a task that has not run, as if its handler had had this outcome. */
  answer(task: PlainTask, outcome: HandlerOutcome): void
}

/** Carries out a task's wait. It is a function, because the task may have been revoked or given back meanwhile. */
type Wait = () => void

/** A task keeps its slot for a turn that is this near, so that the time of asking does not lower the rate. */
const nearTurnMs = 5
/** A turn that is used later than this would crowd the next ones, so the task asks for another. */
const staleTurnMs = 250

/**
 * Enforces the limits of a worker's tasks.
 *   admit ─▶ unique or debounce ─▶ behind the waiters of its keys ─▶ slot ─▶ start: leases ─▶ key again ─▶ turn ─▶ run
 * Leases and turns are taken last, with a slot in hand, so that nothing delays the handler after its turn and no waiting
 * task holds a lease. A task that is denied gives up its slot and its other leases.
 */
export class Limiter {
  readonly #limits: AppLimits
  readonly #host: LimiterHost
  readonly #room: WaitingRoom
  readonly #deps: RunDeps

  constructor(limits: AppLimits, host: LimiterHost) {
    const link = new StoreLink(() => limits.openStore(host.logger), host.clock, host.logger)
    const { address, leaseMs } = limits
    this.#limits = limits
    this.#host = host
    this.#room = new WaitingRoom(host, {
      onDue: (call) => host.track(this.#admit(call)),
      onSentAway: (call, delayMs) => this.#keepKey(call, delayMs),
    })
    this.#deps = {
      ...host,
      link,
      leaseMs,
      thread: address && new LeaseThread({ address, leaseMs }, host.logger),
      records: new KeyRecords(link),
      leases: new Set(),
      onReleased: (key) => this.#room.findLine(key)?.wake(),
    }
  }

  get extraPrefetch(): number {
    return this.#room.extraPrefetch
  }

  /** Takes over a task that is due, and returns false if it has no limits. */
  tryAdmit(task: PlainTask): boolean {
    if (!this.#limits.has(task.name)) return false
    task.state = 'scheduled'
    try {
      const call = new LimitedCall(task, this.#limits.resolve(task.call))
      task.limited = this.#createState(call)
      this.#host.track(this.#admit(call))
    } catch (error) {
      this.#host.answer(task, { kind: 'failed', failure: failureOf(error) })
    }
    return true
  }

  /** Frees the key of a call that is revoked or has expired. */
  forget(call: TaskCall): void {
    if (!this.#limits.has(call.task)) return
    try {
      this.#updateLater(this.#limits.resolve(call).merge, (state) => giveUp(state, readNote(call).id))
    } catch {
      // A call with invalid arguments has no key.
    }
  }

  /** A handler that is still running keeps its leases until they run out. */
  async close(): Promise<void> {
    for (const lease of this.#deps.leases) lease.stopRenewing()
    this.#room.close()
    await Promise.all([this.#deps.thread?.stop(), this.#deps.link.close()])
  }

  #createState(call: LimitedCall): TaskLimitState {
    let attempt: LimitedRun
    return {
      get waits() {
        return call.waits
      },
      start: (run) => this.#start(call, (attempt = new LimitedRun(call, this.#deps)), run),
      guard: (pool, limitS) => attempt.guard(pool, limitS),
    }
  }

  async #start(call: LimitedCall, attempt: LimitedRun, run: () => void | Promise<void>): Promise<void> {
    const { task } = call
    const wait = await this.#acquire(call, attempt).catch((error: unknown) => this.#waitAfter(error, call))
    try {
      if (wait === null && task.state === 'active' && !this.#host.isStopping()) {
        this.#room.leave(call)
        return await run()
      }
    } finally {
      attempt.abandon()
    }
    this.#host.free(task)
    if (task.state !== 'active') return
    if (wait === null) this.#room.giveBack(task)
    else wait()
  }

  async #admit(call: LimitedCall): Promise<void> {
    const wait = await this.#check(call).catch((error: unknown) => this.#waitAfter(error, call))
    if (call.task.state !== 'scheduled') return
    if (wait === null) this.#host.reserve(call.task)
    else wait()
  }

  async #check(call: LimitedCall): Promise<Wait | null> {
    const { merge } = call.limits
    if (!(await this.#deps.link.check())) return () => this.#waitForStore(call)
    if (merge !== null) {
      const verdict = await this.#decide(call, merge, false)
      if (verdict.kind !== 'run') return () => this.#obey(call, merge, verdict)
    }
    return this.#waitBehindOthers(call)
  }

  async #acquire(call: LimitedCall, attempt: LimitedRun): Promise<Wait | null> {
    const { merge, leases, rate } = call.limits
    if (!this.#deps.link.isUp) return () => this.#waitForStore(call)
    const behind = call.line === null ? this.#waitBehindOthers(call) : null
    if (behind !== null) return behind
    for (const limit of leases) {
      const { isGranted, grants } = await attempt.acquire(limit)
      const line = isGranted ? this.#room.findLine(limit.key) : this.#room.openLine(limit)
      line?.noteGrants(grants)
      if (!isGranted && line !== undefined) return this.#waitIn(call, line)
    }
    if (merge !== null) {
      const verdict = await this.#decide(call, merge, true)
      if (verdict.kind !== 'run') return () => this.#obey(call, merge, verdict)
      attempt.position = verdict.run
    }
    return rate === null ? null : this.#takeTurn(call, rate)
  }

  async #takeTurn(call: LimitedCall, rate: RateLimit): Promise<Wait | null> {
    const { task } = call
    const { clock, link } = this.#deps
    // A store that is always slow must not stop the task for ever, so the tolerance grows.
    for (let toleranceMs = staleTurnMs; task.state === 'active'; toleranceMs *= 2) {
      const askedAt = clock.now()
      const waitMs = await link.call((store) => store.takeTurn({ ...rate, withinMs: nearTurnMs }))
      if (waitMs > nearTurnMs) {
        const line = this.#room.openLine(rate)
        line.noteNextTurn(waitMs)
        return this.#waitIn(call, line)
      }
      if (waitMs > 0) await this.#pause(task, Math.ceil(waitMs))
      if (clock.now() - askedAt - waitMs <= toleranceMs) break
    }
    return null
  }

  /** The task counts as waiting meanwhile, so it can be revoked or given back. */
  async #pause(task: PlainTask, delayMs: number): Promise<void> {
    task.state = 'scheduled'
    await sleep(delayMs, this.#host.clock)
    if (task.isWaiting) task.state = 'active'
  }

  #waitBehindOthers(call: LimitedCall): Wait | null {
    const { leases, rate } = call.limits
    for (const { key } of rate === null ? leases : [...leases, rate]) {
      const line = this.#room.findLine(key)
      if (line !== undefined) return this.#waitIn(call, line)
    }
    return null
  }

  #waitIn(call: LimitedCall, line: WaitingLine<LimitedCall>): Wait {
    return () => this.#room.waitInLine(call, line)
  }

  async #decide(call: LimitedCall, limit: MergeLimit, isStarting: boolean): Promise<Verdict> {
    const visit = call.describeVisit(isStarting)
    const { note, verdict } = await this.#deps.records.update(limit, (state, now) =>
      decide(limit, state, visit, now),
    )
    call.note = note
    return verdict
  }

  #obey(call: LimitedCall, { kind }: MergeLimit, verdict: Exclude<Verdict, { kind: 'run' }>): void {
    if (verdict.kind === 'answer') {
      const outcome = decodeOutcome(verdict.outcome)
      call.task.hasPrivateOutcome = verdict.outcome.isPrivate === true
      this.#host.metrics.duplicates.inc({ task: call.task.name, limit: kind })
      return this.#host.answer(call.task, outcome)
    }
    if (verdict.kind === 'wait') return this.#room.waitFor(call, verdict.waitMs, kind)
    // A second after the owner is due, a short task has ended.
    const afterOwnerMs = verdict.waitMs > 0 ? verdict.waitMs + 1_000 : 0
    this.#room.waitAtBroker(call, Math.max(afterOwnerMs, this.#room.chooseBackoffMs(call)), kind)
  }

  /** The link reports the store's own errors. */
  #waitAfter(err: unknown, call: LimitedCall): Wait {
    const fields = { err, task: call.task.name, task_id: call.task.id }
    if (!isAppError(err)) this.#host.logger.error(fields, "a task's limits could not be checked; it waits")
    return () => this.#waitForStore(call)
  }

  #waitForStore(call: LimitedCall): void {
    const { note, task, limits } = call
    // Calls come back from this wait in any order, so a debounced one takes its time along.
    if (limits.merge?.kind === 'debounce' && note.position === null && task.returns === 0)
      call.note = { seenAt: this.#host.clock.now(), ...note }
    this.#room.waitAtBroker(call, this.#room.chooseBackoffMs(call), 'store_unreachable')
  }

  /** Keeps followers from taking over while the owner waits at the broker for another limit. */
  #keepKey({ limits: { merge }, note: { id, position } }: LimitedCall, delayMs: number): void {
    if (merge !== null && position !== null)
      this.#updateLater(merge, (state, now) =>
        state.owner?.id === id ? expectReturn(merge, state, { id, ...position }, delayMs, now) : state,
      )
  }

  /** For changes that may be lost, because the owner's deadline makes up for them. */
  #updateLater(limit: MergeLimit | null, change: (state: KeyState, now: number) => KeyState): void {
    if (limit === null) return
    const { link, records } = this.#deps
    const update = async (): Promise<void> => {
      if (await link.check()) await records.update(limit, (state, now) => ({ state: change(state, now) }))
    }
    this.#host.track(update().catch(() => undefined))
  }
}
