/** The engine's part of a run's thread in the log. Each line has the ids of the run and of the request that made it. */
import {
  isFinalRunState,
  isFinalTaskState,
  traceIdOf,
  type OperatorTaskState,
  type RunHead,
} from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import type { BatchDraft, TaskMove } from './batch-draft.ts'

/** A failure is news for the run's user and not a fault of the engine, so it is logged at `info` too. */
const messages: Partial<Record<OperatorTaskState, string>> = {
  running: 'operator started',
  retry_wait: 'attempt failed; it will be tried again',
  failed: 'operator failed',
}

export function logRuns(draft: BatchDraft, logger: Logger): void {
  if (!logger.isLevelEnabled('info')) return
  for (const head of draft.started) logRun(head, logger, 'run started')
  for (const move of draft.moves) logMove(move, draft, logger)
  for (const { head, acceptedAt } of draft.changedHeads())
    if (isFinalRunState(head.state))
      logRun(head, logger, 'run finished', (head.finishedAt ?? acceptedAt) - acceptedAt)
}

function logRun(
  { id, requestId, dagId, state, trace }: RunHead,
  logger: Logger,
  message: string,
  durationMs?: number,
): void {
  const ids = { run_id: id, request_id: requestId, trace_id: traceIdOf(trace) }
  logger.info({ ...ids, dag_id: dagId, state, duration_ms: durationMs }, message)
}

function logMove({ runId, operator, before, after }: TaskMove, draft: BatchDraft, logger: Logger): void {
  const { state, startedAt, finishedAt } = after
  if (state === before.state) return
  const message = messages[state] ?? (isFinalTaskState(state) ? 'operator finished' : null)
  if (message === null && !logger.isLevelEnabled('debug')) return
  const head = draft.headOf(runId)
  const fields = {
    run_id: runId,
    request_id: head?.requestId,
    trace_id: traceIdOf(head?.trace),
    operator_id: operator.id,
    attempt: after.attempt,
    task_id: after.attemptId,
    worker: after.worker,
    from: message === null ? before.state : undefined,
    state,
    code: state === 'running' ? undefined : after.error?.code,
    duration_ms: startedAt === null || finishedAt === null ? undefined : finishedAt - startedAt,
  }
  if (message === null) logger.debug(fields, 'operator task moved')
  else logger.info(fields, message)
}
