import { ChurnMap } from '@celeriac/runtime'
import { runHandler } from '../plain/handler-outcome.ts'
import { abortReason, jobContext } from './job-context.ts'
import { JobSignal } from './job-signal.ts'
import type { Job, JobEnd, KillReason, RunningJob, TaskPool } from './task-pool.ts'

/**
 * Runs handlers in the event loop of the worker: the cheapest way, for handlers that wait more than they compute. One
 * that blocks the loop blocks the worker. A kill aborts the signal and stops waiting; the handler itself cannot be
 * stopped, and what it still does has no effect on its task.
 * @internal
 */
export class InlinePool implements TaskPool {
  readonly isolation = 'inline'
  readonly children: readonly number[] = []
  readonly #kills = new ChurnMap<JobSignal, RunningJob['kill']>()

  resize(): Promise<void> {
    return Promise.resolve()
  }

  stop(): Promise<void> {
    for (const kill of this.#kills.values()) kill('handed_back')
    return Promise.resolve()
  }

  run({ task, request, host, onStarted }: Job): RunningJob {
    const aborter = new JobSignal()
    onStarted(process.pid)
    const outcome = runHandler({ task, context: jobContext(request, host, aborter) }, aborter)
    const abort = (reason: 'soft_time_limit' | KillReason): void => aborter.abort(abortReason(reason))
    if (!(outcome instanceof Promise)) return { pid: process.pid, end: outcome, abort, kill: abort }
    let kill: RunningJob['kill'] = abort
    const end = new Promise<JobEnd>((resolve) => {
      kill = (reason) => {
        this.#kills.delete(aborter)
        resolve({ kind: 'killed', reason })
        abort(reason)
      }
      this.#kills.set(aborter, kill)
      void outcome.then((ended) => {
        this.#kills.delete(aborter)
        resolve(ended)
      })
    })
    return { pid: process.pid, end, returned: outcome, abort, kill }
  }
}
