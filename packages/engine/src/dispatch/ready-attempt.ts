import {
  connectionsOf,
  executedOperator,
  type OperatorTask,
  type PlanOperator,
  type ReadyTask,
  type Run,
  type RunOwner,
} from '@celeriac/core'
import type { Inbox } from '../batch/inbox.ts'
import type { EngineDeps } from '../engine-deps.ts'
import type { Ownership } from '../partitions/ownership.ts'
import type { RunCache } from '../runs/run-cache.ts'

export interface DispatchDeps extends EngineDeps {
  readonly cache: RunCache
  readonly inbox: Inbox
  readonly ownership: Ownership
}

/** An attempt on its way from `ready` to the broker. Every stage takes and passes on this type. */
export interface ReadyAttempt extends ReadyTask {
  readonly run: Run
  readonly operator: PlanOperator
  /** The connections that its worker must have. */
  readonly connections: readonly string[]
  readonly owner?: RunOwner | undefined
  readonly attempt: number
  readonly attemptId: string
}

export type AttemptRef = Pick<ReadyAttempt, 'runId' | 'ordinal' | 'attemptId'>

export type PassOn = (attempts: readonly ReadyAttempt[]) => void

export function toAttempt(
  run: Run,
  { ordinal, attempt, attemptId, readyAt }: OperatorTask,
): ReadyAttempt | null {
  const written = run.plan.operators[ordinal]
  if (written === undefined || attemptId === null) return null
  const operator = executedOperator(written)
  const { executor } = operator
  const connections = connectionsOf(operator, run.head)
  return {
    run,
    runId: run.head.id,
    operator,
    connections,
    owner: run.owner,
    ordinal,
    executor,
    attempt,
    attemptId,
    readyAt: readyAt ?? 0,
  }
}

/** Finds the attempt's task, unless the attempt was replaced or the run has left this engine. */
export function taskOf({ runId, ordinal, attemptId }: AttemptRef, cache: RunCache): OperatorTask | undefined {
  const task = cache.get(runId)?.run.tasks[ordinal]
  return task?.attemptId === attemptId ? task : undefined
}

/** Drops the attempts that have moved on while they waited. The others get their run again, in case it was reloaded. */
export const stillReady = (attempts: readonly ReadyAttempt[], cache: RunCache): ReadyAttempt[] =>
  attempts.flatMap((attempt) => {
    const run = cache.get(attempt.runId)?.run
    return run !== undefined && taskOf(attempt, cache)?.state === 'ready' ? { ...attempt, run } : []
  })
