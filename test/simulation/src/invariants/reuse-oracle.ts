import type { OperatorTask } from '@celeriac/core'
import type { StoredRun } from '../store/memory-database.ts'

/** What is wrong with a change of a task as far as reuse goes, or null. Nobody reruns the simulation's partial runs. */
export function reuseFault(
  { head, dag }: StoredRun,
  before: OperatorTask,
  task: OperatorTask,
): string | null {
  const settledAs = before.result?.reuse?.kind
  if (settledAs === 'taken' || settledAs === 'left_out') return `was ${settledAs} and becomes ${task.state}`
  if (task.result?.reuse?.kind !== 'hit') return null
  if (dag.plan.operators[task.ordinal]?.cache !== true) return 'comes from the cache without asking for it'
  if (head.selection?.cache === false) return 'comes from the cache in a run without it'
  return task.attempt > 1 ? 'comes from the cache although it was to be computed again' : null
}
