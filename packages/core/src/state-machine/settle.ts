import { awaitsStoppedChild } from './child-calls.ts'
import { skipDependent } from './dry-run.ts'
import { beginFanOut, continueFanOut, dropItems } from './fan-out.ts'
import type { RunDraft } from './run-draft.ts'
import { placeholdersIn } from '../values/template.ts'
import { countedAs, decideByCounts } from '../plans/trigger-rules.ts'
import { isFinally, reachOperators } from '../plans/upstream.ts'
import { valuesOf } from '../values/values.ts'
import { beginAttempt } from './waiting.ts'

/** Applies the trigger rule of a pending task, or moves a `for_each` on. Items are begun by their operator alone. */
export function decideTask(draft: RunDraft, ordinal: number): void {
  const task = draft.task(ordinal)
  const { forEach, triggerRule } = draft.operator(ordinal)
  if (forEach !== undefined && task.state === 'waiting') return continueFanOut(draft, task, forEach)
  if (task.state !== 'pending' || task.item !== undefined || awaitsSelectedWork(draft, ordinal)) return
  const ruled = decideByCounts(triggerRule, draft.countsOf(ordinal))
  if (draft.head.isDryRun && (ruled === 'run' || ruled === 'skip') && skipDependent(draft, task, ruled))
    return dropItems(draft, ordinal, 'skipped')
  const verdict = ruled === 'run' && lacksExcusedValue(draft, ordinal) ? 'skip' : ruled
  if (verdict === 'wait') return
  if (verdict === 'run')
    return forEach === undefined ? beginAttempt(draft, task) : beginFanOut(draft, task, forEach)
  const state = verdict === 'skip' ? 'skipped' : verdict
  draft.finish(task, state, {})
  if (forEach !== undefined) dropItems(draft, ordinal, state)
}

/** In a run that ends early, the operators right before a cleanup may be left out while earlier ones still run. */
function awaitsSelectedWork(draft: RunDraft, ordinal: number): boolean {
  const operator = draft.operator(ordinal)
  if (draft.head.selection?.to === undefined || !isFinally(operator, draft.plan)) return false
  const before = reachOperators(draft.plan, operator.upstream, ({ upstream }) => upstream)
  return [...before].some((each) => countedAs(draft.task(each).state) === 'open')
}

/** Whether the operator needs a value of an allowed failure or, as a cleanup, of an operator that had nothing to do. */
function lacksExcusedValue(draft: RunDraft, ordinal: number): boolean {
  const operator = draft.operator(ordinal)
  if ((operator.templates ?? operator.forEach) === undefined || operator.condition !== undefined) return false
  const { triggerRule } = draft.operator(operator.guard ?? ordinal)
  const goesOnAfterFailure = triggerRule === 'finally' || triggerRule === 'all_done'
  return placeholdersIn(operator).some(({ from, key = '' }) => {
    if (from === undefined) return false
    const { state, result } = draft.task(from)
    // A `for_each` that did not succeed still has the values of its good items, if there are any.
    if (goesOnAfterFailure && state !== 'succeeded' && result?.hidesGaps)
      return !Object.hasOwn(valuesOf(result), key)
    return state === 'failed'
      ? draft.operator(from).allowFailure
      : state === 'skipped' && isFinally(operator, draft.plan)
  })
}

/** Decides all that hangs on finished tasks, transitively, and finishes the run when nothing is left. */
export function settle(draft: RunDraft): void {
  // A run that waits for its admission is decided when it starts.
  if (draft.head.state === 'queued') return
  decideUndecided(draft)
  // A cleanup that was held back has no upstream operator left whose end would bring it up again.
  if (
    draft.head.state === 'cancelling' ? !awaitsStoppedChild(draft) : draft.head.selection?.to !== undefined
  ) {
    for (const { ordinal, itemOf } of draft.plan.operators) {
      if (itemOf !== undefined) break
      if (draft.task(ordinal).state === 'pending') draft.undecided.push(ordinal)
    }
    decideUndecided(draft)
  }
  if (draft.unfinished > 0) return
  if (draft.head.state === 'cancelling') draft.finishRun(draft.head.stop?.isTimeout ? 'failed' : 'cancelled')
  else if (draft.head.state === 'running') draft.finishRun(hasFailed(draft) ? 'failed' : 'succeeded')
}

function decideUndecided(draft: RunDraft): void {
  for (let ordinal = draft.undecided.pop(); ordinal !== undefined; ordinal = draft.undecided.pop()) {
    const task = draft.task(ordinal)
    if (!draft.isStopping(ordinal)) {
      // No cleanup begins while a child is being stopped, even if the operators between the two are cancelled already.
      const isHeld =
        draft.head.state === 'cancelling' && task.state === 'pending' && awaitsStoppedChild(draft)
      if (!isHeld) decideTask(draft, ordinal)
    } else if (task.state === 'waiting' && task.wait?.stop === undefined && draft.fanOut(ordinal).open === 0)
      draft.finish(task, 'cancelled', {})
  }
}

/** An item counts through its operator. */
const hasFailed = (draft: RunDraft): boolean =>
  draft.plan.operators.some(({ ordinal, itemOf, allowFailure }) => {
    const { state } = draft.task(ordinal)
    return itemOf === undefined && countedAs(state) === 'failed' && !(allowFailure && state === 'failed')
  })
