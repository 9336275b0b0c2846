import { sql, type SQL } from 'drizzle-orm'
import type { DagVersionKey, Instant } from '@celeriac/core'
import type { Operation, Queryable } from '../../database.ts'
import { fromEpochMs } from '../../schema/columns.ts'
import { rowsOf } from '../../sql-rows.ts'
import { shortTransaction } from './short-transaction.ts'

/** The highest version has no successor and stays, so its number is never given to another document. */
const wasReplaced = (moment: Instant): SQL => sql`
  v.version > 0 and v.version <> d.latest_version and (
    select n.created_at from dag_versions n where n.dag_id = v.dag_id and n.version > v.version
    order by n.version limit 1
  ) < ${fromEpochMs(moment)}`

/** An unnumbered draft is stored only for its runs. */
const isOldDraft = (moment: Instant): SQL => sql`v.version < 0 and v.created_at < ${fromEpochMs(moment)}`

/** A document without a name is named after its hash. Each edit of it makes another DAG, and none is ever replaced. */
const isOldAndNameless = (moment: Instant): SQL => sql`
  split_part(d.name, '@', 1) = 'dag-' || left(v.content_hash, 12) and d.latest_at < ${fromEpochMs(moment)}
  and (select count(*) from dag_versions n where n.dag_id = v.dag_id) = 1`

/** Until this migration, users were promised that no version is ever deleted. Those that they stored by then stay. */
const isMortal = sql`v.created_at >= (select applied_at from schema_migrations where name = '0018_notifications')`

/** Whether the version `v` of the DAG `d` may go. A schedule without a version means the newest. */
const isUnused = (moment: Instant): SQL => sql`
  ${isMortal} and ((${wasReplaced(moment)}) or (${isOldDraft(moment)}) or (${isOldAndNameless(moment)}))
  and (select 1 from runs r where r.dag_id = v.dag_id and r.dag_version = v.version limit 1) is null
  and (select 1 from pinned_dag_versions p where p.dag_id = v.dag_id and p.version = v.version limit 1) is null
  and (
    select count(*) from schedules s
    where lower(s.target ->> 'dag') in (lower(d.name), d.id::text)
      and coalesce((s.target ->> 'version')::bigint, d.latest_version) = v.version
  ) = 0`

const keyColumns = sql`v.dag_id as "dagId", v.version`
const keyOf = ({ dagId, version }: DagVersionKey): SQL => sql`(${dagId}::uuid, ${version}::int)`

export const retireDagVersions: Operation<'retireDagVersions'> = (
  database,
  { replacedBefore, after, limit },
) => {
  return shortTransaction(database, async (db) => {
    const seen = await rowsOf<DagVersionKey & { readonly isUnused: boolean | null }>(
      db,
      sql`
        select ${keyColumns}, (select ${isUnused(replacedBefore)} from dags d where d.id = v.dag_id) as "isUnused"
        from dag_versions v ${after === null ? sql`` : sql`where (v.dag_id, v.version) > ${keyOf(after)}`}
        order by v.dag_id, v.version limit ${limit}`,
    )
    let versions = 0
    for (const key of seen) if (key.isUnused === true) versions += await retire(db, key, replacedBefore)
    const last = seen[limit - 1]
    return { versions, next: last === undefined ? null : { dagId: last.dagId, version: last.version } }
  })
}

/** A registration locks the DAG, and a new run locks its version. With both locks held, the second look is final. */
async function retire(db: Queryable, key: DagVersionKey, replacedBefore: Instant): Promise<number> {
  const isThisOne = sql`d.id = v.dag_id and (v.dag_id, v.version) = ${keyOf(key)}`
  const locked = await rowsOf(
    db,
    sql`select 1 from dags d, dag_versions v where ${isThisOne} for update skip locked`,
  )
  if (locked.length === 0) return 0
  const gone = await rowsOf(
    db,
    sql`
      with gone as (
        delete from dag_versions v using dags d where ${isThisOne} and ${isUnused(replacedBefore)} returning v.version
      ), nameless as (
        delete from dags where id = ${key.dagId}::uuid and exists (select 1 from gone)
          and (select count(*) from dag_versions where dag_id = ${key.dagId}::uuid) = 1
      )
      select 1 from gone`,
  )
  return gone.length
}

/** Reads all versions, so it is meant for somebody who asks and not for a metric. */
export const countUnusedDagVersions: Operation<'countUnusedDagVersions'> = async (
  database,
  replacedBefore,
) => {
  const [row] = await database.query((db) =>
    rowsOf<{ readonly count: number }>(
      db,
      sql`select count(*)::int from dag_versions v join dags d on d.id = v.dag_id where ${isUnused(replacedBefore)}`,
    ),
  )
  return row?.count ?? 0
}
