/**
 * Runs the released calls and moves the clock, in turns:
 *
 *   release what is due ─▶ wait until nothing happens ─▶ move the clock to the next timer or due call ─▶ again
 *
 * The clock stands still while a handler works, because its I/O takes real time that must not count against a time limit.
 * Only a handler that waits for the test clock, or for another task's result, lets the clock move.
 */
import timers from 'node:timers'
import { AppError, messageOf, type Instant } from '@celeriac/core'
import { never } from '../durable/journal-records.ts'
import type { MemoryJournalStore } from '../journal/memory-journal-store.ts'
import { currentHandler } from '../worker/plain/app/current-task.ts'
import type { PlainWorker } from '../worker/plain/plain-worker.ts'
import { AttemptCounts } from './attempt-counts.ts'
import type { AttemptLog, TaskAttempt } from './attempt-log.ts'
import type { HeldCall, TestBroker } from './test-broker.ts'
import type { TestClock } from './test-clock.ts'

export interface DriverDeps {
  readonly clock: TestClock
  readonly broker: TestBroker
  readonly log: AttemptLog
  readonly worker: PlainWorker
  readonly journal: MemoryJournalStore | null
  readonly firesSchedules: boolean
  readonly maxAttempts: number
  readonly timeoutMs: number
}

export interface Goal {
  /** The clock ends here. @default it moves as far as the tasks need */
  readonly until?: Instant
  /** @default every call that has a handler */
  readonly selects?: (held: HeldCall) => boolean
  /** Ends the drive early. */
  readonly isReached?: () => boolean
  /** @default true */
  readonly waitsForHandlers?: boolean
}

/** Taken now, because a test may install fake timers later. */
const { setImmediate: realImmediate, setTimeout: realTimeout, clearTimeout: clearRealTimeout } = timers
const realNow = performance.now.bind(performance)

/** Each step inside the worker touches the broker or the backend within two turns of the event loop. */
const quietTurns = 4
/** A drive that does not wait for handlers gives this many turns to one that keeps reporting progress. */
const busyTurns = 200
/** Leases and limits set timers for as long as a task waits, even if it can never start. */
const maxClockMoves = 50_000

export class Driver {
  /** Grows with every stored result. */
  stores = 0
  readonly #deps: DriverDeps
  /** The waits of handlers that only the driver can end. Each tells whether it is still going on. */
  readonly #waits = new Set<{ readonly attempt: string; readonly isPending: () => boolean }>()
  #last: Promise<unknown> = Promise.resolve()
  #isStopped = false

  constructor(deps: DriverDeps) {
    this.#deps = deps
  }

  /** Resolves with the attempts that started meanwhile. Drives run one after another. */
  drive(makeGoal: () => Goal): Promise<readonly TaskAttempt[]> {
    if (currentHandler() !== undefined)
      return Promise.reject(invalid('a handler cannot call run(), drain() or advance(); use sleep()'))
    const drive = this.#last.then(() => this.#drive(makeGoal()))
    this.#last = drive.catch(() => {})
    return drive
  }

  /** Lets the clock move while the current handler waits. Returns false outside of a handler. */
  noteWait(isPending: () => boolean): boolean {
    const request = currentHandler()?.context.request
    if (request !== undefined) this.#waits.add({ attempt: attemptKey(request), isPending })
    return request !== undefined
  }

  /** Ends the current drive, and waits for `stopping` no longer than for a handler. */
  async stop(stopping: Promise<void>): Promise<void> {
    this.#isStopped = true
    let timer: NodeJS.Timeout | undefined
    const late = new Promise((resolve) => (timer = realTimeout(resolve, this.#deps.timeoutMs)))
    await Promise.race([stopping, late]).finally(() => clearRealTimeout(timer))
  }

  async #drive(goal: Goal): Promise<readonly TaskAttempt[]> {
    const { clock, log, worker } = this.#deps
    const { until = Infinity } = goal
    const first = log.attempts.length
    const counts = new AttemptCounts(first)
    for (let moves = 0; ; moves++) {
      await this.#settle(goal, counts)
      const calls = this.#select(goal)
      const isIdle = calls.length === 0 && worker.held.all().length === 0 && !this.#hasStoredWork()
      if (goal.isReached?.() === true || (isIdle && until === Infinity)) break
      const later = calls.map(({ dueAt }) => dueAt).filter((dueAt) => dueAt > clock.now())
      const next = later.reduce((min, dueAt) => Math.min(min, dueAt), clock.nextDueAt)
      if (next > until && clock.now() === until) break
      if (Math.min(next, until) >= never || moves === maxClockMoves) throw this.#explainDeadlock(calls)
      clock.moveTo(Math.min(next, until))
    }
    return log.attempts.slice(first)
  }

  async #settle(goal: Goal, counts: AttemptCounts): Promise<void> {
    const { broker, log, worker, maxAttempts, timeoutMs } = this.#deps
    let progress = { count: log.progress, at: realNow(), turns: 0 }
    for (let quiet = 0; quiet < quietTurns;) {
      if (this.#isStopped) throw invalid('the test queue has stopped')
      const before = this.#activity
      await this.#release(goal, maxAttempts - counts.findMost(log.attempts), counts)
      await passTurn()
      const [parked] = broker.parked.splice(0)
      if (parked !== undefined) throw invalid(`the worker cannot read a call of ${parked}`)
      if (log.progress !== progress.count) progress = { count: log.progress, at: realNow(), turns: 0 }
      if (goal.waitsForHandlers === false && ++progress.turns > busyTurns) return
      const working = goal.waitsForHandlers === false ? [] : this.#findWorking()
      const [isQuiet, isWaiting] = [
        this.#activity === before &&
          worker.limiter?.isBusy !== true &&
          worker.durable?.isBusy !== true &&
          !worker.schedules.isBusy,
        working.length > 0,
      ]
      if (isWaiting && realNow() - progress.at > timeoutMs) throw stillRunning(working, timeoutMs)
      quiet = isQuiet && !isWaiting ? quiet + 1 : 0
      if (isQuiet && isWaiting) await new Promise((resolve) => realTimeout(resolve, 1))
    }
  }

  /** Time does nothing for a call that waits for an event without a timeout, nor for the calls that follow it. */
  #hasStoredWork(): boolean {
    const { journal, worker, clock } = this.#deps
    const waits = journal?.listWaits() ?? []
    if (waits.some(({ dueAt }) => dueAt < never)) return true
    return Boolean(worker.limiter?.waiting) && (waits.length === 0 || clock.nextDueAt < never)
  }

  get #activity(): number {
    return this.#deps.broker.activity + this.#deps.log.progress + this.stores
  }

