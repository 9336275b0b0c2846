import {
  itemOperator,
  parseItemId,
  withItems,
  defaultTeam,
  type DagPlan,
  type OperatorTaskRecord,
  type RunRecord,
} from '@celeriac/core'
import type { Database, Operation, Statement } from '../database.ts'
import { PlanCache } from '../plan-cache.ts'
import { isUuid } from '../uuid.ts'
import { listedTaskArray, taskArray, toTask, type TaskRow } from './operator-task-row.ts'
import { runHeadColumns, toRunHead, type RunHeadRow } from './run-head.ts'

/**
 * Head and operator tasks in one statement, so both are of the same moment whatever the engine writes meanwhile. That is
 * why the tasks come as one JSON text of arrays; reading 5,000 of them as rows takes as long (37 ms against 36 ms).
 */
const selectRun = `
    select ${runHeadColumns}, d.name as dag_name, d.team, r.submitted_by,
      r.state <> 'queued' or r.admitted_at is not null as is_admitted,
      (
        select coalesce(json_agg(${listedTaskArray} order by t.ordinal), '[]')
        from operator_tasks t where t.run_id = r.id
      ) as tasks
    from runs r join dags d on d.id = r.dag_id
    `

const runWithTasks: Statement = { name: 'find_run', text: `${selectRun} where r.id = $1` }

/** The lateral subquery keeps a plan that was cached for a small table from scanning it. */
const smallRuns: Statement = {
  name: 'find_small_runs',
  text: `
    select found.* from unnest($1::uuid[]) as asked (id) cross join lateral (
      ${selectRun} where r.id = asked.id
        and not exists (select 1 from operator_tasks t where t.run_id = r.id and t.ordinal = $2)
      limit 1
    ) found`,
}

interface RunRow extends RunHeadRow {
  readonly dag_name: string
  readonly team: string
  readonly is_admitted: boolean
  readonly submitted_by: string | null
  readonly tasks: readonly TaskRow[]
}

export const findRun: Operation<'findRun'> = async (database, id) => {
  if (!isUuid(id)) return null
  const [row] = await database.call<RunRow>(runWithTasks, [id])
  return row === undefined ? null : toRecord(database, row)
}

export const findSmallRuns: Operation<'findSmallRuns'> = async (database, { ids, mostTasks }) => {
  const rows = await database.call<RunRow>(smallRuns, [ids.filter(isUuid), mostTasks])
  return Promise.all(rows.map((row) => toRecord(database, row)))
}

async function toRecord(database: Database, row: RunRow): Promise<RunRecord> {
  const head = toRunHead(row)
  const { id, dagId, dagVersion, state, version, createdAt, startedAt, finishedAt } = head
  const tasks = row.tasks.map(toTask)
  const plan = withItems(await planOfVersion(database, dagId, dagVersion), tasks)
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
    ...(row.team !== defaultTeam && { team: row.team }),
    head,
    isAdmitted: row.is_admitted,
    submittedBy: row.submitted_by,
    ...(head.stop?.isTimeout && { isTimedOut: true }),
    ...(head.parent && { parent: head.parent }),
    plan,
    tasks,
  }
}

const headOfRun: Statement = {
  name: 'find_run_head',
  text: `select ${runHeadColumns} from runs r where r.id = $1`,
}

export const findRunHead: Operation<'findRunHead'> = async (database, id) => {
  if (!isUuid(id)) return null
  const [row] = await database.call<RunHeadRow>(headOfRun, [id])
  return row === undefined ? null : toRunHead(row)
}

const versionOfRun: Statement = {
  name: 'find_version_of_run',
  text: 'select dag_id, dag_version from runs where id = $1',
}

const oneTask: Statement = {
  name: 'find_operator_task',
  text: `select ${taskArray} as task from operator_tasks t where t.run_id = $1 and t.ordinal = $2`,
}

/** Items are appended in the order of their list, so the search can begin past the plan and the earlier items. */
const oneItem: Statement = {
  name: 'find_item_task',
  text: `
    select ${taskArray} as task from operator_tasks t
    where t.run_id = $1 and t.ordinal >= $2 and (t.item ->> 'of')::int = $3 and (t.item ->> 'index')::int = $4
    order by t.ordinal limit 1`,
}

async function findItem(
  database: Database,
  plan: DagPlan,
  { runId, operatorId }: { readonly runId: string; readonly operatorId: string },
): Promise<OperatorTaskRecord | null> {
  const item = parseItemId(operatorId)
  const whole = plan.operators.find(({ id }) => id === item?.operatorId)
  if (item === null || whole?.forEach === undefined) return null
  const first = plan.operators.length + item.index
  const [row] = await database.call<{ task: TaskRow }>(oneItem, [runId, first, whole.ordinal, item.index])
  if (row === undefined) return null
  const task = toTask(row.task)
  return { operator: itemOperator(plan, task), task }
}

/**
 * Two rows by their keys, whatever the size of the run: followers of a log ask for it again and again. The statements
 * need no common moment, because a run never changes its DAG version.
 */
export const findOperatorTask: Operation<'findOperatorTask'> = async (database, { runId, operatorId }) => {
  if (!isUuid(runId)) return null
  const [run] = await database.call<{ dag_id: string; dag_version: number }>(versionOfRun, [runId])
  if (run === undefined) return null
  const plan = await planOfVersion(database, run.dag_id, run.dag_version)
  const operator = plan.operators.find(({ id }) => id === operatorId)
  if (operator === undefined) return findItem(database, plan, { runId, operatorId })
  const [row] = await database.call<{ task: TaskRow }>(oneTask, [runId, operator.ordinal])
  return row === undefined ? null : { operator, task: toTask(row.task) }
}

const findPlan: Statement = {
  name: 'find_plan',
  text: 'select plan from dag_versions where dag_id = $1 and version = $2',
}

const caches = new WeakMap<Database, PlanCache>()

/** Reads the plan of a DAG version. A run names that version, so it exists. */
export function planOfVersion(database: Database, dagId: string, version: number): Promise<DagPlan> {
  const plans = caches.get(database) ?? new PlanCache()
  caches.set(database, plans)
  return plans.get(dagId, version, async () => {
    const [found] = await database.call<{ plan: DagPlan }>(findPlan, [dagId, version])
    if (found === undefined) throw new Error('a run has no DAG version')
    return found.plan
  })
}
