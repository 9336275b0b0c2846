import type { AdmissionFacts, Instant } from '@celeriac/core'
import type { Operation, Statement } from '../database.ts'
import { isUuid } from '../uuid.ts'

/**
 * Counts go no further than what they are compared with. Indexes: `runs_active`, `runs_waiting`.
 */
const statement: Statement = {
  name: 'find_admission',
  text: `
    select
      r.state <> 'queued' or r.admitted_at is not null as is_admitted,
      d.max_active_runs,
      (
        select count(*)::int from (
          select 1 from runs a
          where d.max_active_runs is not null and a.dag_id = d.id
            and (a.state in ('running', 'cancelling') or (a.state = 'queued' and a.admitted_at is not null))
          limit d.max_active_runs
        ) x
      ) as active_of_dag,
      case when $2::int is null or r.parent_id is not null then 0 else count_active_runs($2::int, true) end as active,
      (
        select count(*)::int from (
          select 1 from runs a
          where a.dag_id = r.dag_id and a.state = 'queued' and a.admitted_at is null
            and case
              when r.backfill_limit is null then a.backfill_limit is null and (a.created_at, a.id) < (r.created_at, r.id)
              else a.backfill_limit is null or a.context ->> 'due_at' < r.context ->> 'due_at'
            end
          limit 1000
        ) x
      ) as ahead_of_dag,
      r.backfill_limit,
      case when waits_for_run(r.previous_run_id) then r.previous_run_id end as previous_run_id,
      (
        select json_build_object('dag', (select name from dags where id = a.dag_id), 'dueAt', a.context ->> 'due_at')
        from runs a where a.id = (select find_awaited_run(r.awaited_run_ids))
      ) as awaited,
      (
        select count(*)::int from runs a
        where r.backfill_limit is not null and a.dag_id = r.dag_id and a.backfill_limit is not null
          and (a.state in ('running', 'cancelling') or (a.state = 'queued' and a.admitted_at is not null))
      ) as active_backfills,
      p.owner,
      round(date_part('epoch', p.claimed_at) * 1000) as claimed_at
    from runs r join dags d on d.id = r.dag_id left join partitions p on p.id = r.partition
    where r.id = $1`,
}

interface Row {
  readonly is_admitted: boolean
  readonly max_active_runs: number | null
  readonly active_of_dag: number
  readonly active: number
  readonly ahead_of_dag: number
  readonly backfill_limit: number | null
  readonly active_backfills: number
  readonly previous_run_id: string | null
  readonly awaited: NonNullable<AdmissionFacts['awaited']> | null
  readonly owner: string | null
  readonly claimed_at: Instant | null
}

export const findAdmission: Operation<'findAdmission'> = async (database, { runId, maxActiveRuns }) => {
  if (!isUuid(runId)) return null
  const [row] = await database.call<Row>(statement, [runId, maxActiveRuns])
  if (row === undefined) return null
  const { owner, claimed_at: claimedAt } = row
  return {
    isAdmitted: row.is_admitted,
    maxActiveRunsOfDag: row.max_active_runs,
    activeOfDag: row.active_of_dag,
    active: row.active,
    aheadOfDag: row.ahead_of_dag,
    ...(row.backfill_limit !== null && {
      backfill: { active: row.active_backfills, limit: row.backfill_limit },
    }),
    ...(row.previous_run_id !== null && { previousRunId: row.previous_run_id }),
    ...(row.awaited !== null && { awaited: row.awaited }),
    owner: owner === null || claimedAt === null ? null : { name: owner, claimedAt },
  }
}
