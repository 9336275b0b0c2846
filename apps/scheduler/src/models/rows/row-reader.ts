/**
 * Reads large bodies beside the event loop: to parse, check and encode the rows of a few megabytes takes a tenth of a
 * second and more, in which nobody else would be answered. The thread comes with the first of them. One is enough: a
 * second one would take the processor from everybody else.
 */
import { AppError, type Clock, type Instant } from '@celeriac/core'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { Worker } from 'node:worker_threads'
import { deadlinePassed, stopping, tooMuch } from '../predict/call-errors.ts'
import type { ReadBody, RowsJob } from './read-rows.ts'
import type { ThreadAnswer, ThreadFault } from './row-reader-thread.ts'

export interface RowReaderOptions {
  readonly clock: Clock
  /** Options of Node for the thread. @default none */
  readonly execArgv?: readonly string[]
  /** Bytes of all bodies that wait to be read; one more is PREDICT_SHED. @default 128 MiB */
  readonly mostWaitingBytes?: number
}

/** A body of 16 MiB may be a hundred times as much when it is parsed: then the thread ends, and not the process. */
const heapMib = 1_024

/** Beside this file. Sources that were not compiled run in no thread. */
const entry = new URL(`./row-reader-thread${path.extname(fileURLToPath(import.meta.url))}`, import.meta.url)
export const canReadInThread = entry.pathname.endsWith('.js')

type Outcome = ThreadAnswer | { readonly error: AppError }

interface Task {
  readonly job: RowsJob
  isSettled: boolean
  readonly settle: (outcome: Outcome) => void
}

export class RowReader {
  readonly name = 'row-reader'
  readonly #options: RowReaderOptions
  /** The first is with the thread. */
  readonly #tasks: Task[] = []
  #thread: Worker | null = null
  #isStopped = false
  #bytes = 0

  constructor(options: RowReaderOptions) {
    this.#options = options
  }

  start(): Promise<void> {
    return Promise.resolve()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    for (const task of this.#tasks.splice(0)) task.settle({ error: stopping() })
    await this.#thread?.terminate()
  }

  /** Throws what `readRows` throws; PREDICT_DEADLINE, PREDICT_SHED. */
  async read(job: RowsJob, deadlineAt: Instant): Promise<ReadBody> {
    const { clock, mostWaitingBytes = 134_217_728 } = this.#options
    if (this.#isStopped) throw stopping()
    const bytes = job.bytes.length
    if (this.#bytes + bytes > mostWaitingBytes) throw tooMuch()
    this.#bytes += bytes
    const outcome = await new Promise<Outcome>((resolve) => {
      const cancel = clock.after(Math.max(0, deadlineAt - clock.now()), () =>
        task.settle({ error: deadlinePassed() }),
      )
      const task: Task = {
        job,
        isSettled: false,
        settle: (given) => {
          task.isSettled = true
          cancel()
          resolve(given)
        },
      }
      this.#tasks.push(task)
      if (this.#tasks.length === 1) this.#sendFirst()
    }).finally(() => (this.#bytes -= bytes))
    if ('body' in outcome) return outcome.body
    throw 'error' in outcome ? outcome.error : errorOf(outcome.fault)
  }

  /** The first that somebody still waits for. */
  #sendFirst(): void {
    while (this.#tasks[0]?.isSettled === true) this.#tasks.shift()
    const [first] = this.#tasks
    if (first === undefined) return
    this.#thread ??= this.#startThread()
    this.#thread.postMessage(first.job)
  }

  /** The thread is done with the first, or has ended over it. */
  #end(outcome: Outcome): void {
    this.#tasks.shift()?.settle(outcome)
    this.#sendFirst()
  }

  #startThread(): Worker {
    const thread = new Worker(entry, {
      name: this.name,
      execArgv: [...(this.#options.execArgv ?? [])],
      resourceLimits: { maxOldGenerationSizeMb: heapMib },
    })
    thread.on('message', (answer: ThreadAnswer) => this.#end(answer))
    thread.on('error', (cause: NodeJS.ErrnoException) => {
      this.#thread = null
      const isTooMuch = cause.code === 'ERR_WORKER_OUT_OF_MEMORY'
      this.#end({
        error: isTooMuch
          ? new AppError('VALIDATION_BODY_TOO_LARGE', 'the request body takes too much memory', { cause })
          : new AppError('INTERNAL_ERROR', 'the thread that reads large bodies has ended', { cause }),
      })
    })
    // A process that has nothing else to do may end.
    thread.unref()
    return thread
  }
}

const errorOf = ({ code, message, details }: ThreadFault): AppError =>
  code === null
    ? new AppError('INTERNAL_ERROR', 'the request body could not be read', { cause: new Error(message) })
    : new AppError(code, message, { details })
