import { isAppError, messageOf, type JsonObject } from '@celeriac/core'
import { LogBudget, type JobEnd, type PoolChild, type PythonPool } from '@celeriac/python-pool'
import { Attempt, type AttemptOptions } from '../attempts.ts'
import { operatorTaskOf } from '../operator-task.ts'
import { describeExcess } from './memory/memory-failure.ts'
import type { GuardedAttempt, MemoryExcess, MemoryGuard } from './memory/memory-guard.ts'
import { failed, isTainted, mayBeSignalled, ofError, outcomeOf } from './outcome.ts'

interface LocalAttemptOptions extends AttemptOptions {
  readonly deliveryId: string
  readonly pool: PythonPool
  /** Given if the pool has to be started first. That may take minutes, which no time limit counts. */
  readonly startPool: ((onProgress: (line: string) => void) => Promise<void>) | null
  readonly host: JsonObject | undefined
  readonly memoryBytes: number | null
  readonly memoryGuard: MemoryGuard
  readonly onMemoryStop: (limit: MemoryExcess['limit']) => void
  readonly stopNoticeMs: number
  readonly countTakenCores: () => number
}

/** An attempt that waits for a Python process of the pool and runs in it. While it waits, a cancel ends it at once. */
export class LocalAttempt extends Attempt<LocalAttemptOptions> {
  #child: PoolChild | null = null
  #withdraw?: () => void
  #unwatchMemory?: () => void

  /** A running attempt occupies the cores that it reserved, and at least one. */
  get takenCores(): number {
    if (this.#child === null) return 0
    return Math.max(1, Math.ceil((this.options.attempt.grant?.milliCpu ?? 0) / 1_000))
  }

  start(): void {
    const { startPool, listener } = this.options
    if (startPool === null) return this.#acquire()
    const isWaiting = (): boolean => this.status === 'waiting'
    startPool((message) => {
      if (isWaiting()) listener.onProgress({ current: 0, total: 1, message, preparing: true })
    }).then(
      () => {
        if (!isWaiting()) return
        listener.onProgress({ current: 0, total: 1, message: '' })
        this.#acquire()
      },
      (error: unknown) =>
        this.finish(
          isAppError(error) ? ofError(error) : failed('EXECUTOR_UNAVAILABLE', messageOf(error), {}),
        ),
    )
  }

  #acquire(): void {
    const endsProcess = this.options.attempt.algoName.endsWith('_python')
    this.#withdraw = this.options.pool.acquire({
      // A used process has libraries and connections that the next built-in operator would have to load again.
      prefers: (child) => endsProcess === (child.jobs === 0),
      onChild: (child) => this.#run(child),
      onUnavailable: (error) => this.finish(ofError(error)),
    })
  }

  protected askToEnd(reason: string): void {
    if (this.#child !== null) return this.#child.interrupt()
    this.#withdraw?.()
    this.finish({ status: 'revoked', reason })
  }

  protected forceToEnd(): void {
    this.#child?.kill()
  }

  #run(child: PoolChild): void {
    const { attempt, listener, clock, deliveryId, memoryBytes, logs, pool } = this.options
    const requestedBytes = (attempt.resources?.memoryMib ?? 0) * 2 ** 20
    const memory: GuardedAttempt = {
      baselines: new Map([[child.pid, child.memory.heldBytes]]),
      // A request is a reservation that may be understated, so it never lowers the limit or creates one.
      limitBytes: memoryBytes === null ? null : Math.max(memoryBytes, requestedBytes),
      requestedBytes,
      isLifted: false,
      onExcess: (excess) => this.#stopForMemory(child, excess),
    }
    try {
      child.begin({
        request: {
          type: 'run',
          delivery_id: deliveryId,
          task: operatorTaskOf(attempt),
          soft_time_limit_s: attempt.softTimeLimitS,
          memory_limit_bytes: memory.limitBytes,
          host: this.options.host,
          taken_cores: this.options.countTakenCores(),
        },
        logs: {
          budget: new LogBudget(logs, clock),
          onLines: (lines) => listener.onLog(lines),
        },
        onProgress: ({ current, total, message }) =>
          listener.onProgress({ current, total, message: (message ?? '').slice(0, 1_000) }),
        onMemory: ({ host, is_lifted: isLifted = memory.isLifted }) => {
          if (host) memory.baselines.set(host.pid, host.held_bytes)
          memory.isLifted = isLifted
        },
        onEnd: (end) => this.#onEnd(child, end),
      })
    } catch (error) {
      if (!isAppError(error)) throw error
      // The request is too large for a frame, so the child was not touched.
      pool.giveBack(child)
      return this.finish(ofError(error))
    }
    this.#child = child
    child.memory.algorithm = attempt.algoName
    this.#unwatchMemory = this.options.memoryGuard.watch(memory)
    this.started()
  }

  /** There is no grace, because the operator would go on allocating. The warm parents kill the rest of its processes. */
  #stopForMemory(child: PoolChild, excess: MemoryExcess): void {
    this.decided ??= describeExcess(excess)
    this.options.onMemoryStop(excess.limit)
    child.kill()
  }

  #onEnd(child: PoolChild, end: JobEnd): void {
    this.#child = null
    this.#unwatchMemory?.()
    if (this.decided !== null || isTainted(end)) this.options.pool.remove(child)
    else this.options.pool.release(child)
    const { clock, stopNoticeMs } = this.options
    const outcome = outcomeOf(end, this.decided)
    if (stopNoticeMs === 0 || this.decided !== null || !mayBeSignalled(end)) return this.finish(outcome)
    // A stop of the whole machine may reach the worker last. Once it is stopping, it hands failures back.
    this.#withdraw = clock.after(stopNoticeMs, () => this.finish(outcome))
  }
}
