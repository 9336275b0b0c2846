import type { OperatorTaskState } from '@celeriac/core'
import type { Operation, Statement } from '../database.ts'

const count: Statement = {
  name: 'count_operator_tasks',
  text: `
    select run_id, state, count(*)::int as tasks from operator_tasks
    where run_id = any($1::uuid[]) and item is null group by run_id, state`,
}

/** Run → how many of its operator tasks are in each state; items, and states that none is in, are left out. */
export const countOperatorTasks: Operation<'countOperatorTasks'> = async (database, runIds) => {
  if (runIds.length === 0) return new Map()
  type Row = { readonly run_id: string; readonly state: OperatorTaskState; readonly tasks: number }
  const rows = await database.call<Row>(count, [runIds])
  const counts = new Map<string, Partial<Record<OperatorTaskState, number>>>(runIds.map((id) => [id, {}]))
  for (const { run_id: runId, state, tasks } of rows)
    counts.set(runId, { ...counts.get(runId), [state]: tasks })
  return counts
}
