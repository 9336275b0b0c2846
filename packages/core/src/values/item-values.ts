/** What a `for_each` passes on of the values of its items. */
import type { WarningCode } from '../errors/warning-codes.ts'
import { skippedInChild } from '../plans/effects.ts'
import { itemId } from '../runs/items.ts'
import type { JsonObject, JsonValue } from '../encoding/json.ts'
import type { DagPlan, PlanOperator } from '../plans/plan.ts'
import type { FanOut, OperatorTask, RunHead, TaskResult } from '../runs/run.ts'
import type { FinalOperatorTaskState } from '../state-machine/states.ts'
import { placeholdersIn, placeholdersOf } from './template.ts'
import { countedAs } from '../plans/trigger-rules.ts'
import { listForm, partOf, type ValueForm } from '../encoding/value-form.ts'
import { findItemLists, gapRuleOf, maxItemListsBytes, maxValuesBytes, showJson, valuesOf } from './values.ts'
import { withSkippedWrites } from '../runs/work-identity.ts'
import { liftVerdicts } from '../verdicts/result-verdicts.ts'

/** The part of a `RunDraft` that is read here. That class calls `keepGoodItems`, so it cannot be imported. */
interface ItemSource {
  readonly head: RunHead
  readonly plan: DagPlan
  operator(ordinal: number): PlanOperator
  task(ordinal: number): OperatorTask
  fanOut(ordinal: number): FanOut
}

export const currentItems = (draft: ItemSource, { ordinal, wait }: OperatorTask): OperatorTask[] =>
  draft
    .fanOut(ordinal)
    .ordinals.slice(0, wait?.items ?? 0)
    .map((item) => draft.task(item))

export function describeFailedItems(
  draft: ItemSource,
  task: OperatorTask,
  failed: readonly OperatorTask[],
): string {
  const [{ item, error } = task] = failed
  const first = `${itemId(draft.operator(task.ordinal).id, item?.index ?? 0)} (${showJson(item?.value ?? null)})`
  return `${failed.length} of ${task.wait?.items ?? 0} items failed, first ${first}: ${error?.message ?? 'it was cancelled'}`
}

/** Completes the result of a `for_each` that succeeds. `result` is that of the attempt that appended its tables. */
export function collectItems(draft: ItemSource, task: OperatorTask, result: TaskResult): TaskResult {
  const items = currentItems(draft, task)
  const reported = draft.head.isDryRun ? withChildReport(result, items) : result
  const own = liftVerdicts(withSkippedWrites(reported, items), items)
  const lists = listValues(draft, task, items)
  if (draft.operator(task.ordinal).forEach?.allowsItemFailure !== true)
    return withWarning({ ...own, ...lists }, 'null_for_item', describeNulls(draft, task, lists))
  const failed = items.filter(({ state }) => countedAs(state) === 'failed')
  const metrics = { ...lists.metrics, failed_items: failed.length }
  const message = failed.length === 0 ? null : describeFailedItems(draft, task, failed).slice(0, 1_000)
  return withWarning({ ...own, ...lists, metrics, hidesGaps: true }, 'items_failed', message)
}

/** A `for_each` that fails or is cancelled keeps the values of its good items, so that a cleanup can undo their work. */
export function keepGoodItems(
  draft: ItemSource,
  task: OperatorTask,
  state: FinalOperatorTaskState,
): TaskResult | null {
  if (task.wait?.items === undefined || (state !== 'failed' && state !== 'cancelled')) return null
  return { outputs: {}, compat: [], ...listValues(draft, task, currentItems(draft, task)), hidesGaps: true }
}

/** Of the children of a dry `for_each`, the first that has skipped effects stands for all. */
function withChildReport(result: TaskResult, items: readonly OperatorTask[]): TaskResult {
  const reports = items
    .map((item) => item.result?.warnings?.filter(({ code }) => code === skippedInChild) ?? [])
    .filter(({ length }) => length > 0)
  const first = (reports[0] ?? []).map(({ code, message }) => ({
    code,
    message: `first of ${reports.length} child runs: ${message}`,
  }))
  return first.length === 0 ? result : { ...result, warnings: [...(result.warnings ?? []), ...first] }
}

const withWarning = (result: TaskResult, code: WarningCode, message: string | null): TaskResult =>
  message === null ? result : { ...result, warnings: [...(result.warnings ?? []), { code, message }] }

/** Names the first operator whose code gets null in place of an item, if there is one. */
function describeNulls(draft: ItemSource, task: OperatorTask, { gaps }: Lists): string | null {
  if (gaps === undefined) return null
  const { id, downstream } = draft.operator(task.ordinal)
  for (const reader of downstream.map((ordinal) => draft.operator(ordinal)))
    for (const { from, key = '', place } of (reader.templates ?? []).flatMap(placeholdersOf)) {
      const [index] = from === task.ordinal && Object.hasOwn(gaps, key) ? (gaps[key] ?? []) : []
      if (index === undefined || place === 'sql_value' || gapRuleOf(reader) === 'dropped') continue
      return `${itemId(id, index)} gave no ${key}, so ${reader.id} gets null in its place; to pass on only the good items, give ${id} allow_failure: items`
    }
  return null
}

type Lists = Pick<TaskResult, 'metrics' | 'values' | 'values_form' | 'gaps'>

/**
 * Turns each value of the items into a list in their order, with a gap for an item that lacks it. Lists that other
 * operators refer to come first, because those that exceed the size limit are left out.
 */
function listValues(draft: ItemSource, task: OperatorTask, items: readonly OperatorTask[]): Lists {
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
  const gaps: [string, number[]][] = []
  const repeated = findItemLists(draft.plan, draft.operator(task.ordinal))
  const room = { values: maxValuesBytes, itemLists: maxItemListsBytes }
  for (const name of new Set([...referred, ...tested, ...offered])) {
    const kind = repeated.includes(name) ? 'itemLists' : 'values'
    // Each entry takes two characters at least, so a list that cannot fit is not even built.
    if (rows.length * 2 > room[kind]) continue
    const list = rows.map((row) => (Object.hasOwn(row, name) ? (row[name] ?? null) : null))
    const size = name.length + JSON.stringify(list).length
    if (size > room[kind]) continue
    room[kind] -= size
    lists.push([name, list])
    if (list.includes(null))
      gaps.push([name, rows.flatMap((row, index) => (Object.hasOwn(row, name) ? [] : index))])
    const form = listForm(items.map(({ result }) => partOf(result?.values_form, name)))
    if (form !== null) forms.push([`.${name}`, form])
  }
  return {
    metrics: { items: rows.length },
    values: Object.fromEntries(lists),
    ...(forms.length > 0 && { values_form: Object.fromEntries(forms) }),
    ...(gaps.length > 0 && { gaps: Object.fromEntries(gaps) }),
  }
}
