import { and, eq, sql } from 'drizzle-orm'
import type { Operation } from '../../database.ts'
import { teamMembers, teams, users } from '../../schema/index.ts'

export const listTeams: Operation<'listTeams'> = async (database) =>
  (await database.query((db) => db.select().from(teams))).map(({ name }) => name).toSorted()

export const createTeam: Operation<'createTeam'> = async (database, name) =>
  (await database.query((db) => db.insert(teams).values({ name }).onConflictDoNothing().returning())).length >
  0

export const listTeamMembers: Operation<'listTeamMembers'> = async (database) => {
  const { team, role, isSso } = teamMembers
  const members = await database.query((db) =>
    db
      .select({ team, role, isSso, username: users.username })
      .from(teamMembers)
      .innerJoin(users, eq(users.id, teamMembers.userId)),
  )
  return members.toSorted((a, b) => a.username.localeCompare(b.username))
}

export const setTeamMember: Operation<'setTeamMember'> = (database, { team, userId, role }) =>
  database.query(async (db) => {
    if (role === null)
      await db.delete(teamMembers).where(and(eq(teamMembers.userId, userId), eq(teamMembers.team, team)))
    else
      await db
        .insert(teamMembers)
        .values({ team, userId, role, isSso: false })
        .onConflictDoUpdate({ target: [teamMembers.userId, teamMembers.team], set: { role, isSso: false } })
  })

export const setSsoTeams: Operation<'setSsoTeams'> = (database, userId, roles) =>
  database.transaction(async (db) => {
    await db.delete(teamMembers).where(and(eq(teamMembers.userId, userId), teamMembers.isSso))
    for (const { team, role } of roles)
      await db.execute(sql`
        insert into team_members (user_id, team, role, is_sso)
        select ${userId}::uuid, name, ${role}, true from teams where name = ${team}
        on conflict do nothing`)
  })
