/** How waits, items, child runs and values appear in the view of an operator task. */
import type { OperatorTaskView, OperatorWaitView } from '@celeriac/contracts'
import {
  awaitedLock,
  joinParts,
  partOf,
  valuesOf,
  waitDeadlineOf,
  type ItemCounts,
  type JsonValue,
  type OperatorTask,
  type PlanOperator,
  type RunOutline,
  type RunRecord,
  type TaskResult,
  type TaskWait,
  type WaitKind,
} from '@celeriac/core'
import { isoOf, isoOrNull } from '@celeriac/runtime'

/** Counts the items of each current list, by the ordinal of its operator. */
export function countItemStates(tasks: readonly OperatorTask[]): Map<number, ItemCounts> {
  const lists = new Map<number, ItemCounts>()
  for (const { item, state } of tasks) {
    if (item === undefined || item.index >= (tasks[item.of]?.wait?.items ?? 0)) continue
    let counts = lists.get(item.of)
    if (counts === undefined) lists.set(item.of, (counts = {}))
    counts[state] = (counts[state] ?? 0) + 1
  }
  return lists
}

export const itemCountsOf = (run: RunRecord | RunOutline): ReadonlyMap<number, ItemCounts> =>
  'itemCounts' in run ? run.itemCounts : countItemStates(run.tasks)

/** A run and its live changes both have these fields of an operator task. */
export function taskStateView(operator: PlanOperator, task: OperatorTask, counts: ItemCounts = {}) {
  const { wait, readyAt, attemptId } = task
  const { forEach } = operator
  // A task that failed as it began to wait had an unfit value, and started no child.
  const hasChild = operator.wait?.kind === 'run' && !forEach && wait && task.finishedAt !== wait.since
  const skippedBy = task.result?.skippedBy
  const lock = awaitedLock(operator, task)
  return {
    state: task.state,
    attempt: task.attempt,
    worker: task.worker,
    // Each poll is an attempt with times of its own, but the operator has been at work since the first.
    ready_at: isoOrNull(wait === undefined ? readyAt : Math.min(wait.since, readyAt ?? Infinity)),
    started_at: isoOrNull(wait?.since ?? task.startedAt),
    finished_at: isoOrNull(task.finishedAt),
    retry_at: isoOrNull(task.retryAt),
    ...(wait && { wait: waitView(operator, task, wait) }),
    ...(lock !== undefined && { waits_for_lock: lock }),
    ...(forEach && { items: { total: wait?.items ?? null, counts, max_active: forEach.maxActive } }),
    ...(hasChild && attemptId !== null && { child_run_id: attemptId }),
    ...(skippedBy !== undefined && { skipped_by: skippedBy }),
  }
}

function waitView(operator: PlanOperator, { state }: OperatorTask, wait: TaskWait): OperatorWaitView {
  const kind: WaitKind = operator.forEach === undefined ? (operator.wait?.kind ?? 'poll') : 'items'
  // The timeout of a `for_each` applies to each item.
  const deadlineAt = kind === 'items' ? Infinity : waitDeadlineOf(operator, wait)
  const until = isoOrNull(wait.until ?? null)
  return {
    kind,
    since: isoOf(wait.since),
    until: kind === 'time' ? until : null,
    next_poll_at: kind === 'poll' && state === 'waiting' ? until : null,
    polls: wait.polls ?? 0,
    note: wait.note ?? null,
    deadline_at: deadlineAt === Infinity ? null : isoOf(deadlineAt),
    role: operator.wait?.kind === 'approval' ? operator.wait.role : null,
  }
}

/** Keeps the values that fit into `room` characters of JSON, and names the first of the others. */
export function valuesView(
  result: TaskResult | null,
  room: number,
): Pick<OperatorTaskView, 'values' | 'values_form' | 'values_left_out'> {
  const kept: [string, JsonValue][] = []
  const leftOut: string[] = []
  let left = room
  for (const [name, value] of Object.entries(result?.values ?? {})) {
    const size = name.length + JSON.stringify(value).length
    if (size > left) leftOut.push(name)
    else {
      kept.push([name, value])
      left -= size
    }
  }
  const hidden = new Set(leftOut)
  const shown = result?.values_form ? Object.keys(valuesOf(result)).filter((name) => !hidden.has(name)) : []
  const form = joinParts(shown.map((name) => [name, partOf(result?.values_form, name)]))
  return {
    ...(form && { values_form: form }),
    ...(kept.length > 0 && { values: Object.fromEntries(kept) }),
    ...(leftOut.length > 0 && { values_left_out: leftOut.slice(0, 50) }),
  }
}
