import { rescuesHeader, returnsHeader } from '@celeriac/celery'
import { isAppError, type CallPlace, type Instant } from '@celeriac/core'
import { jitteredBackoffMs } from '@celeriac/runtime'
import { notedReturns } from '../worker/delivery/redelivery.ts'
import { noteHeader, readTimes } from './call-note.ts'
import { readKeptSuccess, startKeeping } from './kept-successes.ts'
import { decodeOutcome } from './key-records.ts'
import { decide, taskIdOf, type Outcome, type Run, type Verdict } from './key-state.ts'
import type { LimitedCall } from './limited-call.ts'
import type { RunDeps } from './limited-run.ts'
import type { LimiterHost } from './limiter-host.ts'
import type { Filing, LineFeed } from './line-feed.ts'
import { reviewHold } from './replacement-hold.ts'
import { freeIfPurged } from './resumed-holds.ts'
import type { SafetyCopies } from './safety-copies.ts'
import { entryPrefixOf } from './stored-call.ts'
import type { MergeLimit } from './task-limits.ts'

const storeBackoff = { firstMs: 2_000, longestMs: 20_000 }
/** The quarantine suspects a task from this many returns. */
const suspiciousReturns = 3
const fullStoreMs = { pause: 1_000, warning: 60_000 }

type WaitReason = 'store_unreachable' | 'store_full'

/** Finds the place of a call that has arrived or is reviewed, or its answer, and hands it over to the store. */
export class CallIntake {
  readonly #host: LimiterHost
  readonly #deps: RunDeps
  readonly #feedOf: (queue: string) => LineFeed
  /** When the store last had no room for a call of each task. */
  readonly #refusedAt = new Map<string, Instant>()
  #warnedAt = -Infinity
  readonly #piledTasks = new Set<string>()

  constructor(host: LimiterHost, deps: RunDeps, feedOf: (queue: string) => LineFeed) {
    this.#host = host
    this.#deps = deps
    this.#feedOf = feedOf
  }

  /** An ordered call is filed before this returns, so that it keeps its order. */
  place(call: LimitedCall): void {
    call.task.state = 'scheduled'
    if (call.limits.merge === null && call.note.awayUntil === undefined)
      return this.#put(call, call.findPlace())
    const onError = (err: unknown): (() => void) => {
      const fields = { err, task: call.task.name, task_id: call.task.id }
      // The link reports the store's own errors.
      if (!isAppError(err)) this.#host.logger.error(fields, "a task's limits could not be checked; it waits")
      return () => this.#waitForStore(call, false)
    }
    // The task may have been revoked or given back meanwhile.
    const carryOut = (step: () => void): void => void (call.task.state === 'scheduled' && step())
    this.#host.track(this.#plan(call).catch(onError).then(carryOut))
  }

  async decide(call: LimitedCall, limit: MergeLimit, isStarting: boolean): Promise<Verdict> {
    const { records, link } = this.#deps
    const visit = call.describeVisit(isStarting)
    const { isResent, madeAt } = readTimes(call.task.call)
    const keptSuccess = isResent ? await readKeptSuccess(records, limit) : null
    // A unique run answers the calls that were made before it ended, so the retries of merged calls run only once.
    if (limit.kind === 'unique' && keptSuccess !== null && (madeAt ?? Infinity) < keptSuccess.endedAt)
      return { kind: 'answer', outcome: keptSuccess }
    // A call that keeps crashing its worker is parked, and so fails without the end of a run.
    if (isStarting && visit.isRedelivered && limit.kind === 'debounce') await startKeeping(records, limit)
    const { state, note, verdict, closedTaskId, isPilingUp } = await records.update(limit, (before, now) =>
      decide(limit, before, { ...visit, keptSuccess }, now),
    )
    call.note = note
    if (verdict.kind === 'wait') await freeIfPurged(limit, state, this.#deps)
    if (isPilingUp === true) this.#warnOfPile(call.task.name)
    if (closedTaskId !== undefined) await link.call((store) => store.wakeCalls([entryPrefixOf(closedTaskId)]))
    return verdict
  }

  answer({ task, stored, note }: LimitedCall, { kind }: MergeLimit, outcome: Outcome): void {
    if (stored !== undefined) stored.ending = { outcome: 'answered' }
    // The call that ran gets its own outcome if its worker has died before the acknowledgement.
    const { id = '' } = outcome as Partial<Run>
    if (task.returns === 0 || id !== note.id) task.mergedWith = taskIdOf({ id })
    task.hasPrivateOutcome = outcome.isPrivate === true
    this.#host.metrics.duplicates.inc({ task: task.name, limit: kind })
    this.#host.answer(task, decodeOutcome(outcome))
  }

  /** The call leaves the broker only now, when the store has it, and after its copy if it needs one. */
  onStored({ call }: Filing, storedAt: number, copies: SafetyCopies | null): void {
    const { task, entryId: id, limits } = call
    this.#host.metrics.waits.inc({ task: task.name, reason: limits.kind, place: 'store' })
    if (copies === null) return task.acknowledge('ack')
    const isAtMostOnce = task.task.options.acksLate === false
    const kept = copies.keep(task.deliveries[0], { id, storedAt, token: call.note.token, isAtMostOnce })
    this.#host.track(kept.then((isKept) => task.acknowledge(isKept ? 'ack' : 'requeue')))
  }

  /** Returns true for an ordered call, which stays in the worker because it would lose its place at the broker. */
  onNotStored({ call }: Filing, isUncertain: boolean): boolean {
    const { task, limits } = call
    if (limits.orderKey === null) this.#waitForStore(call, isUncertain)
    else if (!this.#host.isTaking(task.queue)) this.#host.giveBack(task)
    else {
      task.state = 'scheduled'
      this.#host.held.add(task)
      return true
    }
    return false
  }

  onRefused({ call }: Filing): void {
    const now = this.#host.clock.now()
    this.#refusedAt.set(call.task.name, now)
    if (now - this.#warnedAt >= fullStoreMs.warning) {
      this.#warnedAt = now
      this.#host.logger.warn(
        { queue: call.task.queue },
        'the limit store is nearly full, so limited calls wait at the broker and start later; raise its maxmemory',
      )
    }
    this.#waitForStore(call, false, 'store_full')
  }

  #warnOfPile(task: string): void {
    if (this.#piledTasks.has(task)) return
    this.#piledTasks.add(task)
    this.#host.logger.warn(
      { task },
      'bursts of a debounced key come faster than they run, so its backlog grows; set debounce.coalesce to merge those that wait',
    )
  }

