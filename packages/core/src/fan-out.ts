/**
 * A `for_each` operator waits while its items run.
 *
 *   pending ──▶ waiting: begins items, `maxActive` at a time ──▶ succeeded or failed, when all items are final
 *                                                            └─▶ ready: a worker appends their tables
 */
import { AppError } from './app-error.ts'
import { itemId, maxItems, maxItemsPerRun } from './items.ts'
import type { JsonObject, JsonValue } from './json.ts'
import type { PlanForEach } from './plan.ts'
import { exactValuesIn } from './resolved-operator.ts'
import {
  newOperatorTask,
  type OperatorTask,
  type TaskFailure,
  type TaskItem,
  type TaskResult,
} from './run.ts'
import type { RunDraft } from './run-draft.ts'
import type { FinalOperatorTaskState } from './states.ts'
import { fillExact, placeholdersIn } from './template.ts'
import { countedAs } from './trigger-rules.ts'
import { exactItems, isSameExact, listForm, partOf, type Exact, type ValueForm } from './value-form.ts'
import { maxValuesBytes, showJson, valuesOf } from './values.ts'
import { beginAttempt, beginWait } from './waiting.ts'

/** Reads the list and makes a task for each item. After a rerun, the items that were not reset keep their outcomes. */
export function beginFanOut(draft: RunDraft, task: OperatorTask, forEach: PlanForEach): void {
  const of = task.ordinal
  beginWait(draft, task, () => {
    const list = readList(draft, of, forEach)
    const { ordinals } = draft.fanOut(of)
    for (const [index, ordinal] of ordinals.entries()) {
      const value = list[index]
      if (value !== undefined && !hasOutcomeFor(draft.task(ordinal), value)) draft.reset(ordinal)
      const item = draft.task(ordinal)
      if (item.state !== 'pending') continue
      if (value === undefined) draft.finish(item, 'skipped', {})
      else draft.put({ ...item, item: itemOf(of, index, value) })
    }
    const first = draft.plan.operators.length
    const added = list.slice(ordinals.length).map((value, offset) =>
      Object.assign(newOperatorTask(first + offset), {
        item: itemOf(of, ordinals.length + offset, value),
      }),
    )
    draft.addItems(of, added)
    return { items: list.length }
  })
  if (draft.task(of).state === 'waiting') draft.undecided.push(of)
  else dropItems(draft, of, 'upstream_failed')
}

const itemOf = (of: number, index: number, { value, form }: Exact): TaskItem => ({
  of,
  index,
  value,
  ...(form && { form }),
})

/** A rerun of an upstream operator alone may have changed the list under the items that were kept. */
const hasOutcomeFor = ({ state, result, item }: OperatorTask, value: Exact): boolean =>
  state === 'pending' ||
  ((state !== 'skipped' || result !== null) && isSameExact(item ?? { value: null }, value))

function readList(
  draft: RunDraft,
  of: number,
  { list: written, form = null, templates = [] }: PlanForEach,
): readonly Exact[] {
  const filled = fillExact(
    { value: { list: written }, form: { '.list': form } },
    templates,
    exactValuesIn(draft),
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
  return exactItems({ value: list, form: partOf(filled.form, 'list') })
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
    if (item.state === 'pending') beginAttempt(draft, item)
  }
  if (next !== first) draft.putFanOut(of, { ...draft.fanOut(of), next })
  // mutation point: fan-out-ends-early (draft.fanOut(of))
  if (draft.fanOut(of).open > 0) return
  const items = currentItems(draft, task)
  const failed = items.filter(({ state }) => countedAs(state) === 'failed')
  const result = { outputs: {}, metrics: {}, compat: [] }
  if (failed.length > 0) draft.finish(task, 'failed', { error: itemsFailure(draft, task, failed) })
  else if (items.every(({ state }) => state === 'skipped')) {
    const skipped = items.length === 0 ? 'the list is empty' : 'every item was skipped'
    draft.finish(task, 'skipped', { result: { ...result, skipped } })
  } else if (forEach.tablePorts.length > 0) draft.makeReady(task)
  else draft.finish(task, 'succeeded', { result: { ...result, ...collectItems(draft, task) } })
}

const currentItems = (draft: RunDraft, { ordinal, wait }: OperatorTask): OperatorTask[] =>
  draft
    .fanOut(ordinal)
    .ordinals.slice(0, wait?.items ?? 0)
    .map((item) => draft.task(item))

function itemsFailure(draft: RunDraft, task: OperatorTask, failed: readonly OperatorTask[]): TaskFailure {
  const [{ item, error } = task] = failed
  const first = `${itemId(draft.operator(task.ordinal).id, item?.index ?? 0)} (${showJson(item?.value ?? null)})`
  return {
    code: 'TASK_ITEMS_FAILED',
    message: `${failed.length} of ${task.wait?.items ?? 0} items failed, first ${first}: ${error?.message ?? 'it was cancelled'}`,
  }
}

/**
 * Turns each value of the items into a list in their order, with null for an item that lacks it. Lists that other
 * operators refer to come first, because those that exceed the size limit are left out.
 */
export function collectItems(
  draft: RunDraft,
  task: OperatorTask,
): Pick<TaskResult, 'metrics' | 'values' | 'values_form'> {
  const items = currentItems(draft, task)
  const rows = items.map(({ state, result }): JsonObject =>
    state === 'succeeded' && result !== null ? valuesOf(result) : {},
  )
  const offered = new Set(rows.flatMap((row) => Object.keys(row)))
  for (const { result } of items) for (const name of result?.unlisted ?? []) offered.delete(name)
  const referred = draft.plan.operators
    .flatMap((operator) => (operator.itemOf === undefined ? placeholdersIn(operator) : []))
    .flatMap(({ from, key = '' }) => (from === task.ordinal && offered.has(key) ? key : []))
  const { id } = draft.operator(task.ordinal)
  const tested = draft.plan.operators.flatMap(({ condition, params: { expression } }) =>
    condition?.sources.includes(task.ordinal) && typeof expression === 'string'
      ? [...offered].filter((name) => expression.includes(`"${id}.${name}"`))
      : [],
  )
  const lists: [string, JsonValue][] = []
  const forms: [string, ValueForm][] = []
  let room = maxValuesBytes
  for (const name of new Set([...referred, ...tested, ...offered])) {
    // Each entry takes two characters at least, so a list that cannot fit is not even built.
    if (rows.length * 2 > room) break
    const list = rows.map((row) => (Object.hasOwn(row, name) ? (row[name] ?? null) : null))
    const size = name.length + JSON.stringify(list).length
    if (size > room) continue
    room -= size
    lists.push([name, list])
    const form = listForm(items.map(({ result }) => partOf(result?.values_form, name)))
    if (form !== null) forms.push([`.${name}`, form])
  }
  return {
    metrics: { items: rows.length },
    values: Object.fromEntries(lists),
    ...(forms.length > 0 && { values_form: Object.fromEntries(forms) }),
  }
}
