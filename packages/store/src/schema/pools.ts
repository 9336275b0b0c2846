import { sql } from 'drizzle-orm'
import { check, doublePrecision, integer, pgTable, text } from 'drizzle-orm/pg-core'
import { poolModes, type PoolMode } from '@celeriac/core'
import { instant, literals } from './columns.ts'
import { owningTeam } from './teams.ts'

/** Scheduling pools. Runs name theirs without a foreign key, because a pool that is not defined has defaults. */
export const pools = pgTable(
  'pools',
  {
    name: text('name').primaryKey(),
    team: owningTeam(),
    weight: doublePrecision('weight').notNull(),
    minShare: integer('min_share').notNull(),
    mode: text('mode').$type<PoolMode>().notNull(),
    maxRunning: integer('max_running'),
    /** Null unless `max_running` is 0, and if an earlier version paused the pool. */
    pausedAt: instant('paused_at'),
  },
  (table) => [
    check('pools_weight', sql`${table.weight} > 0`),
    check('pools_min_share', sql`${table.minShare} >= 0`),
    check('pools_mode', sql`${table.mode} in ${literals(poolModes)}`),
    check('pools_max_running', sql`${table.maxRunning} >= 0`),
  ],
)
