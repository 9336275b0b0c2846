import { sql } from 'drizzle-orm'
import { candidateAlias, championAlias, type ModelSummary } from '@celeriac/core'
import type { Operation, Queryable } from '../../database.ts'
import { rowsOf } from '../../sql-rows.ts'
import { changeModel, endTraffic, pointAlias, requireServable } from './change-model.ts'
import { modelNotFound } from './model-summary.ts'

/**
 * Points an alias at a version. Traffic that a new champion got as canary or shadow ends: it serves everything now.
 *
 * @throws AppError NOT_FOUND_MODEL, CONFLICT_MODEL_ARCHIVED
 */
export const setModelAlias: Operation<'setModelAlias'> = (
  database,
  { name, alias: wanted, version, actor, kind = 'alias_set' },
) =>
  changeModel(database, name, async (db, before) => {
    await requireServable(db, name, version)
    const isLifted = kind === 'promoted' && aliasOf(before, championAlias) === null
    const alias = (isLifted ? await findDeniedAlias(db, name, version) : null) ?? wanted
    const previousVersion = aliasOf(before, alias)
    const traffic =
      wanted === championAlias
        ? await endTraffic(db, before, (_role, share) => share.version === version)
        : null
    if (previousVersion === version && traffic === null) return null
    // The consent is to make the version the champion, or to give it the alias that it was denied.
    await db.execute(sql`
      update model_versions
      set deployment = deployment - 'held' || jsonb_build_object('alias', ${alias}::text, 'was_held', true)
      where name = ${name} and version = ${version}::int and deployment #> '{held,needs_consent}' is not null
        and ${alias} in (${championAlias}, coalesce(deployment #>> '{held,alias}', ${candidateAlias}))`)
    await pointAlias(db, name, alias, version)
    return { kind, version, alias, previousVersion, traffic, actor }
  })

/**
 * The alias of a version that would serve without a champion if nothing had spoken against it. Its promotion only lifts the
 * hold, because a champion would keep every later training from serving. It still applies afterwards, so a repeat changes nothing.
 */
async function findDeniedAlias(db: Queryable, name: string, version: number): Promise<string | null> {
  const [found] = await rowsOf<{ readonly alias: string }>(
    db,
    sql`select coalesce(deployment #>> '{held,alias}', deployment ->> 'alias', ${candidateAlias}) as alias
      from model_versions
      where name = ${name} and version = ${version}::int and version >= coalesce(find_serving_version(name), 0)
        and (deployment #> '{held,needs_consent}' is not null or (deployment ? 'was_held' and not deployment ? 'held'))`,
  )
  return found?.alias ?? null
}

/** @throws AppError NOT_FOUND_MODEL: the model, or the alias */
export const removeModelAlias: Operation<'removeModelAlias'> = (database, { name, alias, actor }) =>
  changeModel(database, name, async (db, before) => {
    const previousVersion = aliasOf(before, alias)
    if (previousVersion === null) throw modelNotFound({ name, alias })
    await pointAlias(db, name, alias, null)
    return { kind: 'alias_removed', alias, previousVersion, actor }
  })

const aliasOf = ({ aliases }: ModelSummary, alias: string): number | null =>
  Object.hasOwn(aliases, alias) ? (aliases[alias] ?? null) : null
