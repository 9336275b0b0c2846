import { maskedValue, type JsonObject } from '@celeriac/core'
import { isSensitiveCall } from '../../../history/shared-outcomes.ts'
import type { TaskEvents } from '../../node/task-events.ts'
import { hasWaitedInVain, parkUnfit } from '../newer-worker.ts'
import type { PlainTask } from '../plain-task.ts'
import type { TaskEnd } from './settlement.ts'
import { isUnread, type SettledEnd, type SettledOutcome, type Settler } from './settler.ts'
import type { StepDeps } from './step-runner.ts'

type Run = { readonly pid: number; readonly durationMs: number; readonly limitS: number | null }
type Deps = StepDeps & {
  readonly events: TaskEvents
  returnUncounted(task: PlainTask): Promise<void> | undefined
  onEnded(task: PlainTask, outcome: SettledOutcome): void
}

/** Python stores and publishes, and has its own log and spans. What is left is the history, the message and the events. */
export async function settleInPython(
  given: TaskEnd,
  task: PlainTask,
  run: Run,
  settler: Settler,
  deps: Deps,
): Promise<void> {
  const isSensitive = given.kind !== 'settled' && isSensitiveCall(task, deps.history)
  const end =
    given.kind === 'settled' ? given : await reportInPython(given, task, { ...run, isSensitive }, settler)
  const { outcome, acknowledgement } = end
  await deps.history.recordEnd(task, { outcome, acknowledgement, steps: [] }, end, run.durationMs)
  // Celery would requeue a call that rejects itself or kills its child without a pause, for ever.
  if (acknowledgement === 'requeue' && !task.isWorkerStopping && !task.isAcknowledged && !task.isCancelled)
    await deps.delays.returnRejected(task)
  if (outcome === 'failed' && hasWaitedInVain(task)) await parkUnfit(task, deps)
  if (outcome === 'returned' && task.isWorkerStopping) await deps.returnUncounted(task)
  task.acknowledge(acknowledgement)
  for (const [type, fields] of deps.events.isEnabled ? end.events : [])
    deps.events.send(
      type as 'task-failed',
      task.id,
      isSensitiveCall(task, deps.history) ? hide(fields) : fields,
    )
  deps.onEnded(task, outcome)
}

/** Lets Python settle a call that was refused, killed or lost. A call that another worker will get needs nothing. */
export async function reportInPython(
  end: TaskEnd,
  task: PlainTask,
  { pid, limitS, isSensitive = false }: Pick<Run, 'pid' | 'limitS'> & { readonly isSensitive?: boolean },
  settler: Settler,
): Promise<SettledEnd> {
  if (end.kind === 'settled') return end
  const { deliveries, startedAt, isAcknowledged } = task
  const facts = { startedAt, pid, isAcknowledged, isUnread: isUnread(task.call) }
  const tell = (reason: string, detail?: string | number | null): Promise<SettledEnd> =>
    settler.report(deliveries[0], { reason, detail, ...facts })
  if (end.kind === 'refused') return tell(end.reason)
  if (end.kind === 'returned' || end.kind === 'failed') {
    const answer = { kind: end.kind, value: end.kind === 'failed' ? end.failure : end.value }
    const isMerged = task.mergedWith !== null
    return settler.report(deliveries[0], { reason: 'answered', answer, isMerged, isSensitive, ...facts })
  }
  if (end.kind === 'killed' && end.reason === 'time_limit') return tell(end.reason, limitS)
  if (end.kind === 'killed' && end.reason === 'terminated') return tell(startedAt ? end.reason : 'revoked')
  if (isAcknowledged || (end.kind === 'lost' && !task.isWorkerStopping))
    return tell('worker_lost', end.kind === 'lost' ? end.detail : 'the worker ended it')
  const untold = { reason: null, events: [], shown: {} }
  return { kind: 'settled', outcome: 'returned', acknowledgement: 'requeue', ...untold }
}

const hide = (fields: JsonObject): JsonObject => ({
  ...fields,
  ...('result' in fields && { result: maskedValue }),
  ...('exception' in fields && { exception: maskedValue, traceback: null }),
})
