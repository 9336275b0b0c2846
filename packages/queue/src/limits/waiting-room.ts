import { rescuesHeader, returnsHeader } from '@celeriac/celery'
import type { Clock } from '@celeriac/core'
import { backoffMs, RecentMap } from '@celeriac/runtime'
import { notedReturns } from '../worker/delivery/redelivery.ts'
import type { DelayedReturn } from '../worker/plain/delayed-return.ts'
import type { HeldTasks } from '../worker/plain/held-tasks.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import { AwayCount } from './away-count.ts'
import { noteHeader } from './call-note.ts'
import type { LimitedCall } from './limited-call.ts'
import type { TaskLimitMetrics, WaitReason } from './metrics.ts'
import type { LeaseLimit, RateLimit } from './task-limits.ts'
import { WaitingLine } from './waiting-line.ts'

/** The worker, as its waiting tasks need it. */
export interface RoomHost {
  readonly clock: Clock
  readonly held: HeldTasks
  readonly delays: DelayedReturn
  readonly metrics: TaskLimitMetrics
  /** The prefetch without the room for waiting tasks. */
  prefetch(): number
  isStopping(): boolean
  /** Puts the task in line for a slot. */
  reserve(task: PlainTask): void
  /** Applies a new `extraPrefetch`. */
  adjustPrefetch(): void
  /** The worker does not stop before this work has ended. */
  track(work: Promise<unknown>): void
}

export interface RoomListener {
  /** A wait in the worker is over. */
  onDue(call: LimitedCall): void
  /** A task leaves its line for the broker. */
  onSentAway(call: LimitedCall, delayMs: number): void
}

const most = { tasks: 1_000, bytes: 64 * 1024 * 1024 }
const rememberedLines = 10_000
const backoff = { firstMs: 2_000, longestMs: 120_000 }
/** A small backlog comes back sooner than its backoff says, at some 25 tasks a second. */
const backoffPerTaskMs = 50
const shrinkIntervalMs = 5_000
/** The quarantine suspects a task from this many returns. */
const suspiciousReturns = 3

/** Where limited tasks wait: a few in the worker, and the rest at the broker. */
export class WaitingRoom {
  /** Added to the worker's prefetch, so that waiting tasks do not keep others out. */
  extraPrefetch = 0
  readonly #host: RoomHost
  readonly #listener: RoomListener
  readonly #waiting = new Map<LimitedCall, () => void>()
  #bytes = 0
  readonly #away: AwayCount
  readonly #lines = new Map<string, WaitingLine<LimitedCall>>()
  /** An empty line still knows its pace, and how many of its tasks are at the broker. */
  readonly #emptyLines = new RecentMap<string, WaitingLine<LimitedCall>>(rememberedLines)
  #cancelShrink: (() => void) | null = null

  constructor(host: RoomHost, listener: RoomListener) {
    this.#host = host
    this.#listener = listener
    this.#away = new AwayCount(host.clock)
  }

  /** Finds the line of a key if tasks wait in it. */
  findLine(key: string): WaitingLine<LimitedCall> | undefined {
    return this.#lines.get(key)
  }

  openLine(limit: LeaseLimit | RateLimit): WaitingLine<LimitedCall> {
    const { key, kind } = limit
    const known = this.#lines.get(key) ?? this.#emptyLines.get(key)
    if (known !== undefined) return known
    const line: WaitingLine<LimitedCall> = new WaitingLine(limit, {
      clock: this.#host.clock,
      wake: ({ task }) => this.#host.reserve(task),
      sendAway: (call, delayMs) => {
        this.#listener.onSentAway(call, delayMs)
        this.waitAtBroker(call, delayMs, kind)
      },
      chooseBackoffMs: (call) => this.chooseBackoffMs(call),
      onEmpty: () => {
        this.#lines.delete(key)
        this.#emptyLines.set(key, line)
      },
    })
    this.#emptyLines.set(key, line)
    return line
  }

