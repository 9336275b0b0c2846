import type { Clock } from '@celeriac/core'

/** Repeats the periodic work of a service. A pause begins when a pass has ended, so passes never overlap. */
export class Loop {
  readonly #stopping = new AbortController()
  /** Aborts when the loop is stopped, so that a long pass can end early. */
  readonly signal: AbortSignal = this.#stopping.signal
  #cancelTimer: () => void = () => {}
  #pass: Promise<void> = Promise.resolve()

  /** Runs `pass` after `delayMs`, and again after the milliseconds that `pass` returns. A pass must not fail. */
  start(clock: Pick<Clock, 'after'>, delayMs: number, pass: () => number | Promise<number>): void {
    if (this.signal.aborted) return
    this.#cancelTimer = clock.after(delayMs, () => {
      const pause = pass()
      if (typeof pause === 'number') this.start(clock, pause, pass)
      else this.#pass = pause.then((pauseMs) => this.start(clock, pauseMs, pass))
    })
  }

  /** Ends the loop for good, even before its start, and resolves when the pass in progress has ended. */
  stop(reason?: Error): Promise<void> {
    this.#stopping.abort(reason)
    this.#cancelTimer()
    return this.#pass
  }
}
