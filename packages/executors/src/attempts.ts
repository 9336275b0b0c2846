import type {
  AttemptHandle,
  AttemptListener,
  AttemptOutcome,
  AttemptStatus,
  Clock,
  OperatorAttempt,
} from '@celeriac/core'
import type { LogLimits } from '@celeriac/python-pool'
import { RecentMap } from '@celeriac/runtime'
import { failed } from './local/outcome.ts'

export interface AttemptOptions {
  readonly attempt: OperatorAttempt
  readonly listener: AttemptListener
  readonly clock: Clock
  /** The time between the request to end and the use of force. */
  readonly graceMs: number
  readonly logs: LogLimits
}

/**
 * One attempt in any executor: waiting → running → finished. A cancel asks it to end and uses force after the grace. The
 * time limit counts from the moment it runs, and uses force at once.
 */
export abstract class Attempt<Options extends AttemptOptions = AttemptOptions> implements AttemptHandle {
  readonly attemptId: string
  readonly outcome: Promise<AttemptOutcome>
  status: AttemptStatus = 'waiting'
  protected readonly options: Options
  /** The cancel or time limit that came first. It is noted before any signal, so that last words cannot change it. */
  protected decided: AttemptOutcome | null = null
  #settle?: (outcome: AttemptOutcome) => void
  #cancelLimit?: () => void
  #cancelGrace?: () => void

  constructor(options: Options) {
    this.options = options
    this.attemptId = options.attempt.attemptId
    this.outcome = new Promise((resolve) => (this.#settle = resolve))
  }

  abstract start(): void
  protected abstract askToEnd(reason: string): void
  protected abstract forceToEnd(reason: string): void

  cancel(reason: string): void {
    if (this.status === 'finished' || this.decided !== null) return
    this.decided = { status: 'revoked', reason }
    this.afterGrace(() => this.forceToEnd(reason))
    this.askToEnd(reason)
  }

  kill(reason: string): void {
    this.cancel(reason)
    if (this.status !== 'finished') this.forceToEnd(reason)
  }

  protected started(): void {
    if (this.status !== 'waiting') return
    this.status = 'running'
    const { attempt, clock, listener } = this.options
    const limitS = attempt.timeLimitS
    if (limitS !== null)
      this.#cancelLimit = clock.after(limitS * 1_000, () => {
        if (this.decided !== null) return
        const message = `ran longer than its time limit and was killed after ${limitS} s`
        this.decided = failed('TASK_TIMED_OUT', message, { time_limit_s: limitS })
        this.forceToEnd('the time limit was exceeded')
      })
    listener.onStarted()
  }

  protected afterGrace(action: () => void): void {
    this.#cancelGrace?.()
    this.#cancelGrace = this.options.clock.after(this.options.graceMs, action)
  }

  protected finish(outcome: AttemptOutcome): void {
    this.#cancelLimit?.()
    this.#cancelGrace?.()
    this.status = 'finished'
    this.#settle?.(outcome)
  }
}

/** The attempts of an executor that have not ended, by id. The status of the last thousand others is still known. */
export class Attempts<Each extends Attempt> extends Map<string, Each> {
  readonly #ended = new RecentMap<string, AttemptStatus>(1_000)

  start(attempt: Each): Each {
    this.set(attempt.attemptId, attempt)
    void attempt.outcome.then(() => {
      this.delete(attempt.attemptId)
      this.#ended.set(attempt.attemptId, 'finished')
    })
    attempt.start()
    return attempt
  }

  status(attemptId: string): AttemptStatus {
    return this.get(attemptId)?.status ?? this.#ended.get(attemptId) ?? 'unknown'
  }
}
