import { beginFanOut, continueFanOut, dropItems } from './fan-out.ts'
import type { RunDraft } from './run-draft.ts'
import { countedAs, decideByCounts } from './trigger-rules.ts'
import { beginAttempt } from './waiting.ts'

/** Applies the trigger rule of a pending task, or moves a `for_each` on. Items are begun by their operator alone. */
export function decideTask(draft: RunDraft, ordinal: number): void {
  const task = draft.task(ordinal)
  const { forEach, triggerRule } = draft.operator(ordinal)
  if (forEach !== undefined && task.state === 'waiting') return continueFanOut(draft, task, forEach)
  if (task.state !== 'pending' || task.item !== undefined) return
  const verdict = decideByCounts(triggerRule, draft.countsOf(ordinal))
  if (verdict === 'wait') return
  if (verdict === 'run')
    return forEach === undefined ? beginAttempt(draft, task) : beginFanOut(draft, task, forEach)
  const state = verdict === 'skip' ? 'skipped' : verdict
  draft.finish(task, state, {})
  if (forEach !== undefined) dropItems(draft, ordinal, state)
}

/** Decides all that hangs on finished tasks, transitively, and finishes the run when nothing is left. */
export function settle(draft: RunDraft): void {
  // A run that waits for its admission is decided when it starts.
  if (draft.head.state === 'queued') return
  for (let ordinal = draft.undecided.pop(); ordinal !== undefined; ordinal = draft.undecided.pop())
    if (!draft.isStopping(ordinal)) decideTask(draft, ordinal)
    else if (draft.task(ordinal).state === 'waiting' && draft.fanOut(ordinal).open === 0)
      draft.finish(draft.task(ordinal), 'cancelled', {})
  if (draft.unfinished > 0) return
  if (draft.head.state === 'cancelling') draft.finishRun(draft.head.stop?.isTimeout ? 'failed' : 'cancelled')
  else if (draft.head.state === 'running') draft.finishRun(hasFailed(draft) ? 'failed' : 'succeeded')
}

/** An item counts through its operator. */
const hasFailed = (draft: RunDraft): boolean =>
  draft.plan.operators.some(({ ordinal, itemOf, allowFailure }) => {
    const { state } = draft.task(ordinal)
    return itemOf === undefined && countedAs(state) === 'failed' && !(allowFailure && state === 'failed')
  })
