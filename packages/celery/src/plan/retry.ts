import { withoutDeaths, type SignatureOptions, type TaskObject, type TaskValue } from '../protocol/index.ts'
import { currentTask, stored, type EndedTask, type TaskFailure } from './after-task.ts'
import { emptyCall } from '../canvas/call.ts'
import type { CanvasStep } from './canvas-step.ts'
import type { CanvasContext } from '../canvas/freeze.ts'
import { taskNode } from '../canvas/node.ts'
import { applyNode } from './plan.ts'
import { optionsOfCall } from './planned-call.ts'
import { PlanDraft } from './plan-draft.ts'

export interface RetryRequest {
  /** These replace the arguments of the call. */
  readonly args?: readonly TaskValue[]
  readonly kwargs?: TaskObject
  /** These hold `countdown` or `eta`, and whatever shall differ from the call, such as `queue` or `priority`. */
  readonly options: SignatureOptions
  /** The message goes back to where it came from. */
  readonly cameFrom: { readonly exchange: string; readonly routingKey: string }
}

/**
 * Publishes the task again under the same id, with all that hangs on it, and then stores the RETRY state. Neither
 * errbacks nor chords hear of it.
 *
 * @param failure why; null when the task gave no error.
 */
export function afterRetry(
  ended: EndedTask,
  retry: RetryRequest,
  failure: TaskFailure | null,
  context: CanvasContext,
): readonly CanvasStep[] {
  const { call } = ended
  const { exchange, routingKey } = retry.cameFrom
  const options: SignatureOptions = {
    ...optionsOfCall(call),
    headers: withoutDeaths(call.headers),
    argsrepr: retry.args === undefined ? (call.argsrepr ?? null) : null,
    kwargsrepr: retry.kwargs === undefined ? (call.kwargsrepr ?? null) : null,
    ...(exchange === '' ? { queue: routingKey } : { exchange, routing_key: routingKey }),
    ...retry.options,
    retries: call.retries + 1,
  }
  const draft = new PlanDraft({ ...context, current: currentTask(ended) })
  const node = taskNode(call.task, {
    args: retry.args ?? call.args,
    kwargs: retry.kwargs ?? call.kwargs,
    options,
  })
  applyNode(node, emptyCall, draft)
  const result = failure === null ? null : { ...failure.exception }
  const state = { state: 'RETRY', result, traceback: failure?.traceback ?? null } as const
  return [...draft.steps, ...stored(ended, state, draft.children)]
}
