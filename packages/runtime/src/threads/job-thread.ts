import { AppError, type Clock } from '@celeriac/core'
import { Worker, type WorkerOptions } from 'node:worker_threads'
import type { ThreadAnswer } from './thread-entry.ts'

/** A job took too much time or memory, its thread crashed, or it threw something that is no `AppError`. */
export type JobFault = 'time' | 'memory' | 'crash' | 'defect'

export interface JobThreadOptions {
  readonly entry: URL
  readonly worker: WorkerOptions
  readonly clock: Clock
  readonly errorOf: (fault: JobFault, cause: Error) => Error
  /** The thread is ended when one job has run for so long. */
  readonly longestJobMs?: number
  /** The thread is ended when it has had no job for so long. */
  readonly idleMs?: number
}

interface Task<Job, Result> {
  readonly job: Job
  readonly resolve: (result: Result) => void
  readonly reject: (error: Error) => void
}

/** Runs one job at a time in a thread that is started on demand. When a job ends the thread, the next gets a new one. */
export class JobThread<Job, Result> {
  readonly #options: JobThreadOptions
  readonly #waiting = new Set<Task<Job, Result>>()
  #current: Task<Job, Result> | undefined
  #thread: Worker | null = null
  #cancelTimer: () => void = () => undefined

  constructor(options: JobThreadOptions) {
    this.#options = options
  }

  /** These jobs have not reached the thread yet. */
  get waiting(): Job[] {
    return Array.from(this.#waiting, ({ job }) => job)
  }

  /** After `patienceMs` the caller is refused, and the job is dropped unless it has begun. */
  run(job: Job, patienceMs?: number): Promise<Result> {
    let cancel: () => void
    return new Promise<Result>((resolve, reject) => {
      const task = { job, resolve, reject }
      cancel = this.#after(patienceMs, () => {
        this.#waiting.delete(task)
        reject(this.#options.errorOf('time', new Error('the caller waits no longer')))
      })
      this.#waiting.add(task)
      if (this.#current === undefined) this.#next()
    }).finally(() => cancel())
  }

  /** Every job that has not ended is refused with `reason`. */
  async stop(reason: Error): Promise<void> {
    for (const task of [this.#current, ...this.#waiting]) task?.reject(reason)
    this.#waiting.clear()
    this.#current = undefined
    await this.#endThread()
  }

  #next(): void {
    const { idleMs, longestJobMs } = this.#options
    const [task] = this.#waiting
    this.#current = task
    this.#cancelTimer()
    if (task === undefined) {
      this.#cancelTimer = this.#after(idleMs, () => void this.#endThread())
      return
    }
    this.#waiting.delete(task)
    this.#cancelTimer = this.#after(longestJobMs, () => this.#lose('time', new Error('the job does not end')))
    this.#thread ??= this.#startThread()
    this.#thread.postMessage(task.job)
  }

  #startThread(): Worker {
    const thread = new Worker(this.#options.entry, this.#options.worker)
    thread.on('message', (answer: ThreadAnswer<Result>) => this.#thread === thread && this.#end(answer))
    thread.on('error', (cause: NodeJS.ErrnoException) => {
      if (this.#thread !== thread) return
      this.#lose(cause.code === 'ERR_WORKER_OUT_OF_MEMORY' ? 'memory' : 'crash', cause)
    })
    // The thread must not keep a process alive that has nothing else to do.
    thread.unref()
    return thread
  }

  #end(answer: ThreadAnswer<Result>): void {
    if ('result' in answer) this.#current?.resolve(answer.result)
    else if ('refusal' in answer) {
      const { code, message, details } = answer.refusal
      this.#current?.reject(new AppError(code, message, { details }))
    } else this.#current?.reject(this.#options.errorOf('defect', new Error(answer.defect)))
    this.#next()
  }

  #lose(fault: JobFault, cause: Error): void {
    void this.#endThread()
    this.#current?.reject(this.#options.errorOf(fault, cause))
    this.#next()
  }

  async #endThread(): Promise<void> {
    const thread = this.#thread
    this.#thread = null
    this.#cancelTimer()
    await thread?.terminate()
  }

  #after(delayMs: number | undefined, action: () => void): () => void {
    return delayMs === undefined ? () => undefined : this.#options.clock.after(delayMs, action)
  }
}
