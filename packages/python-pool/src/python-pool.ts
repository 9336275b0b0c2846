import { AppError } from '@celeriac/core'
import { ProcessPool } from '@celeriac/runtime'
import { processorWaitMs } from '@celeriac/runtime/system'
import type { Keeper, MemoryBound } from './kept-memory.ts'
import { PoolChild, type ChildEnd } from './pool-child.ts'
import { Runner, type ChildConnection, type RunnerOptions } from './runner.ts'
import { limitStart } from './start-limit.ts'

export interface PythonPoolOptions extends Omit<RunnerOptions, 'listener'> {
  readonly size: number
  readonly maxJobsPerChild: number
  /** A process that is past it after an attempt is replaced. @default no limit */
  readonly memoryBound?: MemoryBound | null
  readonly onOutgrown?: (keeper: Keeper) => void
  readonly stopGraceMs: number
  readonly lineBytes: number
  /** The counts may have changed. */
  readonly onChange?: () => void
  /** A process has ended and is replaced. It is not called for those that the end of the pool takes along. */
  readonly onReplaced?: (why: ReplacementReason) => void
  /** A process is idle for the first time; it is lent right after. */
  readonly onReady?: (child: PoolChild) => void
}

/** Why a process is replaced: how it ended, or that it did not get as far as being ready. */
export type ReplacementReason = ChildEnd | 'start_failed'

export interface PoolCounts {
  readonly starting: number
  readonly idle: number
  readonly busy: number
}

const failuresBeforeRestart = 5

/**
 * The pool of Python processes, which are forked from one warm parent.
 * - After `failuresBeforeRestart` failed starts in a row the parent is replaced, since its children inherit its faults.
 * - When the pool has had no process for `startTimeoutMs`, the requests that wait fail with EXECUTOR_UNAVAILABLE.
 * - Once a process has ended with its job, as after a user's code, the pool keeps a successor forked ahead of time. It
 *   is not lent until another process has left, so no more than `size` jobs run at once.
 */
export class PythonPool extends ProcessPool<PoolChild> {
  readonly runner: Runner
  protected override isStopped = true
  readonly #options: PythonPoolOptions
  /** The children that have not connected yet, each with the cancellation of its timeout. */
  readonly #starting = new Map<string, () => void>()
  /** The children that have connected and were not idle yet, likewise. */
  readonly #unproven = new Map<PoolChild, () => void>()
  #started: Promise<void> | null = null
  #forks = 0
  #extra = 0
  #forksAhead = false
  #successor: PoolChild | null = null
  #cancelOutage: (() => void) | null = null
  #lastError = new AppError('EXECUTOR_UNAVAILABLE', 'no Python process is available')

  constructor(options: PythonPoolOptions) {
    super(options.clock, { firstMs: 100, longestMs: 5_000 })
    this.#options = options
    this.runner = new Runner({
      ...options,
      listener: {
        onUp: () => this.refill(),
        onDown: (error) => this.#onDown(error),
        onChild: (connection) => this.#onChild(connection),
        onChildExited: (exit) => {
          this.#onStartFailed(exit.child_id, `exited with ${exit.signal ?? exit.exit_code}`)
          for (const child of this.members) if (child.id === exit.child_id) child.onExited(exit)
        },
      },
    })
  }

