/**
 * A `for_each` operator waits while its items run.
 *
 *   pending ──▶ waiting: begins items, `maxActive` at a time ──▶ succeeded or failed, when all items are final
 *                                                            └─▶ ready: a worker appends their tables
 */
import { AppError } from '../errors/app-error.ts'
import { summarizeDryItems } from './dry-run.ts'
import { assignItems, type ListEntry } from './item-places.ts'
import { collectItems, currentItems, describeFailedItems } from '../values/item-values.ts'
import { maxItems, maxItemsPerRun } from '../runs/items.ts'
import type { PlanForEach } from '../plans/plan.ts'
import { exactValuesIn } from '../values/resolved-operator.ts'
import type { OperatorTask } from '../runs/run.ts'
import type { RunDraft } from './run-draft.ts'
import type { FinalOperatorTaskState } from './states.ts'
import { fillExact, placeholdersOf } from '../values/template.ts'
import { countedAs } from '../plans/trigger-rules.ts'
import { exactItems, partOf } from '../encoding/value-form.ts'
import { listGaps, showJson } from '../values/values.ts'
import { beginAttempt, beginWait } from './waiting.ts'

const noResult = { outputs: {}, metrics: {}, compat: [] } as const
const gapReason = 'the item that it stands for was skipped, failed or gave no value'

/** Reads the list and makes a task for each item. After a rerun, the items that were not reset keep their outcomes. */
export function beginFanOut(draft: RunDraft, task: OperatorTask, forEach: PlanForEach): void {
  const of = task.ordinal
  beginWait(draft, task, () => {
    const list = readList(draft, of, forEach)
    assignItems(draft, of, list)
    return { items: list.length }
  })
  if (draft.task(of).state === 'waiting') draft.undecided.push(of)
  else dropItems(draft, of, 'upstream_failed')
}

function readList(
  draft: RunDraft,
  of: number,
  { list: written, form = null, templates = [] }: PlanForEach,
): readonly ListEntry[] {
  // If the list is that of another `for_each`, the items of the two have the same indexes.
  const [source] = templates[0]?.path.length === 1 ? placeholdersOf(templates[0]) : []
  const filled = fillExact(
    { value: { list: written }, form: { '.list': form } },
    templates,
    exactValuesIn(draft, undefined, source === undefined ? 'dropped' : 'kept'),
  )
  const { list } = filled.value
  const refuse = (message: string): AppError => new AppError('TASK_INVALID_PARAMS', message)
  if (!Array.isArray(list)) throw refuse(`for_each needs a list; got ${showJson(list)}`)
  const advice = 'let each item handle a batch'
  if (list.length > maxItems)
    throw refuse(`for_each takes at most ${maxItems} items, and the list has ${list.length}; ${advice}`)
  const firstItem = draft.plan.operators.findIndex(({ itemOf }) => itemOf !== undefined)
  const others =
    firstItem < 0 ? 0 : draft.plan.operators.length - firstItem - draft.fanOut(of).ordinals.length
  if (others + list.length > maxItemsPerRun)
    throw refuse(`a run has at most ${maxItemsPerRun} items over all its operators; ${advice}`)
  const gaps = new Set(source?.from === undefined ? [] : listGaps(draft.task(source.from), source.key ?? ''))
  return exactItems({ value: list, form: partOf(filled.form, 'list') }).map((entry, index) =>
    gaps.has(index) ? { value: null, isGap: true } : entry,
  )
}

/** Ends the items that a rerun has reset, when their operator ends without reading its list. */
export function dropItems(draft: RunDraft, of: number, state: FinalOperatorTaskState): void {
  for (const ordinal of draft.fanOut(of).ordinals)
    if (draft.task(ordinal).state === 'pending') draft.finish(draft.task(ordinal), state, {})
}

/** Begins as many items as may be active, and ends the wait when none is open. */
export function continueFanOut(draft: RunDraft, task: OperatorTask, forEach: PlanForEach): void {
  const of = task.ordinal
  const { ordinals, next: first } = draft.fanOut(of)
  let next = first
  // mutation point: max-active-ignored (forEach)
  while (next < ordinals.length && draft.fanOut(of).active < (forEach.maxActive ?? Infinity)) {
    const item = draft.task(ordinals[next++] ?? -1)
    if (item.state !== 'pending') continue
    if (item.item?.isGap) draft.finish(item, 'skipped', { result: { ...noResult, skipped: gapReason } })
    else beginAttempt(draft, item)
  }
  if (next !== first) draft.putFanOut(of, { ...draft.fanOut(of), next })
  // mutation point: fan-out-ends-early (draft.fanOut(of))
  if (draft.fanOut(of).open > 0) return
  const items = currentItems(draft, task)
  const failed = items.filter(({ state }) => countedAs(state) === 'failed')
  const dry = summarizeDryItems(items)
  const goesOn =
    forEach.allowsItemFailure === true && (dry !== null || items.some(({ state }) => state === 'succeeded'))
  if (failed.length > 0 && !goesOn)
    draft.finish(task, 'failed', {
      error: { code: 'TASK_ITEMS_FAILED', message: describeFailedItems(draft, task, failed) },
    })
  else if (dry !== null) draft.finish(task, 'skipped', { result: dry })
  else if (items.every(({ state }) => state === 'skipped')) {
    const skipped = items.length === 0 ? 'the list is empty' : 'every item was skipped'
    draft.finish(task, 'skipped', { result: { ...noResult, skipped } })
  } else if (forEach.tablePorts.length > 0) draft.makeReady(task)
  else draft.finish(task, 'succeeded', { result: collectItems(draft, task, noResult) })
}
