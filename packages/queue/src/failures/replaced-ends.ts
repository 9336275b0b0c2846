/** Ends the calls that a replacement stands for: their unique keys are freed, and a failure is recorded under their ids. */
import {
  innerNodes,
  nodeFromDict,
  type Node,
  type SignatureDict,
  type TaskCall,
  type TaskFailure,
  type TaskValue,
} from '@celeriac/celery'
import { isAppError } from '@celeriac/core'
import { readReplacedCalls, type ReplacedCall } from '../canvas/replaced-calls.ts'
import { hasSecrets } from '../history/shared-outcomes.ts'
import type { WorkerHistory } from '../history/worker-history.ts'
import { encodeOutcome } from '../limits/key-records.ts'
import type { Outcome } from '../limits/key-state.ts'
import { readResumedHolds, type ResumedEnd } from '../limits/resumed-holds.ts'
import type { WorkerNode } from '../worker/node/worker-node.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import { describeReplaced, type Settlement, type TaskEnd } from '../worker/plain/settling/settlement.ts'
import { answersStep } from './answers-step.ts'

export interface FlowDeps extends WorkerNode {
  readonly history: WorkerHistory
  readonly endHolds: (replaced: ReplacedCall, outcome: Outcome | null) => Promise<void> | undefined
  readonly endResumedHolds: (call: TaskCall, end: ResumedEnd) => Promise<void> | undefined
}

const finalOutcomes: ReadonlySet<Settlement['outcome']> = new Set([
  'succeeded',
  'failed',
  'rejected',
  'revoked',
  'ignored',
])

/** Gives the ids of these signatures' tasks, and of the steps that follow them. An invalid canvas has none. */
export function listTaskIds(signatures: readonly SignatureDict[]): readonly string[] {
  const list = (node: Node): string[] => [
    ...(node.kind === 'task' ? [node.options.task_id ?? ''] : innerNodes(node).flatMap(list)),
    ...listTaskIds(node.options.chain ?? []),
  ]
  try {
    return signatures.flatMap((each) => list(nodeFromDict(each)))
  } catch {
    return []
  }
}

/** This comes before anyone hears of the task's end, so a caller who sees the result finds the key free. @throws Abandoned */
export async function endReplacedCalls(
  task: PlainTask,
  { outcome, failure, acknowledgement }: Settlement,
  end: TaskEnd,
  deps: FlowDeps,
): Promise<void> {
  if (acknowledgement === 'requeue') return
  const { id, call } = task
  const hasFailed = outcome === 'failed' || outcome === 'rejected'
  const isFinal = finalOutcomes.has(outcome)
  const isPrivate = task.hasPrivateOutcome || hasSecrets(task, deps.history)
  if ((isFinal || end.kind === 'replaced') && readResumedHolds(call).length > 0) {
    const value = hasFailed ? failure : end.kind === 'returned' ? end.value : undefined
    const shared = value === undefined ? null : encodeShared(!hasFailed, value, isPrivate)
    const resumed = { isBroken: isFinal && outcome !== 'succeeded', outcome: shared }
    await tellStore(id, () => deps.endResumedHolds(call, resumed), deps)
  }
  if (!isFinal) return
  const endedIds = outcome === 'succeeded' ? [id] : [id, ...listTaskIds(call.chain ?? [])]
  // A task holds its key from the moment that it asks for a replacement, which may then be refused.
  const all = end.kind === 'replaced' ? describeReplaced(task) : readReplacedCalls(call)
  // Nothing follows a task that is ignored, so every call that waits for it has ended.
  const ended = all.filter((each) => outcome === 'ignored' || endedIds.includes(each.id))
  if (ended.length === 0) return
  if (failure)
    return failReplacedCalls(ended, call, { failure, causes: hasFailed ? [id] : null, isPrivate }, deps)
  const shared = end.kind === 'returned' ? encodeShared(true, end.value, isPrivate) : null
  for (const each of ended) await freeKeys(each, shared, deps)
}

/** `causes` are the calls that have failed. It is null if the replacement was revoked. @throws Abandoned */
export async function failReplacedCalls(
  ended: readonly ReplacedCall[],
  call: TaskCall,
  {
    failure,
    causes,
    isPrivate,
  }: {
    readonly failure: TaskFailure
    readonly causes: readonly string[] | null
    readonly isPrivate: boolean
  },
  deps: FlowDeps,
): Promise<void> {
  for (const each of ended) {
    await freeKeys(each, causes && encodeShared(false, failure, isPrivate), deps)
    // The last task of a replacement has the call's id, and a record of its own.
    if (each.id === call.id) continue
    // The error's own text is left out, because only the worker of the failed call could mask it.
    const message = causes?.length
      ? `calls of its replacement failed: ${causes.join(', ')}`
      : 'the last task of its replacement was not called'
    await deps.history.recordUnreached(
      each,
      call.rootId,
      { type: failure.exception.exc_type, message },
      causes,
      !answersStep(call),
    )
  }
}

/** A parked task has no result to share. @throws Abandoned */
export const failResumedHolds = (call: TaskCall, deps: FlowDeps): Promise<void> =>
  tellStore(call.id, () => deps.endResumedHolds(call, { isBroken: true, outcome: null }), deps)

async function freeKeys(replaced: ReplacedCall, outcome: Outcome | null, deps: FlowDeps): Promise<void> {
  if (Object.keys(replaced.holds).length > 0)
    await tellStore(replaced.id, () => deps.endHolds(replaced, outcome), deps)
}

async function tellStore(id: string, tell: () => Promise<void> | undefined, deps: FlowDeps): Promise<void> {
  try {
    await deps.patience.call(async () => tell())
  } catch (err) {
    if (!isAppError(err)) throw err
    deps.logger.warn(
      { err, task_id: id },
      "a unique key may be freed late; give this worker the task's limit store",
    )
  }
}

function encodeShared(
  isSuccess: boolean,
  value: TaskValue | TaskFailure,
  isPrivate: boolean,
): Outcome | null {
  try {
    return { ...encodeOutcome(isSuccess, value), isPrivate }
  } catch {
    return null
  }
}
