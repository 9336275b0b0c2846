/**
 * The items of a `for_each` are operator tasks of the same run, appended when the list is known. So retries, pools,
 * placement, leases, logs and reruns treat an item like any other operator.
 */
import type { DagPlan, PlanOperator } from '../plans/plan.ts'
import type { FanOut, OperatorTask } from './run.ts'
import { isFinalTaskState } from '../state-machine/states.ts'
import { isFinally } from '../plans/upstream.ts'

export const maxItems = 20_000
/** A scheduler holds a whole run in memory. */
export const maxItemsPerRun = 100_000
export const collectAlgorithm = 'algo_local_collect'

export const noItems: FanOut = { ordinals: [], open: 0, active: 0, next: 0 }

export const itemId = (operatorId: string, index: number): string => `${operatorId}.${index}`

/** Splits the id of an item into the id of its operator and its index. */
export function parseItemId(id: string): { readonly operatorId: string; readonly index: number } | null {
  const [, operatorId, index] = /^(.+)\.(0|[1-9]\d{0,8})$/s.exec(id) ?? []
  return operatorId === undefined ? null : { operatorId, index: Number(index) }
}

/** Extends the plan by an operator for each item among `tasks` that it lacks. */
export function withItems(plan: DagPlan, tasks: readonly OperatorTask[]): DagPlan {
  if ((tasks.at(-1)?.ordinal ?? -1) < plan.operators.length) return plan
  const operators = [...plan.operators]
  for (const task of tasks)
    if (task.ordinal >= plan.operators.length) operators.push(itemOperator(plan, task))
  return { ...plan, operators }
}

/** The plan of a run as its DAG version has it. */
export const withoutItems = (plan: DagPlan): DagPlan =>
  plan.operators.at(-1)?.itemOf === undefined
    ? plan
    : { ...plan, operators: plan.operators.filter(({ itemOf }) => itemOf === undefined) }

const unconnected: readonly number[] = []

export function itemOperator(plan: DagPlan, { ordinal, item }: OperatorTask): PlanOperator {
  const whole = plan.operators[item?.of ?? -1]
  if (item === undefined || whole === undefined) throw new RangeError(`no operator ${ordinal} in the plan`)
  const { forEach: _list, guard: _guard, allowFailure: _allowed, ...shared } = whole
  return Object.assign(shared, {
    ordinal,
    id: itemId(whole.id, item.index),
    itemOf: item.of,
    upstream: unconnected,
    downstream: unconnected,
    triggerRule: isFinally(whole, plan) ? 'finally' : 'all_success',
  } as const)
}

/** The operator that a worker is sent. For a `for_each` that is the one which appends the tables of its items. */
export function executedOperator(operator: PlanOperator): PlanOperator {
  if (operator.forEach === undefined) return operator
  const { ordinal, id, upstream, downstream, triggerRule, retry, pool, priority, forEach } = operator
  return {
    ordinal,
    id,
    algoName: collectAlgorithm,
    executor: 'local',
    forEach,
    params: {},
    inputs: [],
    upstream,
    downstream,
    triggerRule,
    retry,
    timeoutMs: null,
    pool,
    priority,
  }
}

const isOpen = ({ state }: OperatorTask): boolean => !isFinalTaskState(state)
const isActive = (task: OperatorTask): boolean => isOpen(task) && task.state !== 'pending'

export function countItems(tasks: readonly OperatorTask[]): Map<number, FanOut> {
  const fanOuts = new Map<number, { ordinals: number[]; open: number; active: number; next: number }>()
  for (const task of tasks) {
    if (task.item === undefined) continue
    const fanOut = fanOuts.get(task.item.of) ?? { ...noItems, ordinals: [] as number[] }
    fanOuts.set(task.item.of, fanOut)
    fanOut.ordinals[task.item.index] = task.ordinal
    fanOut.open += Number(isOpen(task))
    fanOut.active += Number(isActive(task))
  }
  return fanOuts
}

export const recountItem = (fanOut: FanOut, before: OperatorTask, after: OperatorTask): FanOut => ({
  ordinals: fanOut.ordinals,
  open: fanOut.open + Number(isOpen(after)) - Number(isOpen(before)),
  active: fanOut.active + Number(isActive(after)) - Number(isActive(before)),
  next: after.state === 'pending' ? Math.min(fanOut.next, after.item?.index ?? 0) : fanOut.next,
})

/** The items of the operator's current list, in order. */
export const listItems = (tasks: readonly OperatorTask[], ordinal: number): OperatorTask[] =>
  tasks.filter(({ item }) => item?.of === ordinal && item.index < (tasks[ordinal]?.wait?.items ?? 0))
