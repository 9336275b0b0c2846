/** Gives the signals of `celeriac worker -A` the meanings that they have for Celery's worker. */
import { EventEmitter } from 'node:events'
import { isatty } from 'node:tty'
import type { Logger, Service } from '@celeriac/runtime'
import type { RunningWorker } from '@celeriac/worker/start'

export interface CeleryControls {
  /** Ends the wait for the broker. */
  readonly signal: AbortSignal
  /** Ends the wait of a soft shutdown. */
  readonly hurry: AbortSignal
  readonly isRestart: boolean
}

export interface CeleryServiceOptions {
  readonly start: (controls: CeleryControls) => Promise<RunningWorker>
  /** The value of `REMAP_SIGTERM`. */
  readonly remapsTermTo: string | undefined
  readonly onLoss: () => void
  readonly logger: Logger
}

/**
 * SIGTERM asks for a warm shutdown, however often it comes. SIGQUIT and a second SIGINT ask for a cold one. SIGHUP restarts
 * the worker within this process, so its user, its id and its pid file stay.
 */
export class CeleryService implements Service {
  readonly name = 'worker'
  /** `runServices` listens here instead of to the process. */
  readonly signals = new EventEmitter()
  worker: RunningWorker | null = null
  readonly #options: CeleryServiceOptions
  readonly #stopping = new AbortController()
  readonly #hurry = new AbortController()
  #starting: Promise<unknown> = Promise.resolve()
  #isRestarting = false
  #isCold = false

  constructor(options: CeleryServiceOptions) {
    this.#options = options
    let interrupts = 0
    process.on('SIGTERM', options.remapsTermTo === 'SIGQUIT' ? this.#stopCold : this.stopWarm)
    process.on('SIGQUIT', this.#stopCold)
    process.on('SIGINT', () => (++interrupts === 1 && !this.#isCold ? this.stopWarm() : this.#stopCold()))
    // On a terminal, SIGHUP means that the terminal has gone.
    process.on('SIGHUP', isatty(1) ? this.stopWarm : this.#restart)
  }

  readonly stopWarm = (): void => {
    if (this.#stopping.signal.aborted) return
    this.#stopping.abort()
    this.signals.emit('SIGTERM')
  }

  async start(): Promise<void> {
    // A signal may have come before anybody listened.
    if (this.#stopping.signal.aborted) return void this.signals.emit('SIGTERM')
    await (this.#starting = this.#start(false))
  }

  async stop(): Promise<void> {
    await this.#starting.catch(() => undefined)
    await (this.#isCold ? this.worker?.abort() : this.worker?.stop())
  }

  async abort(): Promise<void> {
    await this.worker?.abort()
    await this.stop()
  }

  async #start(isRestart: boolean): Promise<void> {
    const controls = { signal: this.#stopping.signal, hurry: this.#hurry.signal, isRestart }
    this.worker = await this.#options.start(controls)
  }

  readonly #stopCold = (): void => {
    if (this.#isCold) return this.#hurry.abort()
    this.#isCold = true
    this.#stopping.abort()
    this.signals.emit('SIGQUIT')
  }

  readonly #restart = (): void => {
    const { logger, onLoss } = this.#options
    const { signal } = this.#stopping
    if (this.#isRestarting || signal.aborted) return
    this.#isRestarting = true
    logger.info('restarting when the running calls have ended')
    const restart = async (): Promise<void> => {
      await this.worker?.stop()
      this.worker = null
      this.#isRestarting = false
      if (!signal.aborted) await this.#start(true)
    }
    const onError = (err: unknown): void => {
      if (signal.aborted) return
      logger.error({ err }, 'the worker did not start again')
      onLoss()
      this.stopWarm()
    }
    this.#starting = this.#starting.then(
      () => restart().catch(onError),
      () => undefined,
    )
  }
}