  /** The delay for a wait whose end is not known. It quadruples with each wait, and has jitter. */
  chooseBackoffMs({ waits }: LimitedCall): number {
    const affordableMs = Math.max(backoff.firstMs, this.#away.count() * backoffPerTaskMs)
    return Math.min(backoffMs(backoff, 2 * waits), affordableMs) * (0.5 + Math.random() / 2)
  }

  waitInLine(call: LimitedCall, line: WaitingLine<LimitedCall>): void {
    call.task.state = 'scheduled'
    if (this.#host.isStopping()) return this.giveBack(call.task)
    if (call.line === line) return line.keepWaiting()
    this.leave(call)
    if (!line.hasRoom || this.#isFull) return line.sendAway(call)
    call.line = line
    this.#lines.set(line.limit.key, line)
    line.join(call)
    this.#enter(call, line.limit.kind, () => {
      call.line = null
      line.leave(call)
    })
  }

  /** Waits in the worker for less than a second, which RabbitMQ cannot do, and at the broker otherwise. */
  waitFor(call: LimitedCall, delayMs: number, reason: WaitReason): void {
    if (delayMs >= 1_000 || this.#isFull) this.waitAtBroker(call, Math.max(1_000, delayMs), reason)
    else this.#waitInWorker(call, delayMs, reason)
  }

  waitAtBroker(call: LimitedCall, delayMs: number, reason: WaitReason): void {
    // Released first: a copy that came back before its confirm would be taken for a repeat, and acknowledged with it.
    this.#host.held.release(call.task)
    this.#away.add(delayMs)
    this.#host.track(this.#sendCopy(call, delayMs, reason))
  }

  /** Ends the call's wait in this worker, if it has one. */
  leave(call: LimitedCall): void {
    const cancel = this.#waiting.get(call)
    if (cancel === undefined) return
    this.#waiting.delete(call)
    this.#bytes -= call.task.deliveries[0].body.byteLength
    this.#host.metrics.waiting.set(this.#waiting.size)
    cancel()
  }

  giveBack(task: PlainTask): void {
    this.#host.held.release(task)
    task.acknowledge('requeue')
  }

  close(): void {
    this.#cancelShrink?.()
  }

  get #isFull(): boolean {
    return this.#waiting.size >= most.tasks || this.#bytes >= most.bytes
  }

  #waitInWorker(call: LimitedCall, delayMs: number, reason: WaitReason): void {
    this.leave(call)
    call.task.state = 'scheduled'
    if (this.#host.isStopping()) return this.giveBack(call.task)
    const cancel = this.#host.clock.after(Math.ceil(delayMs), () => {
      this.leave(call)
      this.#listener.onDue(call)
    })
    this.#enter(call, reason, cancel)
  }

  #enter(call: LimitedCall, reason: WaitReason, cancel: () => void): void {
    const { task } = call
    const { metrics } = this.#host
    this.#waiting.set(call, cancel)
    this.#bytes += task.deliveries[0].body.byteLength
    task.cancelTimer = () => this.leave(call)
    metrics.waits.inc({ task: task.name, reason, place: 'worker' })
    metrics.waiting.set(this.#waiting.size)
    if (this.#waiting.size > this.extraPrefetch + this.#host.prefetch() / 2) this.#fitPrefetch()
  }

  /** A new prefetch is a new subscription, so it changes in large steps and shrinks slowly. */
  #fitPrefetch(): void {
    this.extraPrefetch = 2 * Math.min(this.#waiting.size, most.tasks)
    this.#host.adjustPrefetch()
    this.#shrinkLater()
  }

  #shrinkLater(): void {
    if (this.#cancelShrink !== null || this.extraPrefetch === 0) return
    this.#cancelShrink = this.#host.clock.after(shrinkIntervalMs, () => {
      this.#cancelShrink = null
      if (4 * this.#waiting.size < this.extraPrefetch) this.#fitPrefetch()
      else this.#shrinkLater()
    })
  }

  async #sendCopy(call: LimitedCall, delayMs: number, reason: WaitReason): Promise<void> {
    const { task } = call
    const { returns, deliveries } = task
    const { delays, held, metrics } = this.#host
    call.note = { ...call.note, waits: call.waits + 1 }
    // The copy is not marked as redelivered. A task that kills its worker waits for its own lease each time, and
    // without these headers it would never reach the quarantine.
    const isSuspect = returns >= suspiciousReturns && notedReturns(deliveries[0], rescuesHeader) === 0
    const report = await delays.send(deliveries[0], delayMs, {
      [noteHeader]: JSON.stringify(call.note),
      ...(returns > 0 && { [returnsHeader]: returns }),
      ...(isSuspect && { [rescuesHeader]: 1 }),
    })
    if (report === 'unroutable') {
      held.add(task)
      return this.#waitInWorker(call, delayMs, reason)
    }
    if (report === 'confirmed') metrics.waits.inc({ task: task.name, reason, place: 'broker' })
    task.acknowledge(report === 'confirmed' ? 'ack' : 'requeue')
  }
}
