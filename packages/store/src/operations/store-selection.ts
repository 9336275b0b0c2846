import { sql } from 'drizzle-orm'
import type { NewRun } from '@celeriac/core'
import type { Queryable } from '../database.ts'
import { rowsOf } from '../sql-rows.ts'
import { storableJson } from '../storable-json.ts'

/** Belongs in the transaction that inserts the run: an engine that saw the run without it would run every operator. */
export async function storeSelection(db: Queryable, { id, selection, settled = [] }: NewRun): Promise<void> {
  await rowsOf(db, sql`update runs set selection = ${storableJson(selection)}::jsonb where id = ${id}`)
  if (settled.length === 0) return
  await rowsOf(
    db,
    sql`
      update operator_tasks t set state = s.state, attempt = s.attempt, result = s.result, finished_at = now()
      from json_to_recordset(${storableJson(settled)}::json) as s (ordinal int, state text, attempt int, result jsonb)
      where t.run_id = ${id} and t.ordinal = s.ordinal`,
  )
}
