import { and, eq, isNotNull, isNull, sql } from 'drizzle-orm'
import type { Operation } from '../database.ts'
import { dags, dagVersions, schedules } from '../schema/index.ts'
import { rowsOf } from '../sql-rows.ts'
import { dagIdOf, formerNamesColumn } from './find-dag-version.ts'

export const listedHeadColumns = {
  dagId: dags.id,
  name: dags.name,
  liveVersion: dags.latestVersion,
  description: dags.description,
  owner: dags.owner,
  tags: dags.tags,
  project: dags.project,
  target: dags.projectTarget,
  sourceFile: dags.sourceFile,
  archive: dags.archive,
}
const dagHeadColumns = {
  ...listedHeadColumns,
  formerNames: formerNamesColumn,
  maxActiveRuns: dags.maxActiveRuns,
}

export const findDagHead: Operation<'findDagHead'> = async (database, idOrName) => {
  const [head] = await database.query((db) =>
    db
      .select(dagHeadColumns)
      .from(dags)
      .where(eq(dags.id, dagIdOf(idOrName))),
  )
  return head ?? null
}

/** Index: `dags_of_project`. */
export const listProjectDags: Operation<'listProjectDags'> = (database, project) =>
  database.query((db) => db.select(dagHeadColumns).from(dags).where(eq(dags.project, project)))

/** Index: `dags_calling`. */
export const listDagCallers: Operation<'listDagCallers'> = async (database, references) => {
  const callsOne = sql`${dags.calls} ?| ${sql.param(references)}::text[]`
  const rows = await database.query((db) =>
    db
      .select({ name: dags.name })
      .from(dags)
      .where(and(isNotNull(dags.calls), isNull(dags.archive), callsOne))
      .orderBy(dags.name),
  )
  return rows.map(({ name }) => name)
}

export const setDagArchive: Operation<'setDagArchive'> = async (database, dagId, archive) => {
  await database.query((db) => db.update(dags).set({ archive }).where(eq(dags.id, dagId)))
}

/** A new run locks its version, so the look for runs is final once all versions are locked. */
export const deleteDag: Operation<'deleteDag'> = (database, dagId) =>
  database.transaction(async (db) => {
    await db.execute(sql`select 1 from dags where id = ${dagId}::uuid for update`)
    await db.execute(sql`select 1 from dag_versions where dag_id = ${dagId}::uuid for update`)
    const uses = await rowsOf(
      db,
      sql`
        (select 1 from runs where dag_id = ${dagId}::uuid order by created_at limit 1)
        union all (select 1 from pinned_dag_versions where dag_id = ${dagId}::uuid limit 1)`,
    )
    if (uses.length > 0) return false
    await db.delete(schedules).where(eq(schedules.ownerDagId, dagId))
    await db.delete(dagVersions).where(eq(dagVersions.dagId, dagId))
    await db.delete(dags).where(eq(dags.id, dagId))
    return true
  })
