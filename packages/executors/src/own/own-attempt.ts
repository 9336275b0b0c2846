import { taskProgressSchema } from '@celeriac/contracts'
import {
  errorCodes,
  isErrorCode,
  maxValuesBytes,
  messageOf,
  type AttemptOutcome,
  type ErrorCode,
  type JsonObject,
} from '@celeriac/core'
import { LogBudget, LineSplitter } from '@celeriac/python-pool'
import { Attempt, type AttemptOptions } from '../attempts.ts'
import { maxMessageChars, succeeded } from '../local/outcome.ts'
import { operatorTaskOf } from '../operator-task.ts'
import type { Job } from './behaviour.ts'
import { notYetError, withValue } from './job-answers.ts'

interface OwnAttemptOptions extends AttemptOptions {
  /** An executor that has stopped refuses the attempt. */
  readonly isStopped: boolean
  readonly execute: (job: Job) => Promise<unknown>
  /** The behaviour goes on although it was told to kill the attempt. */
  readonly onGivenUp: () => void
}

const streams = ['stdout', 'stderr'] as const

/**
 * One attempt of an executor that is made of a behaviour:
 *   waiting ── started() ──▶ running ── execute settles ──▶ finished
 *      ├─ cancel ─▶ stop signal ── grace ─┐
 *      └─ time limit, stop ───────────────┴─▶ kill signal ── grace ──▶ given up: finished
 * What was decided first (cancel or time limit) is the outcome; a result that comes in spite of a time limit counts.
 */
export class OwnAttempt extends Attempt<OwnAttemptOptions> {
  readonly #stop = new AbortController()
  readonly #kill = new AbortController()
  readonly #budget = new LogBudget(this.options.logs, this.options.clock)
  readonly #splitters = { stdout: this.#splitter('stdout'), stderr: this.#splitter('stderr') }
  #isHandedBack = false
  #values: JsonObject | undefined

  start(): void {
    if (this.options.isStopped) this.finish({ status: 'revoked', reason: 'the executor was stopped' })
    else void this.#execute()
  }

  handBack(reason: string): void {
    if (this.decided === null) this.#isHandedBack = true
    this.cancel(reason)
  }

  async #execute(): Promise<void> {
    let outcome: AttemptOutcome
    try {
      const job = this.#job()
      outcome = this.#succeeded(await this.options.execute(job), job)
    } catch (error) {
      outcome = failed(error)
    }
    const isLate = this.decided?.status === 'failed' && outcome.status === 'succeeded'
    this.finish(isLate ? outcome : (this.decided ?? outcome))
  }

  /** Adds the values of `job.value` to those that the behaviour has returned. */
  #succeeded(returned: unknown, job: Job): AttemptOutcome {
    const outcome = succeeded(returned, 'executor')
    if (outcome.status !== 'succeeded') return outcome
    const { result } = outcome
    if (result.values === undefined && ((returned as JsonObject)['values'] ?? null) !== null)
      job.note(`the result's values are ignored: they must be a mapping of at most ${maxValuesBytes} bytes`)
    if (this.#values === undefined) return outcome
    const values = Object.entries(result.values ?? {}).reduce(
      (all, [name, value]) => withValue(all, name, value),
      this.#values,
    )
    return { ...outcome, result: { ...result, values } }
  }

  #job(): Job {
    const { listener, clock } = this.options
    const whileRunning =
      <A extends readonly unknown[]>(tell: (...args: A) => void) =>
      (...args: A): void => {
        if (this.status !== 'finished') tell(...args)
      }
    return {
      task: operatorTaskOf(this.options.attempt),
      stopSignal: this.#stop.signal,
      killSignal: this.#kill.signal,
      isHandedBack: () => this.#isHandedBack,
      started: () => this.started(),
      progress: whileRunning((progress) => {
        const parsed = taskProgressSchema.safeParse(progress)
        if (parsed.success) listener.onProgress(parsed.data)
      }),
      write: whileRunning((stream, chunk) => this.#splitters[stream].push(Buffer.from(chunk))),
      note: whileRunning((text) => listener.onLog([{ at: clock.now(), stream: 'system', text }])),
      value: (name, value) => {
        this.#values = withValue(this.#values ?? {}, name, value)
      },
      notYet: (note, afterMs) => {
        throw notYetError(note, afterMs)
      },
    }
  }

  #splitter(stream: (typeof streams)[number]): LineSplitter {
    return new LineSplitter(this.options.logs.lineBytes, {
      onLine: (line) => {
        const lines = this.#budget.admit(line, stream)
        if (lines.length > 0) this.options.listener.onLog(lines)
      },
      onSentinel: () => undefined,
    })
  }

  protected askToEnd(reason: string): void {
    this.#stop.abort(reason)
  }

  protected forceToEnd(reason: string): void {
    if (this.#kill.signal.aborted) return
    this.#stop.abort(reason)
    this.#kill.abort(reason)
    this.afterGrace(() => {
      this.options.onGivenUp()
      this.finish(this.decided ?? { status: 'revoked', reason })
    })
  }

  protected override finish(outcome: AttemptOutcome): void {
    if (this.status === 'finished') return
    for (const stream of streams) this.#splitters[stream].flush()
    const remarks = this.#budget.close()
    if (remarks.length > 0) this.options.listener.onLog(remarks)
    super.finish(outcome)
  }
}

/** Our own codes are kept, and Node's codes for a disk without space or quota are translated. */
function knownCode(code: unknown): ErrorCode {
  if (code === 'ENOSPC' || code === 'EDQUOT') return 'STORE_FULL'
  return typeof code === 'string' && isErrorCode(code) ? code : 'TASK_FAILED'
}

/** An error is read by its fields, not by its class: the behaviour may come from another installation of these packages. */
function failed(error: unknown): AttemptOutcome {
  const { code, details, retryable, excType, traceback } = (
    typeof error === 'object' && error !== null ? error : {}
  ) as Readonly<Record<string, unknown>>
  const known = knownCode(code)
  return {
    status: 'failed',
    failure: {
      code: known,
      message: messageOf(error).slice(0, maxMessageChars) || errorCodes[known].meaning,
      ...(typeof excType === 'string' ? { excType } : {}),
      ...(typeof traceback === 'string' ? { traceback } : {}),
      ...(typeof details === 'object' && details !== null ? { details: details as JsonObject } : {}),
    },
    retryable: typeof retryable === 'boolean' ? retryable : errorCodes[known].retryable,
  }
}
