import { systemClock } from './clock.ts'
import type { Service } from './lifecycle.ts'
import type { Logger } from './logger.ts'
import type { MetricsRegistry, MetricTable } from './metrics.ts'
import type { SteadyClock } from './steady-clock.ts'
import { every } from './waiting.ts'

export const clockMetricTable = {
  offset: {
    type: 'gauge',
    name: 'clock_offset_seconds',
    help: 'How far the system clock is ahead of the monotonic clock used for time limits and retries. Close to 0 unless the system clock was changed.',
  },
} as const satisfies MetricTable

/** Clocks that NTP keeps stay well within this offset. */
const jumpMs = 1_000
const lookEveryMs = 10_000

export interface ClockWatchDeps {
  readonly clock: SteadyClock
  readonly logger: Logger
  readonly metrics: MetricsRegistry
}

/** Says when somebody sets the machine's clock, and when the steady clock has caught up with it. */
export class ClockWatch implements Service {
  readonly name = 'clock-watch'
  readonly #deps: ClockWatchDeps
  #hasJumped = false
  #cancelTimer: () => void = () => {}

  constructor(deps: ClockWatchDeps) {
    this.#deps = deps
    const { offset } = deps.metrics.register(clockMetricTable)
    deps.metrics.onExpose(() => offset.set(deps.clock.offsetMs() / 1_000))
  }

  async start(): Promise<void> {
    this.#cancelTimer = every(lookEveryMs, systemClock, () => this.look())
  }

  async stop(): Promise<void> {
    this.#cancelTimer()
  }

  /** Compares the clocks once, and logs only a change. */
  look(): void {
    const offsetMs = this.#deps.clock.offsetMs()
    const hasJumped = Math.abs(offsetMs) > jumpMs
    if (hasJumped === this.#hasJumped) return
    this.#hasJumped = hasJumped
    const fields = { offset_s: offsetMs / 1_000 }
    if (hasJumped)
      this.#deps.logger.warn(fields, "the machine's clock jumped; time limits go on by the old one")
    else this.#deps.logger.info(fields, "time limits go by the machine's clock again")
  }
}
