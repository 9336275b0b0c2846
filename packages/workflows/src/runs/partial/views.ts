import type { RunPlanView, SelectionRequest } from '@celeriac/contracts'
import type { DagPlan, RunSelection } from '@celeriac/core'
import type { RunPlan } from './plan-run.ts'

/** Returns undefined if the request asks for the whole DAG as its document says. */
export function selectionOf(request: SelectionRequest): RunSelection | undefined {
  const { from, to, only, replaces, reuse = replaces, cache } = request
  const selection = {
    ...(from && { from }),
    ...(to && { to }),
    ...(only && { only }),
    ...(reuse !== undefined && { reuse }),
    ...(cache === false && { cache }),
  }
  return Object.keys(selection).length === 0 ? undefined : selection
}

export function runPlanView(
  plan: DagPlan,
  selection: RunSelection,
  { sourceId, given, settled }: RunPlan,
): RunPlanView {
  const byOrdinal = new Map(settled.map((task) => [task.ordinal, task]))
  return {
    reuse: sourceId,
    context: given.context ?? null,
    operators: plan.operators.map(({ id, ordinal, cache = false }) => {
      const task = byOrdinal.get(ordinal)
      const isTaken = task?.result.reuse?.kind === 'taken'
      return {
        id,
        action: task === undefined ? 'run' : isTaken ? 'take' : 'leave_out',
        cache: task === undefined && cache && selection.cache !== false,
        skipped: isTaken && task.state === 'skipped',
        changes: [...(task?.result.reuse?.changes ?? [])],
      }
    }),
  }
}
