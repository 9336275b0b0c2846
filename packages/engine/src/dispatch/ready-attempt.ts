import type { ReadyTask, Run } from '@celeriac/core'
import type { RunEffect } from '../batch/batch-draft.ts'

/** An attempt on its way from `ready` to the broker. */
export interface ReadyAttempt extends ReadyTask {
  readonly run: Run
  readonly attempt: number
}

/** The effect that makes the outbox look at the task again. */
export const dispatchOf = ({ runId, ordinal }: ReadyTask): RunEffect => ({
  runId,
  effect: { type: 'dispatch', ordinal },
})
