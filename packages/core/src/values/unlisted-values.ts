/**
 * The lists of a `for_each` have limited room, but each of its 20,000 items may return `maxValuesBytes`. A value whose
 * list can no longer fit is marked as unlisted when it arrives. It is stored with its item, and not held in memory.
 */
import type { JsonValue } from '../encoding/json.ts'
import type { DagPlan, PlanOperator } from '../plans/plan.ts'
import type { FanOut, OperatorTask, TaskResult } from '../runs/run.ts'
import { findItemLists, maxItemListsBytes, maxValuesBytes } from './values.ts'

/** A smaller value takes less memory than its task. */
const largeBytes = 1_000

const measure = (value: JsonValue | undefined): number =>
  value === undefined || typeof value === 'number' ? 0 : JSON.stringify(value).length

/** Marks the large values of an item's result that do not fit beside those of the other items. */
export function markUnlisted(
  run: {
    readonly plan: DagPlan
    operator(ordinal: number): PlanOperator
    task(ordinal: number): OperatorTask
    fanOut(of: number): FanOut
  },
  { item }: OperatorTask,
  result: TaskResult,
): TaskResult {
  if (item === undefined || result.values === undefined) return result
  const siblings = run.fanOut(item.of).ordinals
  const unlisted = Object.entries(result.values).flatMap(([name, value]) => {
    let bytes = measure(value)
    if (bytes < largeBytes) return []
    const room = findItemLists(run.plan, run.operator(item.of)).includes(name)
      ? maxItemListsBytes
      : maxValuesBytes
    const isOverfull = siblings.some((sibling) => {
      const other = run.task(sibling).result
      if (other?.values === undefined) return false
      if (other.unlisted?.includes(name) === true) return true
      return Object.hasOwn(other.values, name) && (bytes += measure(other.values[name])) > room
    })
    return isOverfull ? name : []
  })
  return unlisted.length === 0 ? result : { ...result, unlisted }
}

/** The task as it is held in memory once it is stored. */
export function withoutUnlisted(task: OperatorTask): OperatorTask {
  const { result } = task
  if (result?.unlisted === undefined) return task
  const values = Object.entries(result.values ?? {}).filter(([name]) => !result.unlisted?.includes(name))
  return { ...task, result: { ...result, values: Object.fromEntries(values) } }
}
