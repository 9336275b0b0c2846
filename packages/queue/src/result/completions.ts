import { readyStates, ResultTimeoutError, type TaskMeta } from '@celeriac/celery'
import { AppError } from '@celeriac/core'
import { systemClock } from '@celeriac/runtime'
import { assertKnownOptions } from '../known-options.ts'
import type { ResultBackend } from './result-backend.ts'

export interface WaitOptions {
  /** Seconds. @default no limit */
  readonly timeout?: number
  readonly signal?: AbortSignal
}

/** The final states of these tasks, in the order in which they become known. @throws ResultTimeoutError, the signal's reason, AppError for an unreadable result */
export async function* completions(
  backend: ResultBackend,
  taskIds: readonly string[],
  options: WaitOptions = {},
): AsyncGenerator<TaskMeta, void> {
  assertKnownOptions('waiting for a result', options, ['timeout', 'signal', 'propagate'])
  const { timeout, signal } = options
  signal?.throwIfAborted()
  if (timeout !== undefined && !(typeof timeout === 'number' && timeout >= 0))
    throw new AppError('CONFIG_INVALID', 'a timeout must be a number of seconds', {
      details: { timeout: String(timeout) },
    })
  const waiting = new Set(taskIds)
  const arrived: TaskMeta[] = []
  let wake = (): void => undefined
  let isLate = false
  const onLate = (): void => {
    isLate = true
    wake()
  }
  // Not setTimeout: it knows no delays beyond 24 days, and fires at once instead.
  const stopTimer = timeout === undefined ? (): void => undefined : systemClock.after(timeout * 1_000, onLate)
  const onAbort = (): void => wake()
  signal?.addEventListener('abort', onAbort)
  const unreadable: unknown[] = []
  const onUnreadable = (error: unknown): void => {
    unreadable.push(error)
    wake()
  }
  const onMeta = (meta: TaskMeta): void => {
    if (!readyStates.has(meta.status) || !waiting.delete(meta.task_id)) return
    arrived.push(meta)
    wake()
  }
  let unwatch = (): void => undefined
  try {
    unwatch = await backend.watch([...waiting], onMeta, onUnreadable)
    for (;;) {
      for (let meta = arrived.shift(); meta !== undefined; meta = arrived.shift()) yield meta
      if (waiting.size === 0) return
      if (unreadable.length > 0) throw unreadable[0]
      signal?.throwIfAborted()
      if (isLate) {
        throw new ResultTimeoutError(
          `${waiting.size} of ${taskIds.length} tasks had no result in ${timeout} s`,
        )
      }
      await new Promise<void>((resolve) => (wake = resolve))
    }
  } finally {
    stopTimer()
    signal?.removeEventListener('abort', onAbort)
    unwatch()
  }
}
