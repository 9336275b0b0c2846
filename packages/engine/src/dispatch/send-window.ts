/**
 * Bounds the task messages that exist at a time. A list of 20,000 items that share a large value is gigabytes of messages.
 * - Messages are built a part at a time, so the scheduler answers in between.
 * - Each queue takes large messages only as fast as workers start them, which also bounds the broker in memory.
 * A held attempt is only a `ready` task. After a restart it is dispatched, and so passes through here, again.
 */
import { executedOperator, type OutgoingMessage, type PlanOperator } from '@celeriac/core'
import { stillReady, taskOf, type AttemptRef, type DispatchDeps, type ReadyAttempt } from './ready-attempt.ts'

const partBytes = 1_048_576
/** No further part is built while the broker has this much to confirm. */
const unconfirmedBytes = 8 * partBytes
/** Smaller messages are not counted, because they weigh no more than their tasks do in memory. */
const largeBytes = 8_192
const queueBytes = 32 * partBytes
const recheckMs = 50

export interface Encoded {
  readonly task: ReadyAttempt
  readonly message: OutgoingMessage
}

/** The held attempts of one run for one queue, in their order. */
interface Lane {
  readonly attempts: Map<string, ReadyAttempt>
  /** The queue that has had no room for its next message, or ''. */
  fullQueue: string
}

/** The large messages in one queue that no worker has started. They name their attempts, but keep no run alive. */
interface Backlog {
  bytes: number
  readonly entries: Map<string, AttemptRef & { readonly bytes: number }>
}

const laneOf = (runId: string, { task, executor }: PlanOperator): string =>
  `${runId} ${executor} ${task?.queue ?? ''}`

export class SendWindow {
  readonly #deps: DispatchDeps
  readonly #encode: (task: ReadyAttempt) => Encoded | null
  readonly #send: (encoded: readonly Encoded[]) => void
  /** Lanes take turns: the one that has last sent comes last. */
  readonly #lanes = new Map<string, Lane>()
  readonly #backlogs = new Map<string, Backlog>()
  #unconfirmed = 0
  #next: { readonly delayMs: number; readonly cancel: () => void } | null = null
  #pauses = 0

  constructor(
    deps: DispatchDeps,
    encode: (task: ReadyAttempt) => Encoded | null,
    send: (encoded: readonly Encoded[]) => void,
  ) {
    this.#deps = deps
    this.#encode = encode
    this.#send = send
  }

  /** Builds the messages that fit, and holds the other attempts. Report the broker's answer with `answered`. */
  admit(tasks: readonly ReadyAttempt[]): Encoded[] {
    const part: Encoded[] = []
    const limit = this.#findLimit()
    for (const task of tasks) {
      // An attempt that comes again was not confirmed or is lost. It would otherwise wait for its own room.
      if (this.#backlogs.size > 0) this.#forget(task.attemptId)
      const lane = this.#lanes.size > 0 ? this.#lanes.get(laneOf(task.runId, task.operator)) : undefined
      if (lane !== undefined) lane.attempts.set(task.attemptId, task)
      else {
        const fullQueue = this.#unconfirmed < limit ? this.#tryAdd(task, part) : ''
        if (fullQueue === null) continue
        const attempts = new Map([[task.attemptId, task]])
        this.#lanes.set(laneOf(task.runId, task.operator), { attempts, fullQueue })
        this.#wake(0)
      }
    }
    return part
  }

  answered(encoded: readonly Encoded[]): void {
    for (const { message } of encoded) this.#unconfirmed -= message.body.byteLength
    if (encoded.length > 0 && this.#next === null) this.#wake(0)
  }

  holds(runId: string, ordinal: number): boolean {
    const run = this.#lanes.size > 0 ? this.#deps.cache.get(runId)?.run : undefined
    const [operator, attemptId] = [run?.plan.operators[ordinal], run?.tasks[ordinal]?.attemptId ?? '']
    return (
      operator !== undefined &&
      this.#lanes.get(laneOf(runId, executedOperator(operator)))?.attempts.has(attemptId) === true
    )
  }

  /** Sends no held attempt until the returned function is called. */
  pause(): () => void {
    this.#pauses++
    this.#next?.cancel()
    this.#next = null
    return () => {
      this.#pauses--
      this.#wake(0)
    }
  }

  #findLimit(): number {
    return Math.min(this.#unconfirmed + partBytes, unconfirmedBytes)
  }

  /** Returns the attempt's queue if it has no room, and null if the attempt needs no holding. */
  #tryAdd(task: ReadyAttempt, part: Encoded[]): string | null {
    const encoded = this.#encode(task)
    if (encoded === null) return null
    const { routingKey: queue, body } = encoded.message
    if (body.byteLength >= largeBytes) {
      const backlog: Backlog = this.#backlogs.get(queue) ?? { bytes: 0, entries: new Map() }
      const { runId, ordinal, attemptId } = task
      if (backlog.bytes >= queueBytes) return queue
      backlog.entries.set(attemptId, { runId, ordinal, attemptId, bytes: body.byteLength })
      backlog.bytes += body.byteLength
      this.#backlogs.set(queue, backlog)
    }
    this.#unconfirmed += body.byteLength
    part.push(encoded)
    return null
  }

  #wake(delayMs: number): void {
    if (this.#pauses > 0 || this.#lanes.size === 0 || (this.#next?.delayMs ?? Infinity) <= delayMs) return
    this.#next?.cancel()
    this.#next = { delayMs, cancel: this.#deps.clock.after(delayMs, () => this.#sendPart()) }
  }

  #sendPart(): void {
    this.#next = null
    this.#forgetStarted()
    const part: Encoded[] = []
    const limit = this.#findLimit()
    for (const [name, lane] of Array.from(this.#lanes)) {
      if (this.#unconfirmed >= limit) break
      const before = part.length
      this.#drain(lane, part, limit)
      if (lane.attempts.size > 0 && part.length === before) continue
      this.#lanes.delete(name)
      if (lane.attempts.size > 0) this.#lanes.set(name, lane)
    }
    if (part.length > 0) this.#send(part)
    // Otherwise the broker's answer wakes the window.
    if (this.#unconfirmed < unconfirmedBytes) this.#wake(this.#unconfirmed >= limit ? 0 : recheckMs)
  }

  #drain(lane: Lane, part: Encoded[], limit: number): void {
    for (const [attemptId, held] of lane.attempts) {
      const [task] = stillReady([held], this.#deps.cache)
      if (task !== undefined) {
        const backlog = this.#backlogs.get(lane.fullQueue)
        if (this.#unconfirmed >= limit || (backlog?.bytes ?? 0) >= queueBytes) return
        const fullQueue = this.#tryAdd(task, part)
        if (fullQueue !== null) return void (lane.fullQueue = fullQueue)
      }
      lane.attempts.delete(attemptId)
    }
  }

  #forgetStarted(): void {
    for (const { entries } of this.#backlogs.values())
      for (const entry of entries.values()) {
        const state = taskOf(entry, this.#deps.cache)?.state
        if (state !== 'ready' && state !== 'queued') this.#forget(entry.attemptId)
      }
  }

  #forget(attemptId: string): void {
    for (const [queue, backlog] of this.#backlogs) {
      backlog.bytes -= backlog.entries.get(attemptId)?.bytes ?? 0
      if (backlog.entries.delete(attemptId) && backlog.entries.size === 0) this.#backlogs.delete(queue)
    }
  }
}
