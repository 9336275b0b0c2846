import { Worker, type WorkerOptions } from 'node:worker_threads'

/**
 * A function that a thread runs from its text, so that it also works in a bundle, which has no file to start from.
 *
 * It can use only its argument and globals, such as `process.getBuiltinModule`. It must also avoid syntax for which
 * bundlers call helpers outside the function: named inner functions (methods are fine), classes, `async` and object spread.
 * Keep each one in a `*-thread-body.ts` file, where `thread-bodies.test.ts` checks these rules.
 */
type ThreadBody<Data> = (data: Data) => void

interface BackgroundThreadOptions<Data> extends Pick<WorkerOptions, 'name' | 'env' | 'transferList'> {
  readonly workerData: Data
  readonly onMessage?: (message: unknown) => void
  /** Called if the thread cannot start, or ends with an error. */
  readonly onFailure: (error: unknown) => void
}

/** Starts a thread that works while the event loop is blocked. It does not keep the process alive. */
export function startBackgroundThread<Data>(
  code: ThreadBody<Data> | URL,
  { onMessage, onFailure, ...options }: BackgroundThreadOptions<Data>,
): Worker | null {
  try {
    const thread =
      typeof code === 'function'
        ? new Worker(writeProgram(code), { ...options, eval: true, execArgv: [] })
        : new Worker(code, options)
    // A listener that is added after `unref` would keep the process alive again.
    if (onMessage !== undefined) thread.on('message', onMessage)
    thread.on('error', onFailure).unref()
    return thread
  } catch (error) {
    onFailure(error)
    return null
  }
}

const writeProgram = (body: ThreadBody<never>): string =>
  `(${body.toString()})(process.getBuiltinModule('node:worker_threads').workerData)`
