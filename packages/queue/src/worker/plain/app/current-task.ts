import { AsyncLocalStorage } from 'node:async_hooks'
import process from 'node:process'
import { tracebackOf } from '@celeriac/celery'
import type { RegisteredTask } from './registered-task.ts'
import type { TaskContext } from './task-context.ts'

/** A run of a handler, as the code that it calls or schedules sees it. */
export interface RunningHandler {
  readonly task: RegisteredTask
  readonly context: TaskContext
  /** Ends the handler with an error. It is set while the handler's promise is pending. */
  fail?: ((thrown: unknown) => void) | undefined
  /** The handler ran in a child of the pool and has ended, so the worker takes no more calls on its behalf. */
  isDetached?: boolean
}

const storageKey = Symbol.for('celeriac.currentHandler')
const shared = globalThis as { [storageKey]?: AsyncLocalStorage<RunningHandler> }
/** The worker and the application may be two copies of the package, and the application's calls must find their parent. */
const storage = (shared[storageKey] ??= new AsyncLocalStorage<RunningHandler>())

/** The handler that runs here or has scheduled this code; undefined outside of one. */
export const currentHandler = (): RunningHandler | undefined => storage.getStore()

export const runAsCurrentTask = <Result>(handler: RunningHandler, run: () => Result): Result =>
  storage.run(handler, run)

/**
 * Keeps the process alive when a handler leaves a rejected promise behind or throws from a callback. The error fails the
 * task if it still runs, and is logged otherwise. Any other uncaught error ends the process as usual.
 * @returns a function that removes the listener
 * @internal
 */
export function containHandlerErrors(): () => void {
  const onUncaught = (error: unknown): void => {
    const handler = currentHandler()
    if (handler?.fail !== undefined) return handler.fail(error)
    if (handler !== undefined)
      return handler.context.logger.error(
        { traceback: tracebackOf(error) },
        'uncaught error in code that a finished task left running',
      )
    process.off('uncaughtException', onUncaught)
    process.nextTick(() => {
      // Another listener may keep the process alive.
      setImmediate(() => process.on('uncaughtException', onUncaught))
      throw error
    })
  }
  process.on('uncaughtException', onUncaught)
  return () => void process.off('uncaughtException', onUncaught)
}