  get counts(): PoolCounts {
    const live = this.live.filter((child) => child !== this.#successor)
    const busy = live.filter(({ state }) => state === 'busy').length
    return { starting: this.#starting.size, idle: live.length - busy, busy }
  }

  /** Without the extra processes. */
  get size(): number {
    return this.#options.size
  }

  /** Keeps this many processes beyond `size`. A caller that lowers the number retires a process itself. */
  setExtra(count: number): void {
    this.#extra = count
    this.refill()
  }

  get leaks(): readonly Keeper[] {
    return this.live.flatMap(({ memory }) => memory.leaks)
  }

  /** When it rejects, no process is left behind. All calls until `stop` share one start. */
  start(): Promise<void> {
    return (this.#started ??= this.#start())
  }

  async #start(): Promise<void> {
    this.isStopped = false
    try {
      await this.runner.start()
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  override async stop(): Promise<void> {
    this.#started = null
    this.#endOutage()
    for (const childId of this.#starting.keys()) endTimeout(this.#starting, childId)
    await super.stop()
    await this.runner.stop()
  }

  /** The job is over and the child is fine. Unless it is recycled, it is lent again once it says that it is ready. */
  release(child: PoolChild): void {
    if (child.end === 'recycled') {
      this.#forksAhead = true
      return this.remove(child)
    }
    if (child.jobs < this.#options.maxJobsPerChild) return
    child.retire(this.#options.stopGraceMs)
    this.refill()
  }

  protected startMissing(): void {
    const { size, clock, startTimeoutMs } = this.#options
    const successor = this.#successor
    if (successor !== null && this.#hasRoomFor(successor)) {
      this.#successor = null
      this.giveBack(successor)
    }
    // An exit and a fork each keep a core busy for milliseconds. Both at once would hold up the result on its way.
    const wantsSuccessor = this.#forksAhead && this.live.length === this.members.size
    while (this.live.length + this.#starting.size < size + this.#extra + Number(wantsSuccessor)) {
      const childId = `c${++this.#forks}`
      if (!this.runner.fork(childId)) return
      const giveUp = (): void => this.#onStartFailed(childId, `not ready within ${startTimeoutMs} ms`)
      this.#starting.set(childId, clock.after(startTimeoutMs, giveUp))
    }
    this.onChange()
  }

  protected override onChange(): void {
    this.#options.onChange?.()
    if (this.members.size > 0 || this.waiting === 0) return
    this.#cancelOutage ??= this.#options.clock.after(this.#options.startTimeoutMs, () => {
      this.#cancelOutage = null
      this.failWaiting(this.#lastError)
    })
  }

  protected override onIdle(child: PoolChild): void {
    this.#endOutage()
    if (endTimeout(this.#unproven, child)) this.#options.onReady?.(child)
    if (this.#forksAhead && child.jobs === 0 && !this.#hasRoomFor(child)) {
      this.failedStarts = 0
      this.#successor = child
      return
    }
    const { memoryBound = null } = this.#options
    const keeper = memoryBound === null ? null : child.memory.keeperPast(memoryBound)
    if (keeper === null) super.onIdle(child)
    else this.#renew(child, keeper)
  }

  protected override onGone(child: PoolChild): void {
    if (endTimeout(this.#unproven, child)) this.#countFailure('ended before it was ready')
    else if (!this.isStopped) this.#options.onReplaced?.(child.end ?? 'died')
    super.onGone(child)
  }

  #hasRoomFor(child: PoolChild): boolean {
    const others = this.live.filter((each) => each !== child && !this.#unproven.has(each))
    return others.length < this.size + this.#extra
  }

  #renew(child: PoolChild, keeper: Keeper): void {
    const { logger, onOutgrown, stopGraceMs } = this.#options
    logger.warn(
      { algorithm: keeper.algorithm, kept_bytes: keeper.bytes, held_bytes: child.memory.heldBytes },
      'a Python process holds more than --max-memory-per-child-mib and is replaced',
    )
    onOutgrown?.(keeper)
    child.retire(stopGraceMs)
    this.refill()
  }

  #onChild(connection: ChildConnection): void {
    if (!endTimeout(this.#starting, connection.childId)) return void connection.control.destroy()
    const { clock, lineBytes, startTimeoutMs } = this.#options
    const child = new PoolChild(connection, {
      clock,
      lineBytes,
      listener: { onIdle: (idle) => this.onIdle(idle), onGone: (gone) => this.onGone(gone) },
    })
    this.members.add(child)
    const cancelTimeout = limitStart({
      clock,
      limitMs: startTimeoutMs,
      waitedMs: () => processorWaitMs(connection.pid),
      onExceeded: () => child.kill(),
    })
    this.#unproven.set(child, cancelTimeout)
  }

  #onDown(error: AppError): void {
    this.#lastError = error
    for (const childId of this.#starting.keys()) endTimeout(this.#starting, childId)
    for (const child of this.members) child.onExited({ exit_code: null, signal: null })
    this.onChange()
  }

  #onStartFailed(childId: string, reason: string): void {
    if (!endTimeout(this.#starting, childId)) return
    this.runner.abandon(childId)
    this.#countFailure(reason)
    this.refill()
  }

  #countFailure(reason: string): void {
    // A child whose parent is gone did not fail by itself.
    if (this.isStopped || !this.runner.isUp) return
    const failures = ++this.failedStarts
    const message = 'a Python process did not start'
    this.#options.onReplaced?.('start_failed')
    this.#lastError = new AppError('EXECUTOR_UNAVAILABLE', message, { details: { reason } })
    this.#options.logger.warn({ reason, failures }, message)
    if (failures % failuresBeforeRestart === 0) this.runner.restart('its children do not start')
  }

  #endOutage(): void {
    this.#cancelOutage?.()
    this.#cancelOutage = null
  }
}

/** Cancels the timeout of a key, and tells whether it had one. */
function endTimeout<Key>(timeouts: Map<Key, () => void>, key: Key): boolean {
  timeouts.get(key)?.()
  return timeouts.delete(key)
}
