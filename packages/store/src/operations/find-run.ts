import type { RunRecord } from '@celeriac/core'
import type { Database, Statement } from '../database.ts'
import { isUuid } from '../uuid.ts'
import { taskArray, toTask, type TaskRow } from './operator-task-row.ts'
import { planOfVersion } from './plan-of-version.ts'
import { runHeadColumns, toRunHead, type RunHeadRow } from './run-head.ts'

/**
 * Head and operator tasks in one statement, so both are of the same moment whatever the engine writes meanwhile. That is
 * why the tasks come as one JSON text of arrays; reading 5,000 of them as rows takes as long (37 ms against 36 ms).
 */
const runWithTasks: Statement = {
  name: 'find_run',
  text: `
    select ${runHeadColumns}, d.name as dag_name, r.submitted_by,
      r.state <> 'queued' or r.admitted_at is not null as is_admitted,
      (
        select coalesce(json_agg(${taskArray} order by t.ordinal), '[]')
        from operator_tasks t where t.run_id = r.id
      ) as tasks
    from runs r join dags d on d.id = r.dag_id
    where r.id = $1`,
}

interface RunRow extends RunHeadRow {
  readonly dag_name: string
  readonly is_admitted: boolean
  readonly submitted_by: string | null
  readonly tasks: readonly TaskRow[]
}

export async function findRun(database: Database, id: string): Promise<RunRecord | null> {
  if (!isUuid(id)) return null
  const [row] = await database.call<RunRow>(runWithTasks, [id])
  if (row === undefined) return null
  const head = toRunHead(row)
  const { dagId, dagVersion, state, version, createdAt, startedAt, finishedAt } = head
  const plan = await planOfVersion(database, dagId, dagVersion)
  return {
    id,
    dagId,
    dagVersion,
    state,
    version,
    createdAt,
    startedAt,
    finishedAt,
    dagName: row.dag_name,
    head,
    isAdmitted: row.is_admitted,
    submittedBy: row.submitted_by,
    plan,
    tasks: row.tasks.map(toTask),
  }
}
