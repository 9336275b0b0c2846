import type { AttemptRecord, ItemCounts, OperatorTaskState } from '@celeriac/core'
import type { Operation, Statement } from '../database.ts'
import { readPageRequest } from '../page.ts'
import { isUuid } from '../uuid.ts'
import { planOfVersion } from './find-run.ts'
import { taskArray, toTask, type TaskRow } from './operator-task-row.ts'
import { runHeadColumns, toRunHead, type RunHeadRow } from './run-head.ts'

/** Items follow the operators of the plan, so each part is one range of the primary key. */
const outline: Statement = {
  name: 'find_run_outline',
  text: `
    select ${runHeadColumns}, d.name as dag_name, r.submitted_by,
      r.state <> 'queued' or r.admitted_at is not null as is_admitted,
      (
        select coalesce(json_agg(${taskArray} order by t.ordinal), '[]')
        from operator_tasks t where t.run_id = r.id and t.ordinal < v.operator_count
      ) as tasks,
      (
        with lists as (
          select jsonb_object_agg(ordinal, wait -> 'items') as lengths from operator_tasks
          where run_id = r.id and ordinal < v.operator_count and wait ? 'items'
        )
        select coalesce(json_agg(json_build_array(c.of::int, c.state, c.items)), '[]') from (
          select t.item ->> 'of' as of, t.state, count(*) as items from operator_tasks t
          where t.run_id = r.id and t.ordinal >= v.operator_count
            and t.item -> 'index' < (select lengths from lists) -> (t.item ->> 'of')
          group by 1, 2
        ) c
      ) as item_counts
    from runs r join dags d on d.id = r.dag_id
    join dag_versions v on v.dag_id = r.dag_id and v.version = r.dag_version
    where r.id = $1`,
}

interface OutlineRow extends RunHeadRow {
  readonly dag_name: string
  readonly is_admitted: boolean
  readonly submitted_by: string | null
  readonly tasks: readonly TaskRow[]
  readonly item_counts: readonly (readonly [of: number, state: OperatorTaskState, items: number])[]
}

export const findRunOutline: Operation<'findRunOutline'> = async (database, id) => {
  if (!isUuid(id)) return null
  const [row] = await database.call<OutlineRow>(outline, [id])
  if (row === undefined) return null
  const head = toRunHead(row)
  const { dagId, dagVersion, state, version, createdAt, startedAt, finishedAt } = head
  const itemCounts = new Map<number, ItemCounts>()
  for (const [of, itemState, items] of row.item_counts)
    itemCounts.set(of, { ...itemCounts.get(of), [itemState]: items })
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
    plan: await planOfVersion(database, dagId, dagVersion),
    tasks: row.tasks.map(toTask),
    itemCounts,
  }
}

/** The ordinals of an operator's items ascend with their indexes. Items past its list are left from a longer one. */
const items: Statement = {
  name: 'list_item_tasks',
  text: `
    select ${taskArray} as task from operator_tasks t
    where t.run_id = $1 and t.ordinal > $3 and (t.item ->> 'of')::int = $2
      and ($4::text[] is null or t.state = any($4))
      and t.item -> 'index' < (select wait -> 'items' from operator_tasks where run_id = $1 and ordinal = $2)
    order by t.ordinal limit $5`,
}

export const listItemTasks: Operation<'listItemTasks'> = async (database, { runId, of, states, ...page }) => {
  const { after, rowLimit, toPage } = readPageRequest('items', ['integer'], page)
  const values = [runId, of, after?.[0] ?? of, states ?? null, rowLimit]
  const rows = isUuid(runId) ? await database.call<{ task: TaskRow }>(items, values) : []
  return toPage(
    rows.map(({ task }) => toTask(task)),
    ({ ordinal }) => [ordinal],
  )
}

const attemptsWhere = (name: string, condition: string): Statement => ({
  name,
  text: `
    select ordinal, attempt, attempt_id as "attemptId", outcome, worker, error,
      round(date_part('epoch', started_at) * 1000) as "startedAt",
      round(date_part('epoch', finished_at) * 1000) as "finishedAt"
    from attempts where run_id = $1 and ${condition} order by finished_at, ordinal, attempt`,
})
const attemptsOfTasks = attemptsWhere('list_attempts_of_tasks', 'ordinal = any($2::int[])')
const attemptsOfPlan = attemptsWhere(
  'list_attempts_of_plan',
  `ordinal < (
    select v.operator_count from runs r join dag_versions v on v.dag_id = r.dag_id and v.version = r.dag_version
    where r.id = $1
  )`,
)

export const listTaskAttempts: Operation<'listTaskAttempts'> = async (database, { runId, ordinals }) => {
  if (!isUuid(runId)) return []
  return ordinals === undefined
    ? database.call<AttemptRecord>(attemptsOfPlan, [runId])
    : database.call<AttemptRecord>(attemptsOfTasks, [runId, ordinals])
}
