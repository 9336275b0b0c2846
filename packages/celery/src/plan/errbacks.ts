import type { ExceptionInfo } from '../result/task-meta.ts'
import type { TaskObject, TaskValue } from '../protocol/task-value.ts'
import { groupNode, nodeFromDict, withOptions, type Node } from '../canvas/node.ts'
import { applyNode } from './plan.ts'
import type { PlanDraft } from './plan-draft.ts'
import { stepFailedName, taskFailedName, type SignatureDict } from '../protocol/signature-dict.ts'

/**
 * Tells whether the worker calls an errback itself, with `(request, exception, traceback)`: it knows the task, and the
 * task takes more than the id of the failed one.
 */
export type IsInline = (errback: SignatureDict) => boolean

/** Marks an errback that takes `(request, exception, traceback)`. `celeriac/errbacks.py` writes it too. */
export const takesFailureHeader = 'celeriac_takes_failure'

/** The mark travels with the signature, because the worker of the failed task may not know the errback. */
export const markTakesFailure = (errback: Node): Node =>
  withOptions(errback, { headers: { ...errback.options.headers, [takesFailureHeader]: true } })

export const takesFailure = (headers: TaskObject | null | undefined): boolean =>
  headers?.[takesFailureHeader] === true

export interface FailedTask {
  /** The name of the task. */
  readonly task?: string
  readonly parentId?: string | null
  readonly taskId: string
  readonly rootId: string
  readonly errbacks: readonly SignatureDict[]
  readonly exception: ExceptionInfo
  readonly traceback: string | null
}

/**
 * Errbacks of the old style are published together, with the id of the failed task; the others are called before, or
 * published with the failure if another worker has them.
 * The DAG engine's gets the error too: Celery's workers tell it no more than the id, since it is a task that they do not know.
 */
export function applyErrbacks(failed: FailedTask, isInline: IsInline, draft: PlanDraft): void {
  const { taskId, rootId, errbacks, exception, traceback } = failed
  for (const errback of errbacks)
    if (isInline(errback)) draft.steps.push({ kind: 'call_errback', errback, taskId, exception, traceback })
  const published = errbacks.filter((errback) => !isInline(errback))
  const options = { parent_id: taskId, root_id: rootId }
  for (const errback of published.filter(isOfEngine))
    applyNode(nodeFromDict(errback), { args: [taskId], kwargs: whyOf(failed), options }, draft)
  for (const errback of published.filter(isMarked)) {
    const request = {
      id: taskId,
      task: failed.task ?? null,
      root_id: rootId,
      parent_id: failed.parentId ?? null,
    }
    const why = whyOf(failed)
    applyNode(
      nodeFromDict(errback),
      { args: [request, why.exception, why.traceback], kwargs: {}, options },
      draft,
    )
  }
  const others = published.filter((errback) => !isOfEngine(errback) && !isMarked(errback))
  if (others.length === 0) return
  applyNode(
    groupNode(others.map((errback) => nodeFromDict(errback))),
    { args: [taskId], kwargs: {}, options },
    draft,
  )
}

const isOfEngine = (errback: SignatureDict): boolean =>
  [taskFailedName, stepFailedName].includes(errback.task)
const isMarked = (errback: SignatureDict): boolean => takesFailure(nodeFromDict(errback).options.headers)

/** Calls only the DAG engine's errback. Without `rpc://` the engine has no other way to learn of a revocation. */
export function reportRevocation(revoked: FailedTask, draft: PlanDraft): void {
  const { taskId, rootId, errbacks } = revoked
  const options = { parent_id: taskId, root_id: rootId }
  const kwargs = { ...whyOf(revoked), revoked: true }
  for (const errback of errbacks.filter(isOfEngine))
    applyNode(nodeFromDict(errback), { args: [taskId], kwargs, options }, draft)
}

/** A traceback and the arguments of an error are cut to this many characters, because a message has a limit. */
const longestText = 16_384

/** Writes the error as a result has it. A long traceback keeps its end, which says most. */
function whyOf({ exception, traceback }: FailedTask): Record<'exception' | 'traceback', TaskValue> {
  const { exc_message: message } = exception
  const text = typeof message === 'string' ? message : message.map(String).join(', ')
  return {
    exception: {
      ...exception,
      exc_message: text.length > longestText ? `${text.slice(0, longestText)}…` : message,
    },
    traceback: traceback?.slice(-longestText) ?? null,
  }
}