  #select({ selects }: Goal): readonly HeldCall[] {
    const { broker, worker } = this.#deps
    return broker.held.filter(
      (held) =>
        worker.tasks.find(held.call.task) !== null && !broker.isPaused(held) && (selects?.(held) ?? true),
    )
  }

  async #release(goal: Goal, attemptsLeft: number, counts: AttemptCounts): Promise<void> {
    const { broker, clock, worker } = this.#deps
    const due = this.#select(goal).filter(({ dueAt }) => dueAt <= clock.now())
    if (due.length === 0) return
    if (attemptsLeft <= 0) throw this.#explainEndlessRun(due)
    for (const queue of new Set(due.flatMap(({ queues }) => queues))) await worker.addQueue(queue)
    for (const { call } of due) counts.noteCall(call)
    broker.release(due)
  }

  /** Names the tasks that are neither waiting for a slot nor for the driver. */
  #findWorking(): readonly string[] {
    for (const wait of this.#waits) if (!wait.isPending()) this.#waits.delete(wait)
    const waiting = new Set([...this.#waits].map(({ attempt }) => attempt))
    const held = this.#deps.worker.held.all()
    return held.filter(({ isWaiting, call }) => !isWaiting && !waiting.has(attemptKey(call))).map(nameOf)
  }

  #explainEndlessRun(due: readonly HeldCall[]): AppError {
    const { log, maxAttempts } = this.#deps
    const error = log.attempts.at(-1)?.error
    const last = error === undefined ? '' : ` (last error: ${messageOf(error)})`
    return invalid(
      `${list(due.map(nameOf))} is still enqueued after ${maxAttempts} attempts${last}; ` +
        'it may retry or call itself for ever, so use advance(), or raise maxAttempts',
    )
  }

  #explainDeadlock(calls: readonly HeldCall[]): AppError {
    const { broker, worker, firesSchedules } = this.#deps
    const others = broker.held.filter((held) => !calls.includes(held)).map(nameOf)
    const hint = others.length === 0 ? '' : `; it may wait for ${list(others)}, which needs stub() or drain()`
    const hasSchedules =
      firesSchedules && worker.tasks.names().some((name) => worker.tasks.find(name)?.options.schedule)
    const advice = hasSchedules
      ? '; if a schedule keeps it busy, pass schedules: false to createTestQueue()'
      : ''
    return invalid(`${list([...worker.held.all(), ...calls].map(nameOf))} cannot finish${hint}${advice}`)
  }
}

/** The worker and the broker use `setImmediate`, so they would hang without a word if it were faked. */
async function passTurn(): Promise<void> {
  let isReal = false
  setImmediate(() => (isReal = true))
  await new Promise((resolve) => realImmediate(resolve))
  if (!isReal) throw invalid('the test queue needs the real setImmediate; leave it out of the fake timers')
}

const attemptKey = ({ id, retries }: { readonly id: string; readonly retries: number }): string =>
  `${id}/${retries}`

const nameOf = ({ call }: Pick<HeldCall, 'call'>): string => call.task

export const list = (names: readonly string[]): string => [...new Set(names)].join(', ')

const stillRunning = (names: readonly string[], timeoutMs: number): AppError =>
  invalid(
    `${list(names)} is still running after ${timeoutMs / 1_000} real seconds; raise the timeout option, ` +
      'or use sleep() or advance(seconds, { wait: false }) to reach a time limit',
  )

const invalid = (message: string): AppError => new AppError('CONFIG_INVALID', message)
