import { and, desc, eq, gt, ilike, isNotNull, isNull, lt, sql } from 'drizzle-orm'
import type { RunState } from '@celeriac/core'
import type { Operation } from '../database.ts'
import { readPageRequest } from '../page.ts'
import { epochMs, epochMsOrNull, fromEpochMs } from '../schema/columns.ts'
import { dags, dagVersions, runs } from '../schema/index.ts'
import { listedHeadColumns } from './dag-heads.ts'
import { authorshipColumn } from './find-dag-version.ts'
import { isVisible } from './teams/privacy.ts'

/** DAGs by their newest version, the last registered first. Index: `dags_list`. */
export const listDags: Operation<'listDags'> = async (database, page) => {
  const { after, rowLimit, toPage } = readPageRequest('dags', ['instant', 'uuid'], page)
  const rows = await database.query((db) => {
    const last = db
      .select({
        id: sql<string | null>`${runs.id}`.as('last_run_id'),
        state: sql<RunState | null>`${runs.state}`.as('last_run_state'),
        createdAt: epochMsOrNull(runs.createdAt).as('last_run_at'),
      })
      .from(runs)
      .where(eq(runs.dagId, dags.id))
      .orderBy(desc(runs.dagId), desc(runs.createdAt), desc(runs.id))
      .limit(1)
      .as('last_run')
    return db
      .select({
        dagId: dags.id,
        name: dags.name,
        version: dagVersions.version,
        contentHash: dagVersions.contentHash,
        createdAt: epochMs(dags.latestAt),
        head: listedHeadColumns,
        authorship: authorshipColumn,
        lastRunId: last.id,
        lastRunState: last.state,
        lastRunAt: last.createdAt,
      })
      .from(dags)
      .innerJoin(
        dagVersions,
        and(eq(dagVersions.dagId, dags.id), eq(dagVersions.version, dags.latestVersion)),
      )
      .leftJoinLateral(last, sql`true`)
      .where(
        and(
          page.team === undefined ? undefined : eq(dags.team, page.team),
          isVisible(dags.team, page),
          page.search === undefined ? undefined : ilike(dags.name, `%${escaped(page.search)}%`),
          page.tag === undefined ? undefined : sql`${dags.tags} ? ${page.tag}`,
          page.owner === undefined ? undefined : eq(dags.owner, page.owner),
          page.project === undefined ? undefined : eq(dags.project, page.project),
          page.archived === true ? isNotNull(dags.archive) : isNull(dags.archive),
          after === null
            ? undefined
            : sql`(${dags.latestAt}, ${dags.id}) < (${fromEpochMs(after[0])}, ${after[1]}::uuid)`,
        ),
      )
      .orderBy(desc(dags.latestAt), desc(dags.id))
      .limit(rowLimit)
  })
  const listed = rows.map(
    ({ lastRunId: id, lastRunState: state, lastRunAt: createdAt, authorship, ...dag }) => ({
      ...dag,
      ...authorship,
      lastRun: id === null || state === null || createdAt === null ? null : { id, state, createdAt },
    }),
  )
  return toPage(listed, ({ createdAt, dagId }) => [createdAt, dagId])
}

/** Signs that stand for others in a pattern stand for themselves in a name. */
const escaped = (text: string): string => text.replaceAll(/[\\%_]/g, String.raw`\$&`)

/** The numbered versions of a DAG, the highest number first. */
export const listDagVersions: Operation<'listDagVersions'> = async (database, { dagId, ...page }) => {
  const { after, rowLimit, toPage } = readPageRequest('dag_versions', ['integer'], page)
  const rows = await database.query((db) =>
    db
      .select({
        dagId: dags.id,
        name: dags.name,
        version: dagVersions.version,
        contentHash: dagVersions.contentHash,
        createdAt: epochMs(dagVersions.createdAt),
        authorship: authorshipColumn,
      })
      .from(dagVersions)
      .innerJoin(dags, eq(dags.id, dagVersions.dagId))
      .where(
        and(
          eq(dagVersions.dagId, dagId),
          gt(dagVersions.version, 0),
          after === null ? undefined : lt(dagVersions.version, after[0]),
        ),
      )
      .orderBy(desc(dagVersions.version))
      .limit(rowLimit),
  )
  const versions = rows.map(({ authorship, ...version }) => Object.assign(version, authorship))
  return toPage(versions, ({ version }) => [version])
}
