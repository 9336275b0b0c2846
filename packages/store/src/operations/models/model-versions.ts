import { and, desc, eq, isNull, lt, sql, type SQL } from 'drizzle-orm'
import type { Operation, Statement } from '../../database.ts'
import { readPageRequest } from '../../page.ts'
import { epochMs, epochMsOrNull } from '../../schema/columns.ts'
import { modelAliases, modelVersions } from '../../schema/index.ts'
import { isVisible } from '../teams/privacy.ts'

/** Columns of a model version as the port's record. */
export const modelVersionColumns = {
  name: modelVersions.name,
  version: modelVersions.version,
  // Names of columns by hand: the builder leaves the table's out where it selects from one alone.
  aliases: sql<string[]>`array(
    select a.alias from ${modelAliases} a
    where a.name = model_versions.name and a.version = model_versions.version
    order by a.alias collate "C"
  )`,
  runId: modelVersions.runId,
  operatorId: modelVersions.operatorId,
  attempt: modelVersions.attempt,
  uri: modelVersions.uri,
  deployment: modelVersions.deployment,
  createdAt: epochMs(modelVersions.createdAt),
  archivedAt: epochMsOrNull(modelVersions.archivedAt),
  createdBy: modelVersions.createdBy,
}

/** By version number, by alias, or (neither) the newest. With both, the version must bear the alias. */
export const findModelVersion: Operation<'findModelVersion'> = async (
  database,
  { name, version, alias, isArchived },
) => {
  const [found] = await database.query((db) =>
    db
      .select(modelVersionColumns)
      .from(modelVersions)
      .where(
        and(
          eq(modelVersions.name, name),
          version === undefined ? undefined : eq(modelVersions.version, sql`${version}::bigint`),
          alias === undefined ? undefined : eq(modelVersions.version, versionOf(name, alias)),
          isArchived === false ? isNull(modelVersions.archivedAt) : undefined,
        ),
      )
      .orderBy(desc(modelVersions.version))
      .limit(1),
  )
  return found ?? null
}

const versionOf = (name: string, alias: string): SQL =>
  sql`(select a.version from ${modelAliases} a where a.name = ${name} and a.alias = ${alias})`

/** Model versions, last registered first. Indexes: the primary key, `model_versions_list_by_name` with a name, `model_versions_attempt_key` with a run. */
export const listModelVersions: Operation<'listModelVersions'> = async (database, query) => {
  const { after, rowLimit, toPage } = readPageRequest('models', ['integer'], query)
  const rows = await database.query((db) =>
    db
      .select({ id: modelVersions.id, record: modelVersionColumns })
      .from(modelVersions)
      .where(
        and(
          query.name === undefined ? undefined : eq(modelVersions.name, query.name),
          query.team === undefined
            ? undefined
            : sql`${modelVersions.name} in (select m.name from models m where m.team = ${query.team})`,
          isVisible(sql`(select m.team from models m where m.name = ${modelVersions.name})`, query),
          query.runId === undefined ? undefined : eq(modelVersions.runId, query.runId),
          after === null ? undefined : lt(modelVersions.id, after[0]),
        ),
      )
      .orderBy(desc(modelVersions.id))
      .limit(rowLimit),
  )
  const { items, cursor } = toPage(rows, ({ id }) => [id])
  return { items: items.map(({ record }) => record), cursor }
}

/** Index: the primary key. */
export const listModelVersionHeads: Operation<'listModelVersionHeads'> = async (database, limit) => {
  const { id, name, version, uri, archivedAt } = modelVersions
  return database.query((db) =>
    db
      .select({ name, version, uri, isArchived: sql<boolean>`${archivedAt} is not null` })
      .from(modelVersions)
      .orderBy(desc(id))
      .limit(limit),
  )
}

// The keyset is the index's, `model_versions_archived`: versions that must stay are passed by, and not read again.
const list: Statement = {
  name: 'list_archived_model_versions',
  text: `
    select v.id::float8 as id, v.name, v.version,
      round(date_part('epoch', v.archived_at) * 1000)::float8 as archived_at
    from model_versions v
    where v.archived_at is not null and v.archived_at < to_timestamp($1::float8 / 1000)
      and (v.archived_at, v.id) > (
        coalesce(to_timestamp($2::float8 / 1000)::timestamptz(3), '-infinity'), coalesce($3::bigint, 0)
      )
    order by v.archived_at, v.id limit $4`,
}

interface ArchivedRow {
  readonly id: number
  readonly name: string
  readonly version: number
  readonly archived_at: number
}

export const listArchivedModelVersions: Operation<'listArchivedModelVersions'> = async (
  database,
  { archivedBefore, after, limit },
) => {
  const params = [archivedBefore, after?.archivedAt ?? null, after?.id ?? null, limit]
  const rows = await database.call<ArchivedRow>(list, params)
  return rows.map(({ id, name, version, archived_at: archivedAt }) => ({
    name,
    version,
    cursor: { archivedAt: Number(archivedAt), id: Number(id) },
  }))
}
