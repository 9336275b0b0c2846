import type { ProblemView } from '@celeriac/contracts'
import { priorityOf, reserveFor, type DagPlan, type RunHead, type Store } from '@celeriac/core'
import { fieldProblem } from '@celeriac/runtime/http'

/** Until pools or teams are in use, all ready operators go to the broker at once, and no later run can overtake them there. */
export async function checkPriority(
  run: { readonly head: RunHead; readonly plan: DagPlan },
  store: Pick<Store, 'listPools' | 'countOpenWork'> & Partial<Pick<Store, 'listTeams'>>,
): Promise<ProblemView[]> {
  const isUrgent = run.plan.operators.some((operator) => priorityOf(run, operator) > 0)
  if (!isUrgent || (await store.listPools()).length > 0) return []
  const { queued } = (await store.countOpenWork()).operatorTasks
  if (queued <= reserveFor(0) || ((await store.listTeams?.()) ?? []).length > 1) return []
  const message = `${queued} operators are at the broker already, and this run cannot overtake them; to keep later backlogs in order of priority, run once: celeriac pools set default`
  return [{ ...fieldProblem('priority', message), code: 'priority_too_late', severity: 'warning' }]
}
