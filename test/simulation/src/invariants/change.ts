/** What the oracles of workflows are given: each commit run by run, and the requests that users have made. */
import type { Clock, OperatorTask, PlanOperator, RunHead } from '@celeriac/core'
import type { StoredRun } from '../store/memory-database.ts'

export interface Move {
  readonly before: OperatorTask
  readonly task: OperatorTask
}

/** One commit's changes to one run. It may sum up several events, so the states in between are unknown. */
export interface Change {
  /** The rows after the commit. */
  readonly run: StoredRun
  readonly headBefore: RunHead
  readonly moves: readonly Move[]
  /** An operator was skipped on request, which resets others even while the run goes on. */
  readonly hasSkip: boolean
  /** The commit starts a child again because its parent resumes it, and not because a user has asked for a rerun. */
  readonly isResume: boolean
  /** The clock of the scheduler that made the commit. */
  readonly clock: Pick<Clock, 'now'>
}

export interface Decision {
  readonly runId: string
  readonly ordinal: number
  readonly attempt: number
  readonly isApproved: boolean
}

/** Users note a request here before they send it, because it may arrive although nobody confirms it. */
export class Requests {
  readonly reruns = new Map<string, { readonly from: string; readonly only: boolean }>()
  /** By the name of the person, who decides once. */
  readonly decisions = new Map<string, Decision>()
  /** The attempts that are to be skipped, as `attemptName` writes them. */
  readonly skips = new Set<string>()
  readonly cancels = new Set<string>()
  readonly forcedCancels = new Set<string>()
}

/** The operator as the DAG has it. For an item that is its `for_each` operator. */
export function operatorOf({ dag }: StoredRun, { ordinal, item }: OperatorTask): PlanOperator {
  const operator = dag.plan.operators[item?.of ?? ordinal]
  if (operator === undefined) throw new RangeError(`task ${ordinal} is neither an operator nor an item`)
  return operator
}

export const operatorIdOf = (run: StoredRun, task: OperatorTask): string =>
  operatorOf(run, task).id + (task.item === undefined ? '' : `.${task.item.index}`)

export const taskName = (run: StoredRun, task: OperatorTask): string =>
  `${run.name}/${operatorIdOf(run, task)}`

export const attemptName = (run: StoredRun, task: OperatorTask): string =>
  `${taskName(run, task)}#${task.attempt}`

/** What the task itself does. A `for_each` operator leaves the work of its kind to its items. */
export function kindOf(run: StoredRun, task: OperatorTask) {
  const { wait, forEach } = operatorOf(run, task)
  return forEach !== undefined && task.item === undefined ? 'for_each' : (wait?.kind ?? 'work')
}

export const isOver = ({ state }: OperatorTask | RunHead): boolean =>
  ['succeeded', 'failed', 'cancelled', 'skipped', 'upstream_failed'].includes(state)

/** Whether the commit took the task out of `pending`, where a rerun or a skip may have put it first. */
export const hasBegun = ({ before, task }: Move): boolean =>
  (before.state === 'pending' || isOver(before)) && task.attempt > before.attempt

export const isSkipByUser = ({ before, task }: Move): boolean =>
  task.result?.skippedBy !== undefined && before.result?.skippedBy === undefined

export const itemsOf = ({ tasks }: StoredRun, ordinal: number): OperatorTask[] =>
  tasks.filter(({ item }) => item?.of === ordinal)
