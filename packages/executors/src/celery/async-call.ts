import { constants } from 'node:os'
import type { Job, JobEnd, KillReason, RunningJob } from '@celeriac/queue/worker'
import type { AsyncChild } from './async-child.ts'
import type { CelerySettler } from './celery-settler.ts'
import { endAfterRevocation, StartedCall } from './started-call.ts'

/** The child answers for a killed call within four seconds, unless that call holds the interpreter or its loop. */
const answerMs = 10_000

/** A call of an `async def` task, from its wait for a child to its end. */
export class AsyncCall implements RunningJob {
  readonly id: number
  readonly job: Job
  readonly end: Promise<JobEnd>
  /** The worker has ended the call, so it does not matter what becomes of its child. */
  killed: JobEnd | undefined
  readonly #settler: CelerySettler
  #resolve!: (end: JobEnd | Promise<JobEnd>) => void
  #child: AsyncChild | undefined
  #started: StartedCall | undefined
  #timer: NodeJS.Timeout | undefined
  #hasEnded = false

  constructor(id: number, job: Job, settler: CelerySettler) {
    this.id = id
    this.job = job
    this.#settler = settler
    this.end = new Promise((resolve) => (this.#resolve = resolve))
  }

  get pid(): number {
    return this.#child?.pid ?? 0
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  /** @throws AppError if the headers do not fit into a frame */
  start(child: AsyncChild): void {
    this.#child = child
    this.#started = new StartedCall(this.job, this.id)
    this.job.onStarted(child.pid)
    child.run(this.id, this.job)
  }

  abort(_reason: 'soft_time_limit', limitS?: number): void {
    if (this.#hasEnded || this.#child === undefined) return
    this.#child.cancel(this.id, 'soft')
    void this.#settler.report(this.job.delivery, { reason: 'soft_time_limit', detail: limitS })
  }

  kill(reason: KillReason): void {
    const [child, started] = [this.#child, this.#started]
    if (this.#hasEnded) return
    if (child === undefined || started === undefined) return this.finish({ kind: 'killed', reason })
    if (reason === 'terminated')
      return started.terminate(this.#settler, child.pid, (signal) => this.#interrupt(child, signal))
    this.killed ??= { kind: 'killed', reason }
    this.#stop(child)
  }

  /** Python has stored an end that it has settled, so that outweighs a kill which came too late. */
  finish(own: JobEnd): void {
    this.#hasEnded = true
    clearTimeout(this.#timer)
    const revoked = this.#started?.revocation?.then((end) =>
      own.kind === 'settled' ? endAfterRevocation(end, own) : end,
    )
    this.#resolve(revoked ?? (own.kind === 'settled' ? own : (this.killed ?? own)))
  }

  /** The signals keep their meanings: a soft time limit, no cleanup to speak of, or as much as the task needs. */
  #interrupt(child: AsyncChild, signal: number): void {
    if (this.#hasEnded) return
    if (signal === constants.signals.SIGKILL) this.#stop(child)
    else child.cancel(this.id, signal === constants.signals.SIGUSR1 ? 'soft' : 'terminate')
  }

  #stop(child: AsyncChild): void {
    const { task, id } = this.job.request
    child.cancel(this.id, 'kill')
    this.#timer ??= setTimeout(() => child.kill(`the call ${task}[${id}] could not be cancelled`), answerMs)
  }
}
