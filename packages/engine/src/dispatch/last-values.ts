import {
  buildLastValueResult,
  lastValueAlgorithm,
  messageOf,
  nameLastValue,
  resolvedOperator,
  type EngineEvent,
} from '@celeriac/core'
import { isOutage } from '@celeriac/runtime'
import { failedForGood } from '../batch/incoming.ts'
import { failureOf } from './outbox.ts'
import { stillReady, type DispatchDeps, type ReadyAttempt } from './ready-attempt.ts'

const retryMs = 2_000

const readsLastValue = ({ operator }: ReadyAttempt): boolean => operator.algoName === lastValueAlgorithm

/**
 * Answers the attempts of `last_value` from the database, which workers cannot reach. The task stays `ready` until the
 * answer is committed, so the next owner of the run looks it up again.
 */
export class LastValues {
  readonly #deps: DispatchDeps
  #isStopped = false

  constructor(deps: DispatchDeps) {
    this.#deps = deps
  }

  /** Keeps the attempts that it answers, and returns the others. */
  answer(attempts: readonly ReadyAttempt[]): readonly ReadyAttempt[] {
    if (!attempts.some(readsLastValue)) return attempts
    for (const attempt of attempts)
      if (readsLastValue(attempt) && !this.#isStopped) void this.#settle(attempt)
    return attempts.filter((attempt) => !readsLastValue(attempt))
  }

  stop(): void {
    this.#isStopped = true
  }

  async #settle(attempt: ReadyAttempt): Promise<void> {
    const { cache, clock, inbox, logger } = this.#deps
    const { runId, operator } = attempt
    try {
      inbox.send(runId, await this.#lookUp(attempt))
    } catch (error) {
      if (!isOutage(error)) return inbox.send(runId, failedForGood(attempt, failureOf(error)))
      logger.warn(
        { err: messageOf(error), run_id: runId, operator_id: operator.id },
        'last value not read; it is tried again',
      )
      clock.after(retryMs, () => this.answer(stillReady([attempt], cache)))
    }
  }

  async #lookUp({ run, runId, ordinal, attempt }: ReadyAttempt): Promise<EngineEvent> {
    const { store, clock, checkParams } = this.#deps
    const [operator, startedAt] = [resolvedOperator(run, ordinal), clock.now()]
    checkParams?.(operator)
    const found = await store.findLastValue({ runId, attempt, ...nameLastValue(operator) })
    const result = buildLastValueResult(operator, found)
    return {
      type: 'succeeded',
      ordinal,
      attempt,
      result,
      worker: null,
      startedAt,
      ...(found?.isSensitive && { isSensitive: true }),
    }
  }
}
