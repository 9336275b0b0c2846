import type { HiddenTeams, Ownership } from '@celeriac/core'
import { sql, type SQL, type SQLWrapper } from 'drizzle-orm'
import type { Operation, Queryable } from '../../database.ts'
import { privateTeamMarker } from '../../migration/migrate.ts'
import { rowsOf } from '../../sql-rows.ts'

/** The condition of a list for the team of each row. A row whose team is not known counts as hidden. */
export const isVisible = (team: SQLWrapper, { hiddenTeams = [] }: HiddenTeams): SQL | undefined =>
  hiddenTeams.length === 0 ? undefined : sql`${team} not in ${hiddenTeams}`

export const readPrivacy: Operation<'readPrivacy'> = (database) =>
  database.query(async (db) => {
    const teams = await rowsOf<{ name: string }>(db, sql`select name from teams where is_private`)
    const owners = sql`
      select 'model' as kind, name, team from models
      union all select 'queue', name, team from team_queues`
    return {
      privateTeams: teams.map(({ name }) => name),
      owners: teams.length === 0 ? [] : await rowsOf<Ownership>(db, owners),
    }
  })

export const setTeamPrivate: Operation<'setTeamPrivate'> = (database, name, isPrivate) =>
  database.transaction(async (db) => {
    await db.execute(sql`update teams set is_private = ${isPrivate} where name = ${name}`)
    await updatePrivacyMarker(db)
  })

/** The upsert locks the marker, so the second of two concurrent changes sees the first. */
export async function updatePrivacyMarker(db: Queryable): Promise<void> {
  await db.execute(sql`
    insert into schema_migrations (name, applied_at, kind) values (${privateTeamMarker}, now(), 'breaking')
    on conflict (name) do update set kind = excluded.kind`)
  await db.execute(sql`
    delete from schema_migrations where name = ${privateTeamMarker} and not exists (select from teams where is_private)`)
}
