import { boolean, pgTable, text } from 'drizzle-orm/pg-core'
import { defaultTeam } from '@celeriac/core'

export const teams = pgTable('teams', {
  name: text('name').primaryKey(),
  isPrivate: boolean('is_private').notNull().default(false),
})

/** With the default, whatever an older scheduler creates joins the default team. */
export const owningTeam = () =>
  text('team')
    .notNull()
    .default(defaultTeam)
    .references(() => teams.name)

/** Queues of plain tasks that were moved to a team. All others belong to the default team. */
export const teamQueues = pgTable('team_queues', { name: text('name').primaryKey(), team: owningTeam() })
