import type {
  AttemptHandle,
  AttemptListener,
  Clock,
  Executor,
  JsonObject,
  OperatorAttempt,
} from '@celeriac/core'
import {
  executorMeter,
  type ExecutorCounts,
  type MemoryBound,
  defaultLogLimits,
  type LogLimits,
  PythonPool,
  type PythonCommand,
} from '@celeriac/python-pool'
import { systemClock, type Logger, type MetricsRegistry } from '@celeriac/runtime'
import { availableParallelism } from 'node:os'
import { Attempts } from '../attempts.ts'
import { LocalAttempt } from './local-attempt.ts'
import { MemoryGuard } from './memory/memory-guard.ts'

export interface LocalExecutorLimits {
  /** The memory that an attempt may add to its processes, unless it requests more. Null sets no limit. @default null */
  readonly memoryBytes: number | null
  /** A process is replaced after this many attempts. @default 200 */
  readonly maxTasksPerChild: number
  /** A process that is past it after an attempt is replaced. @default no limit */
  readonly memoryBound?: MemoryBound | null
  /** A failure that a signal to all processes may have caused waits so long for the worker to get it too. @default 0 */
  readonly stopNoticeMs?: number
  /** The time between the request to end and SIGKILL. @default 5,000 */
  readonly cancelGraceMs: number
  /** It holds for the parent, which imports the scientific stack, and for each child. @default 60,000 */
  readonly startTimeoutMs: number
  readonly logs: LogLimits
}

export const defaultLocalExecutorLimits: LocalExecutorLimits = {
  memoryBytes: null,
  maxTasksPerChild: 200,
  cancelGraceMs: 5_000,
  startTimeoutMs: 60_000,
  logs: defaultLogLimits,
}

export interface LocalExecutorOptions {
  /** Name of the executor. @default 'local' */
  readonly name?: string
  readonly python: PythonCommand
  /** Tells Python where this host keeps copies of tables, how many CPUs it declares and whether it shares out GPUs. */
  readonly host?: JsonObject | undefined
  /** The number of Python processes. @default CPUs × 2 */
  readonly poolSize?: number
  readonly logger: Logger
  readonly clock?: Clock
  readonly limits?: Partial<LocalExecutorLimits>
  readonly metrics?: MetricsRegistry
  /** Executors in one container must share a guard. @default a new one */
  readonly memoryGuard?: MemoryGuard
}

export interface LocalExecutor extends Executor {
  counts(): ExecutorCounts
  /** From now on the pool has one more process for each `purpose`, for work that takes no slot. Idempotent. */
  addSpareProcess(purpose?: string): void
  /** Resolves once `start` has launched Python, long before Python is ready. */
  waitForLaunch?(): Promise<void>
  /** Versions of Python and its libraries; empty before `start`. */
  readonly versions: Readonly<Record<string, string | null>>
  /** Process id of the Python parent, for diagnosis. */
  readonly parentPid: number | undefined
}

/** After the grace of its program, Python needs a moment to kill it and to answer. */
const answerS = 3

/** How long the attempt may need to end because a command's connection has a grace of its own, or 0. */
function findStopSeconds({ connections = {} }: OperatorAttempt): number {
  const graces = Object.values(connections).map((each) => (each as JsonObject)['stop_grace_s'])
  return Math.max(0, ...graces.map((graceS) => (typeof graceS === 'number' ? graceS + answerS : 0)))
}

/**
 * Runs attempts in a pool of warm Python processes on this machine; see `python-pool.ts` for how it heals and
 * `pool-child.ts` for what one process goes through. Running the same attempt id again while it runs gives the running
 * handle. A local attempt does not outlive its worker, so there is never one to adopt.
 */
export function createLocalExecutor(options: LocalExecutorOptions): LocalExecutor {
  const clock = options.clock ?? systemClock
  const limits = { ...defaultLocalExecutorLimits, ...options.limits }
  const name = options.name ?? 'local'
  const meter = options.metrics === undefined ? null : executorMeter(options.metrics, name)
  const counts = (): ExecutorCounts => ({ ...pool.counts, waiting: pool.waiting })
  const size = options.poolSize ?? availableParallelism() * 2
  const memoryGuard = options.memoryGuard ?? new MemoryGuard({ clock, logger: options.logger, slots: size })
  const pool = new PythonPool({
    python: options.python,
    size,
    maxJobsPerChild: limits.maxTasksPerChild,
    memoryBound: limits.memoryBound ?? null,
    startTimeoutMs: limits.startTimeoutMs,
    stopGraceMs: limits.cancelGraceMs,
    lineBytes: limits.logs.lineBytes,
    clock,
    logger: options.logger.child({ component: 'executor', executor: name }),
    onReplaced: (why) => meter?.replaced(why),
    onOutgrown: ({ algorithm }) => meter?.outgrown(algorithm),
  })
  // The counts change several times per attempt, so they are read only for a scrape.
  options.metrics?.onExpose(() => {
    meter?.set(counts())
    meter?.leaking(pool.leaks)
  })
  const attempts = new Attempts<LocalAttempt>()
  const countTakenCores = (): number => [...attempts.values()].reduce((sum, each) => sum + each.takenCores, 0)
  const spares = new Set<string>()
  let deliveries = 0
  const { prepare } = options.python
  /** Python may not exist yet, so the pool starts with the first attempt. */
  let isDeferred = prepare !== undefined
  let isStopped = false

  const startPool = async (onProgress: (line: string) => void): Promise<void> => {
    await prepare?.(onProgress)
    if (!isStopped) await pool.start()
    isDeferred = false
  }

  const run = (attempt: OperatorAttempt, listener: AttemptListener): AttemptHandle => {
    const running = attempts.get(attempt.attemptId)
    if (running !== undefined) return running
    const stopS = findStopSeconds(attempt)
    const { softTimeLimitS: softS, timeLimitS: hardS } = attempt
    const local = new LocalAttempt({
      attempt:
        stopS === 0 || softS === null || hardS === null
          ? attempt
          : { ...attempt, timeLimitS: Math.max(hardS, softS + stopS) },
      listener,
      deliveryId: `d${++deliveries}`,
      pool,
      startPool: isDeferred ? startPool : null,
      host: options.host,
      countTakenCores,
      clock,
      memoryBytes: limits.memoryBytes,
      memoryGuard,
      onMemoryStop: (limit) => meter?.stoppedForMemory(limit),
      stopNoticeMs: limits.stopNoticeMs ?? 0,
      graceMs: Math.max(limits.cancelGraceMs, stopS * 1_000),
      logs: limits.logs,
    })
    return attempts.start(local)
  }

  const stop = async (): Promise<void> => {
    isStopped = true
    for (const attempt of attempts.values()) attempt.kill('the executor was stopped')
    await pool.stop()
  }

  return {
    name,
    start: () => (isDeferred ? Promise.resolve() : pool.start()),
    waitForLaunch: () => pool.runner.waitForLaunch(),
    stop,
    run,
    status: (attemptId) => attempts.status(attemptId),
    cancel: (attemptId, reason) => attempts.get(attemptId)?.cancel(reason),
    adopt: () => Promise.resolve(null),
    counts,
    addSpareProcess: (purpose = 'previews') => pool.setExtra(spares.add(purpose).size),
    get versions() {
      return pool.runner.versions
    },
    get parentPid() {
      return pool.runner.parentPid
    },
  }
}
