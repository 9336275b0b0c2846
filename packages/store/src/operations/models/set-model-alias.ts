import { sql } from 'drizzle-orm'
import { candidateAlias, championAlias, type ModelSummary } from '@celeriac/core'
import type { Operation } from '../../database.ts'
import { changeModel, endTraffic, pointAlias, requireServable } from './change-model.ts'
import { modelNotFound } from './model-summary.ts'

/**
 * Points an alias at a version. Traffic that a new champion got as canary or shadow ends: it serves everything now.
 *
 * @throws AppError NOT_FOUND_MODEL, CONFLICT_MODEL_ARCHIVED
 */
export const setModelAlias: Operation<'setModelAlias'> = (
  database,
  { name, alias, version, actor, kind = 'alias_set' },
) =>
  changeModel(database, name, async (db, before) => {
    await requireServable(db, name, version)
    const previousVersion = aliasOf(before, alias)
    const traffic =
      alias === championAlias
        ? await endTraffic(db, before, (_role, share) => share.version === version)
        : null
    if (previousVersion === version && traffic === null) return null
    // Giving a version the alias that it was denied is the consent that it waits for.
    await db.execute(sql`
      update model_versions set deployment = deployment - 'held' || jsonb_build_object('alias', ${alias}::text)
      where name = ${name} and version = ${version}::int and deployment #> '{held,needs_consent}' is not null
        and coalesce(deployment #>> '{held,alias}', ${candidateAlias}) = ${alias}`)
    await pointAlias(db, name, alias, version)
    return { kind, version, alias, previousVersion, traffic, actor }
  })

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
