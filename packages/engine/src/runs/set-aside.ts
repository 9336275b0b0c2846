import { AppError, messageOf, partitionOf, type Instant } from '@celeriac/core'
import type { EngineDeps } from '../engine-deps.ts'

/** A run is tried again after this time, so that whoever mends its rows need not restart anything. */
const retryAfterMs = 60_000
/** Within that time, a run whose rows somebody else has changed is loaded again at most this often. */
const mostConflicts = 5

/**
 * Runs that cannot be loaded or stored for reasons of their own: a corrupt plan, a row that a constraint refuses. They are
 * out of memory, so that their partition goes on without them, and are tried again now and then.
 */
export class SetAside {
  readonly #deps: Pick<EngineDeps, 'clock' | 'logger'>
  readonly #runs = new Map<string, { retryAt: Instant; isTried: boolean; partition: number }>()

  constructor(deps: Pick<EngineDeps, 'clock' | 'logger'>) {
    this.#deps = deps
  }

  /** How often, and since when, the rows of a run were not as the engine had left them. */
  readonly #conflicts = new Map<string, { count: number; readonly since: Instant }>()

  get size(): number {
    let size = 0
    for (const { isTried } of this.#runs.values()) size += Number(!isTried)
    return size
  }

  /** Whether the run is set aside. It is not while it is being tried again. */
  has(runId: string): boolean {
    return this.#runs.get(runId)?.isTried === false
  }

  /** Whether the partition has such a run. Its attempts are unknown, so no unknown attempt there may be revoked. */
  concerns(partition: number): boolean {
    for (const run of this.#runs.values()) if (run.partition === partition) return true
    return false
  }

  partitionOf(runId: string): number | undefined {
    return this.#runs.get(runId)?.partition
  }

  add(runId: string, error: unknown, partition = partitionOf(runId)): void {
    const { clock, logger } = this.#deps
    const fields = { run_id: runId, err: error instanceof Error ? error : messageOf(error) }
    if (this.#runs.has(runId)) logger.debug(fields, 'run stays set aside')
    else logger.error(fields, 'run set aside: it cannot be loaded or stored; it is tried again every minute')
    this.#runs.set(runId, { retryAt: clock.now() + retryAfterMs, isTried: false, partition })
  }

  /**
   * The rows of these runs were changed by somebody else; they are loaded again, and what came is delivered again. Throws
   * when that goes on and on: then one of the events is to blame, or the run.
   */
  conflicted(runIds: readonly string[]): void {
    const { clock, logger } = this.#deps
    logger.error({ run_ids: runIds }, 'rows changed under the engine; runs are loaded again')
    const now = clock.now()
    for (const [runId, { since }] of this.#conflicts)
      if (since + retryAfterMs <= now) this.#conflicts.delete(runId)
    for (const runId of runIds) {
      const known = this.#conflicts.get(runId)
      if (known === undefined) this.#conflicts.set(runId, { count: 1, since: now })
      else if (++known.count > mostConflicts)
        throw new AppError(
          'INTERNAL_ERROR',
          'the rows of the run are changed whenever the engine stores them',
          {
            details: { run_id: runId },
          },
        )
    }
  }

  /** Returns the runs to try again now. One that was tried and has not come back since counts as mended. */
  takeDue(): string[] {
    const { clock, logger } = this.#deps
    const now = clock.now()
    const due: string[] = []
    for (const [runId, run] of this.#runs) {
      if (run.retryAt > now) continue
      if (run.isTried) {
        this.#runs.delete(runId)
        logger.info({ run_id: runId }, 'run is no longer set aside')
        continue
      }
      this.#runs.set(runId, { retryAt: now + retryAfterMs, isTried: true, partition: run.partition })
      due.push(runId)
    }
    return due
  }

  /** True while it is tried again: what came about it meanwhile may have been lost. */
  isTried(runId: string): boolean {
    return this.#runs.get(runId)?.isTried === true
  }

  forget(partition: number): void {
    for (const [runId, run] of this.#runs) if (run.partition === partition) this.#runs.delete(runId)
  }
}
