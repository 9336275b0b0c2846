/** Gives each entry of a list its task. After a rerun, an outcome stays with its value, wherever that is in the list now. */
import { newOperatorTask, type OperatorTask, type TaskItem } from '../runs/run.ts'
import type { RunDraft } from './run-draft.ts'
import { isSameExact } from '../encoding/value-form.ts'

export type ListEntry = Omit<TaskItem, 'of' | 'index' | 'form'> & {
  readonly form?: TaskItem['form'] | undefined
}

export function assignItems(draft: RunDraft, of: number, list: readonly ListEntry[]): void {
  const earlier = draft.fanOut(of).ordinals.map((ordinal) => draft.task(ordinal))
  const itemAt = (index: number, { value, form, isGap }: ListEntry): TaskItem => ({
    of,
    index,
    value,
    ...(form && { form }),
    ...(isGap && { isGap }),
  })
  const first = draft.plan.operators.length
  const added = list
    .slice(earlier.length)
    .map((entry, offset) =>
      Object.assign(newOperatorTask(first + offset), { item: itemAt(earlier.length + offset, entry) }),
    )
  draft.addItems(of, added)
  const displaced = new Map<string, OperatorTask[]>()
  for (const [index, task] of earlier.entries()) {
    const entry = list[index]
    if (entry !== undefined && hasOutcomeFor(task, entry)) continue
    // The unlisted values of an item are only in its own row, so its outcome cannot move.
    if (hasOutcome(task) && task.result?.unlisted === undefined) {
      const key = keyOf(task.item)
      displaced
        .set(key, displaced.get(key) ?? [])
        .get(key)
        ?.push(task)
    }
    if (entry !== undefined && task.state !== 'pending') draft.reset(task.ordinal)
    const item = draft.task(task.ordinal)
    if (entry !== undefined) draft.put({ ...item, item: itemAt(index, entry) })
    else if (item.state === 'pending') draft.finish(item, 'skipped', {})
  }
  if (displaced.size === 0) return
  const { ordinals } = draft.fanOut(of)
  for (const [index, entry] of list.entries()) {
    const task = draft.task(ordinals[index] ?? -1)
    const source = task.state === 'pending' && !entry.isGap ? displaced.get(keyOf(entry))?.shift() : undefined
    if (source !== undefined) moveOutcome(draft, source, task, list.length)
  }
}

const hasOutcome = ({ state, result, item }: OperatorTask): boolean =>
  state !== 'pending' && item?.isGap !== true && (state !== 'skipped' || result !== null)

const hasOutcomeFor = (task: OperatorTask, entry: ListEntry): boolean =>
  hasOutcome(task) && !entry.isGap && isSameExact(task.item ?? { value: null }, entry)

/** The database sorts the keys of a mapping, so their order must not count here. */
const keyOf = (entry: ListEntry | undefined): string =>
  JSON.stringify(entry?.value ?? null, (_key, value: unknown) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  )

/** The outcome counts as a new attempt of the target, because the logs of its earlier ones are another item's. */
function moveOutcome(draft: RunDraft, source: OperatorTask, target: OperatorTask, length: number): void {
  if (!isSameExact(source.item ?? { value: null }, target.item ?? { value: null })) return
  const { state, error, worker, startedAt, finishedAt } = source
  const message = `it ran as ${draft.operator(source.ordinal).id}, before the list changed; its log is there`
  // A model version or a data set is registered only once.
  const {
    deployment: _deployed,
    written_dataset: _written,
    model_days: _days,
    ...kept
  } = source.result ?? noResult
  const result = source.result && {
    ...kept,
    warnings: [...(kept.warnings ?? []), { code: 'item_moved', message }],
  }
  draft.put({
    ...target,
    state,
    error,
    worker,
    startedAt,
    finishedAt,
    result,
    attempt: target.attempt + 1,
    attemptId: null,
  })
  if ((source.item?.index ?? 0) < length) return
  draft.reset(source.ordinal)
  draft.finish(draft.task(source.ordinal), 'skipped', {})
}

const noResult: NonNullable<OperatorTask['result']> = { outputs: {}, metrics: {}, compat: [] }
