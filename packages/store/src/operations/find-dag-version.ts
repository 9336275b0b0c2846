import { createHash } from 'node:crypto'
import { and, eq, gt, ne, sql, type SQL } from 'drizzle-orm'
import type { DagVersionRecord } from '@celeriac/core'
import type { Operation } from '../database.ts'
import { epochMs } from '../schema/columns.ts'
import { dags, dagVersions } from '../schema/index.ts'
import { isUuid } from '../uuid.ts'

export const authorshipColumn = sql<Pick<DagVersionRecord, 'author' | 'origin' | 'publications'>>`
  jsonb_strip_nulls(jsonb_build_object(
    'author', ${dagVersions.author}, 'origin', ${dagVersions.origin}, 'publications', ${dagVersions.publications}))`

export const formerNamesColumn = sql<readonly string[]>`
  to_jsonb(array(select f.name from former_dag_names f where f.dag_id = dags.id))`

/** The DAG with this id, name or former name. An id wins over a DAG that bears this id as its name. */
export const dagIdOf = (idOrName: string): SQL => sql`coalesce(
  ${isUuid(idOrName) ? sql`(select i.id from dags i where i.id = ${idOrName}::uuid),` : sql``}
  (select n.id from dags n where n.name = ${idOrName}),
  (select f.dag_id from former_dag_names f where f.name = ${idOrName}))`

export const dagVersionColumns = {
  dagId: dags.id,
  name: dags.name,
  version: dagVersions.version,
  source: dagVersions.source,
  document: dagVersions.document,
  plan: dagVersions.plan,
  contentHash: dagVersions.contentHash,
  createdAt: epochMs(dagVersions.createdAt),
  authorship: authorshipColumn,
}

/** Without a version, the newest. */
export const findDagVersion: Operation<'findDagVersion'> = async (database, { idOrName, version }) => {
  const [found] = await database.query((db) =>
    db
      .select({ ...dagVersionColumns, archive: dags.archive, formerNames: formerNamesColumn })
      .from(dags)
      .innerJoin(
        dagVersions,
        and(
          eq(dagVersions.dagId, dags.id),
          // As bigint: a number beyond the column's type finds nothing, instead of being refused.
          eq(dagVersions.version, version === undefined ? dags.latestVersion : sql`${version}::bigint`),
        ),
      )
      .where(eq(dags.id, dagIdOf(idOrName))),
  )
  if (found === undefined) return null
  const { authorship, archive, formerNames, ...content } = found
  return {
    ...content,
    ...authorship,
    ...(archive !== null && { isArchived: true }),
    ...(formerNames.length > 0 && { formerNames }),
  }
}

export const listVersionsOfSource: Operation<'listVersionsOfSource'> = (
  database,
  { name, source, exceptHash },
) =>
  database.query((db) =>
    db
      .select({ plan: dagVersions.plan, contentHash: dagVersions.contentHash })
      .from(dagVersions)
      .where(
        and(
          eq(dagVersions.dagId, sql`(select id from dags where name = ${name})`),
          gt(dagVersions.version, 0),
          ne(dagVersions.contentHash, exceptHash),
          // The length is known without unpacking the text.
          sql`case when octet_length(${dagVersions.source}) = ${Buffer.byteLength(source)}
            then encode(sha256(convert_to(${dagVersions.source}, 'UTF8')), 'hex') = ${createHash('sha256').update(source).digest('hex')}
            else false end`,
        ),
      ),
  )
