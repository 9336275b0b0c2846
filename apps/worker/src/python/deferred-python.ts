import { AppError, isAppError, messageOf, type Clock, type Instant } from '@celeriac/core'
import { within } from '@celeriac/runtime'

type Log = (line: string) => void

/** Why a request cannot use Python now. If it is `pending`, the client should ask again. */
export interface PythonDelay {
  readonly state: 'pending' | 'failed'
  readonly message: string
}

/** A control command must be answered sooner than its sender gives up. */
const checkWaitMs = 2_000
/** Clients ask again within this time. A later request deserves a new try. */
const keepFailureMs = 60_000

/** An interpreter that is created when it is first needed. Callers share one build, and a failed build is not remembered. */
export class DeferredPython {
  readonly #build: (log: Log, signal: AbortSignal) => Promise<string>
  readonly #clock: Clock
  readonly #stopping = new AbortController()
  readonly #listeners = new Set<Log>()
  #building: Promise<string> | null = null
  #command: string | null = null
  #step = 'preparing Python'
  #unreported: { readonly delay: PythonDelay; readonly at: Instant } | null = null

  constructor(build: (log: Log, signal: AbortSignal) => Promise<string>, clock: Clock) {
    this.#build = build
    this.#clock = clock
  }

  /** Null until the build has succeeded. */
  get command(): string | null {
    return this.#command
  }

  /** Rejects with EXECUTOR_UNAVAILABLE, whose message says what to do. */
  readonly prepare = async (onProgress?: Log): Promise<string> => {
    if (this.#command !== null) return this.#command
    this.#building ??= this.#run().finally(() => (this.#building = null))
    if (onProgress !== undefined) this.#listeners.add(onProgress)
    onProgress?.(this.#step)
    return this.#building
  }

  /** Starts the build for a client that cannot wait for its end. Returns null if Python is ready. */
  async check(): Promise<PythonDelay | null> {
    if (this.#command !== null) return null
    const missed = this.#unreported
    this.#unreported = null
    if (missed !== null && this.#clock.now() - missed.at < keepFailureMs) return missed.delay
    const ended = this.prepare().then(
      () => undefined,
      (error: unknown) => {
        // Without this, a client that polls would start the build again for ever.
        this.#unreported = { delay: { state: 'failed', message: messageOf(error) }, at: this.#clock.now() }
      },
    )
    await within(checkWaitMs, ended, this.#clock)
    const isOver = this.#command !== null || this.#unreported !== null
    return isOver ? this.check() : { state: 'pending', message: this.#step }
  }

  /** Ends a build that is under way. The next process starts it again. */
  stop(): void {
    this.#stopping.abort()
  }

  async #run(): Promise<string> {
    const { signal } = this.#stopping
    this.#step = 'preparing Python'
    try {
      signal.throwIfAborted()
      this.#command = await this.#build((line) => this.#report(line), signal)
      return this.#command
    } catch (error) {
      throw new AppError('EXECUTOR_UNAVAILABLE', signal.aborted ? 'the worker is stopping' : explain(error))
    } finally {
      this.#listeners.clear()
    }
  }

  #report(line: string): void {
    // The indented lines of pip make no sense without the heading above them.
    this.#step = line.startsWith(' ') ? `creating the Python environment: ${line.trim()}` : line
    for (const listener of this.#listeners) listener(this.#step)
  }
}

/** Most places show only the message of a failure, so it includes the reason and the next step. */
function explain(error: unknown): string {
  const { reason, next } = isAppError(error) ? error.details : { reason: null, next: null }
  const why = typeof reason === 'string' ? ` (${reason})` : ''
  return `${messageOf(error)}${why}; next step: ${typeof next === 'string' ? next : 'celeriac setup'}`
}
