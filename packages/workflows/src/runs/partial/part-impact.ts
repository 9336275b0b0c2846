import type { RunImpactView } from '@celeriac/contracts'
import type { DagVersionRecord, RunOrigin, RunSelection } from '@celeriac/core'
import { planImpact } from '../impact/plan-impact.ts'
import type { SubmissionDeps } from '../submit-run.ts'
import type { PlanDeps } from './plan-run.ts'
import { planSelection, type SelectedRun } from './submit-selection.ts'
import { runPlanView } from './views.ts'

/** The data sets and effects of one run of a bulk rerun or a backfill that selects operators. Nothing is written here. */
export async function planPartImpact(
  id: string,
  run: SelectedRun & { readonly dag: DagVersionRecord; readonly origin?: RunOrigin },
  selection: RunSelection,
  deps: SubmissionDeps & PlanDeps,
): Promise<RunImpactView> {
  const { plan, dagId } = run.dag
  const planned = await planSelection(id, run, selection, deps)
  const { given, replaced, settled } = planned
  const head = { ...given, ...run.origin, id, dagId, ...(replaced && { originalId: replaced.originalId }) }
  const { operators } = runPlanView(plan, selection, planned)
  const findProducer = (ordinal: number): string | undefined =>
    settled.find((task) => task.ordinal === ordinal)?.result.reuse?.run
  return planImpact({ plan, head, operators, findProducer }, deps)
}
