/** `-B` with a scheduler class: every worker waits for the lease, and its holder runs the class. */
import { setTimeout as sleep } from 'node:timers/promises'
import { backoffMs, Loop, systemClock as clock, type Logger } from '@celeriac/runtime'
import { createBeatLease, type BeatLease, type LeaseAddress } from './beat-lease.ts'
import { BeatProcess } from './beat-process.ts'
import type { CeleryCommand } from './spawn-python.ts'

export interface BeatServicePlan extends LeaseAddress {
  /** The workers fire the plain entries of `beat_schedule` themselves. */
  readonly skipsPlainEntries: boolean
}

const renewEveryMs = 1_000
const restartBackoff = { firstMs: 1_000, longestMs: 30_000 }

export class BeatService {
  readonly #command: CeleryCommand
  readonly #plan: BeatServicePlan
  readonly #logger: Logger
  readonly #loop = new Loop()
  #lease: BeatLease | undefined
  #process: BeatProcess | undefined
  #failures = 0

  constructor(command: CeleryCommand, plan: BeatServicePlan, logger: Logger) {
    this.#command = command
    this.#plan = plan
    this.#logger = logger
    this.#loop.start(clock, 0, () => this.#takeTurn())
  }

  /** Frees the lease at once, so that another worker fires while this one finishes its calls. */
  async stop(how: 'stop' | 'abort'): Promise<void> {
    const ended = this.#loop.stop()
    if (how === 'abort') this.#process?.kill('the worker stops')
    await (this.#process === undefined ? this.#lease?.stop() : this.#process.stop())
    await ended
  }

  /** Resolves with the pause until the next turn. The lease is free meanwhile, so a healthy worker can take it. */
  async #takeTurn(): Promise<number> {
    const { signal } = this.#loop
    try {
      const lease = (this.#lease = await createBeatLease(this.#plan, this.#logger))
      if (!signal.aborted) await lease.start()
      while (!signal.aborted && !(await lease.renew())) await sleep(renewEveryMs, undefined, { signal })
      if (!signal.aborted) await this.#run(lease)
    } catch (err) {
      if (!signal.aborted) this.#logger.warn({ err }, 'the lease of beat cannot be taken; it is tried again')
    }
    await this.#lease?.stop()
    return backoffMs(restartBackoff, this.#failures++)
  }

  async #run(lease: BeatLease): Promise<void> {
    const { nodeName: hostname, skipsPlainEntries } = this.#plan
    const setup = { hostname, skips_plain_entries: skipsPlainEntries }
    const running = (this.#process = new BeatProcess(this.#command, setup, lease))
    this.#logger.info('this worker holds the lease, and starts beat')
    const startedAt = clock.now()
    const watch = new Loop()
    watch.start(clock, renewEveryMs, () => running.watch().then(() => renewEveryMs))
    const reason = await running.ended
    void watch.stop()
    this.#process = undefined
    if (clock.now() - startedAt > 2 * restartBackoff.longestMs) this.#failures = 0
    if (!this.#loop.signal.aborted)
      this.#logger.error(`beat has ended: ${reason}; this worker or another starts it again`)
  }
}
