/** Fails the operators whose calls ended in a way that sends the engine no answer, but that the history has recorded. */
import type { Clock, RecordedCallDetails, TaskFailure, TaskHistoryStore } from '@celeriac/core'
import { Loop, reportChanges, type PassDeps, type Service } from '@celeriac/runtime'
import { mapInBatches } from './call-selection.ts'

export interface UnansweredOperatorsDeps extends PassDeps {
  readonly history: Pick<TaskHistoryStore, 'findCalls'>
  readonly engine: {
    listAwaitedCalls(): readonly string[]
    reportFailed(taskId: string, failure: TaskFailure, worker: string | null): void
  }
  readonly clock: Pick<Clock, 'after'>
}

const everyMs = 5_000
/** With many open operators, the pause grows, so that the database is asked about 200 calls a second at most. */
const pausePerCallMs = 5

export class UnansweredOperators implements Service {
  readonly name = 'unanswered-operators'
  readonly #deps: UnansweredOperatorsDeps
  readonly #loop = new Loop()
  #seen: ReadonlySet<string> = new Set()

  constructor(deps: UnansweredOperatorsDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    const { engine, clock, logger } = this.#deps
    this.#loop.start(clock, everyMs, async () => {
      await this.check().catch((err: unknown) =>
        logger.warn({ err }, 'the calls of operators could not be looked up in the task history'),
      )
      return Math.max(everyMs, engine.listAwaitedCalls().length * pausePerCallMs)
    })
  }

  stop(): Promise<void> {
    return this.#loop.stop()
  }

  /**
   * Returns how many operators it failed. An end counts at its second sighting, so that an answer which the task sent
   * before `Ignore` comes first.
   */
  async check(): Promise<number> {
    const { history, engine } = this.#deps
    const seen = new Set<string>()
    for (const call of await mapInBatches(engine.listAwaitedCalls(), (ids) => history.findCalls(ids))) {
      const failure = failureOf(call)
      if (failure === null) continue
      if (this.#seen.has(call.taskId)) engine.reportFailed(call.taskId, failure, call.worker)
      seen.add(call.taskId)
    }
    const failed = [...seen].filter((taskId) => this.#seen.has(taskId))
    this.#seen = seen
    return reportChanges(this.#deps, 'operators_failed', failed.length, { task_ids: failed })
  }
}

function failureOf({ state, reason, name, attempts }: RecordedCallDetails): TaskFailure | null {
  if (state === 'failed' && reason === 'unknown_task')
    return {
      code: 'TASK_ALGORITHM_NOT_FOUND',
      excType: 'NotRegistered',
      message: `the worker does not know the task ${name}; check the operator's task and queue`,
    }
  // With a reason, the end is only presumed: the task may have replaced itself, and its replacement will answer.
  if (state !== 'ignored' || reason !== null) return null
  // A task can put itself off by sending its own call again before it raises Ignore.
  const latest = attempts.at(-1)
  if ((latest?.sentAt ?? 0) >= (latest?.startedAt ?? Infinity)) return null
  return {
    code: 'TASK_FAILED',
    excType: 'Ignore',
    message: 'the task raised Ignore, so it has no result; return a value instead',
  }
}
