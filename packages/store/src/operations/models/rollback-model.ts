import { sql } from 'drizzle-orm'
import {
  AppError,
  candidateAlias,
  championAlias,
  championToRestore,
  type ModelChangeKind,
} from '@celeriac/core'
import type { Operation, Queryable } from '../../database.ts'
import { rowsOf } from '../../sql-rows.ts'
import { changeModel, endTraffic, pointAlias, requireServable } from './change-model.ts'

/** Changes of the champion that are looked at: who wants to go back further names the version. */
const mostChanges = 1_000

/** @throws AppError NOT_FOUND_MODEL, CONFLICT_MODEL_NO_PREVIOUS */
export const rollbackModel: Operation<'rollbackModel'> = (database, { name, actor }) =>
  changeModel(database, name, async (db, before) => {
    const formerChampion = await findFormerChampion(db, name)
    const { serving, older } = await findOlderVersion(db, name)
    const version = formerChampion ?? older
    if (version === null)
      throw new AppError(
        'CONFLICT_MODEL_NO_PREVIOUS',
        'no other version has served before this one; choose one with celeriac models promote MODEL --version N',
        { details: { name } },
      )
    await requireRestorable(db, name, version)
    const previousVersion = before.aliases[championAlias] ?? null
    const traffic = await endTraffic(
      db,
      before,
      (role, share) => role === 'canary' || share.version === version,
    )
    if ((formerChampion ?? previousVersion) !== null) {
      await pointAlias(db, name, championAlias, version)
      return { kind: 'rolled_back', version, alias: championAlias, previousVersion, traffic, actor }
    }
    // A champion would keep the next training from serving, so the later versions are held instead.
    await db.execute(sql`
      update model_versions set deployment = deployment || '{"held": {"alias": null, "reason": "doubtful", "rolled_back": true}}'
      where name = ${name} and version > ${version}::int and deployment -> 'held' is null`)
    if ((before.aliases[candidateAlias] ?? 0) > version) await pointAlias(db, name, candidateAlias, version)
    return { kind: 'rolled_back', version, previousVersion: serving, traffic, actor }
  })

export const findRollbackVersion: Operation<'findRollbackVersion'> = (database, name) =>
  database.query(
    async (db) => (await findFormerChampion(db, name)) ?? (await findOlderVersion(db, name)).older,
  )

/** Null: there is none. */
export const findFormerChampion = async (db: Queryable, name: string): Promise<number | null> =>
  championToRestore(await championChanges(db, name))

/** Until a model has a champion, each version that is not held serves in its turn, unless it has a share of traffic. */
async function findOlderVersion(
  db: Queryable,
  name: string,
): Promise<Record<'serving' | 'older', number | null>> {
  const [found] = await rowsOf<Record<'serving' | 'older', number | null>>(
    db,
    sql`select serving, (
        select max(version) from model_versions
        where name = ${name} and version < serving and archived_at is null and deployment -> 'held' is null
          and version <> all (array(select version from model_traffic where name = ${name}))
      ) as older from find_serving_version(${name}) serving`,
  )
  return found ?? { serving: null, older: null }
}

/** Newest first; without those that only ended traffic of the champion. Index: `model_changes_of_alias`. */
const championChanges = (db: Queryable, name: string) =>
  rowsOf<{ readonly kind: ModelChangeKind; readonly previousVersion: number | null }>(
    db,
    sql`select kind, previous_version as "previousVersion" from model_changes
      where name = ${name} and alias = ${championAlias} and version is distinct from previous_version
      order by revision desc limit ${mostChanges}`,
  )

async function requireRestorable(db: Queryable, name: string, version: number): Promise<void> {
  try {
    await requireServable(db, name, version)
  } catch (error) {
    if (!(error instanceof AppError)) throw error
    throw new AppError(
      'CONFLICT_MODEL_NO_PREVIOUS',
      error.code === 'NOT_FOUND_MODEL'
        ? 'the previous champion was deleted; promote another'
        : 'the previous champion is archived; restore it, or promote another',
      { details: { name, version }, cause: error },
    )
  }
}
