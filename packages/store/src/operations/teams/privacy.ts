import type { HiddenTeams, Ownership } from '@celeriac/core'
import { sql, type SQL, type SQLWrapper } from 'drizzle-orm'
import type { Operation } from '../../database.ts'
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
  database.query(async (db) => {
    await db.execute(sql`update teams set is_private = ${isPrivate} where name = ${name}`)
  })
