import type { Judgement, UnjudgedRun, VerdictStore } from '@celeriac/core'
import type { Database, Statement } from '../database.ts'
import { epochMsText } from '../schema/columns.ts'
import { storable } from '../storable-json.ts'

// Index: `unjudged_runs_order`.
const unjudged: Statement = {
  name: 'list_unjudged_runs',
  text: `
    select u.run_id as "runId", ${epochMsText('u.created_at')} as "createdAt", r.* from unjudged_runs u
    cross join lateral (
      select version as "runVersion", dag_id as "dagId", firing_schedule_name(runs) as schedule,
        original_id is not null as "isReplacement", 1000 * date_part('epoch', now() - finished_at) as "waitedMs"
      from runs where id = u.run_id offset 0
    ) r
    order by u.created_at, u.run_id limit $1`,
}

const findHistory: Statement = {
  name: 'find_output_history',
  text: 'select version, history from output_histories where dag_id = $1 and schedule_name = $2',
}

const record: Statement = {
  name: 'record_judgement',
  text: 'select record_judgement($1, $2, $3::text::jsonb) as "isRecorded"',
}

type StoredHistory = Awaited<ReturnType<VerdictStore['findOutputHistory']>>

export const listUnjudgedRuns = (database: Database, limit: number): Promise<readonly UnjudgedRun[]> =>
  database.call<UnjudgedRun>(unjudged, [limit])

export async function findOutputHistory(database: Database, run: UnjudgedRun): Promise<StoredHistory> {
  const [row] = await database.call<StoredHistory>(findHistory, [run.dagId, run.schedule])
  return row ?? { version: 0, history: null }
}

export async function recordJudgement(
  database: Database,
  run: UnjudgedRun,
  judgement: Judgement,
): Promise<boolean> {
  const params = [run.runId, run.runVersion, JSON.stringify(storable(judgement))]
  const [row] = await database.call<{ readonly isRecorded: boolean }>(record, params)
  return row?.isRecorded === true
}