  async #plan(call: LimitedCall): Promise<() => void> {
    const { task, limits, stored } = call
    const { link, markers, clock } = this.#deps
    if (!(await link.check())) return () => this.#waitForStore(call, false)
    const { awayUntil } = call.note
    if (awayUntil !== undefined || limits.merge === null) {
      // A retry that is overdue may only be in a long queue. It is lost if it has not come by the time that queue has passed.
      const leftMs = (awayUntil ?? 0) - clock.now()
      const review = () => (call.note.replaced ? reviewHold(call, this.#deps) : markers.waitForBacklog(call))
      const delayMs = leftMs > 0 ? leftMs : await review()
      if (delayMs !== null) return () => this.#put(call, call.findPlace(delayMs))
      return () => {
        this.#host.held.release(task)
        task.acknowledge('ack')
      }
    }
    // A decision writes the key's record, so a backlog of many keys would still fill the store.
    const isFull = clock.now() - (this.#refusedAt.get(task.name) ?? -Infinity) < fullStoreMs.pause
    if (isFull && stored === undefined && call.note.position === null)
      return () => this.#waitForStore(call, false, 'store_full')
    const { merge } = limits
    const verdict = await this.decide(call, merge, false)
    // A retry must first take the place that the store holds for it, so that its followers get the answer too.
    if (verdict.kind === 'answer' && stored === undefined && (call.note.entry?.generation ?? 0) > 0)
      return () => this.#put(call, call.findPlace(0))
    if (verdict.kind === 'answer') return () => this.answer(call, merge, verdict.outcome)
    if (verdict.kind === 'wait')
      return () =>
        this.#put(call, { ...call.findPlace(verdict.waitMs), ...(verdict.isAside && { group: '' }) })
    if (verdict.kind !== 'line' || !verdict.mayHaveRivals) return () => this.#put(call, call.findPlace())
    // Only the leader of a burst looks ahead, and a call learns that it leads by being reviewed.
    const delayMs = stored === undefined ? 0 : await markers.waitForBacklog(call)
    return () => this.#put(call, call.findPlace(delayMs ?? undefined))
  }

  #put(call: LimitedCall, place: CallPlace): void {
    const { task, stored } = call
    if (stored === undefined) {
      if (this.#host.isStopping()) this.#host.giveBack(task)
      else this.#feedOf(task.queue).file({ call, place })
      return
    }
    this.#host.held.release(task)
    stored.move(place)
    // Repeats of its message may have been attached to it. They return to their queue.
    task.acknowledge('requeue')
  }

  #waitForStore(call: LimitedCall, isUncertain: boolean, reason: WaitReason = 'store_unreachable'): void {
    const { note, task, limits, stored } = call
    if (stored !== undefined) return this.#host.giveBack(task)
    // Calls come back from this wait in any order, so a debounced one takes its time along.
    if (limits.merge?.kind === 'debounce' && note.position === null && task.returns === 0)
      call.note = { seenAt: this.#host.clock.now(), ...note }
    // Released first: a copy that came back before its confirm would be taken for a repeat, and acknowledged with it.
    this.#host.held.release(task)
    this.#host.track(this.#sendCopy(call, task.returns + Number(isUncertain), reason))
  }

  async #sendCopy(call: LimitedCall, returns: number, reason: WaitReason): Promise<void> {
    const { task, note, entryId: id } = call
    const { delays, metrics, patience } = this.#host
    const [delivery] = task.deliveries
    const delayMs = jitteredBackoffMs(storeBackoff, note.waits)
    // The copy is not marked as redelivered, so without these headers it would never reach the quarantine.
    const isSuspect = task.returns >= suspiciousReturns && notedReturns(delivery, rescuesHeader) === 0
    const entry = note.entry ?? { id, generation: 0 }
    const report = await delays.send(delivery, delayMs, {
      [noteHeader]: JSON.stringify({ ...note, found: undefined, entry, waits: note.waits + 1 }),
      ...(returns > 0 && { [returnsHeader]: returns }),
      ...(isSuspect && { [rescuesHeader]: 1 }),
    })
    if (report === 'confirmed') metrics.waits.inc({ task: task.name, reason, place: 'broker' })
    if (report === 'unroutable' && !this.#host.isStopping()) {
      await patience.pause(storeBackoff.firstMs)
      this.#host.held.add(task)
      return this.place(call)
    }
    task.acknowledge(report === 'confirmed' ? 'ack' : 'requeue')
  }
}
