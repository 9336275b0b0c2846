import type { JobEnd, KillReason, RunningJob } from './task-pool.ts'

/**
 * A running job with another end. It is a class because V8 puts a new getter or prototype in the old generation, where it
 * keeps the whole call in memory until a full collection.
 */
export class GuardedJob implements RunningJob {
  readonly end: Promise<JobEnd>
  readonly #job: RunningJob

  constructor(job: RunningJob, end: Promise<JobEnd>) {
    this.#job = job
    this.end = end
  }

  get pid(): number {
    return this.#job.pid
  }

  get returned(): Promise<unknown> | undefined {
    return this.#job.returned
  }

  abort(reason: 'soft_time_limit'): void {
    this.#job.abort(reason)
  }

  kill(reason: KillReason): void {
    this.#job.kill(reason)
  }
}
