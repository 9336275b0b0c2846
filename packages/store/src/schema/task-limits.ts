import { bigint, doublePrecision, index, jsonb, pgTable, text } from 'drizzle-orm/pg-core'
import { instant } from './columns.ts'

/** One row per key of a task limit. A row holds leases, or the next turn of a rate, or a record. */
export const taskLimits = pgTable(
  'task_limits',
  {
    key: text('key').primaryKey(),
    /** Maps each holder to the end of its lease, in epoch milliseconds. */
    leases: jsonb('leases').notNull().default({}),
    grants: bigint('grants', { mode: 'number' }).notNull().default(0),
    /** Not a timestamp, because high rates need fractions of a millisecond. */
    nextTurnMs: doublePrecision('next_turn_ms').notNull().default(0),
    /** The interval and the holder of the last turn, so that a new rate applies at once and an unused turn comes back. */
    turnIntervalMs: doublePrecision('turn_interval_ms'),
    turnHolder: text('turn_holder'),
    value: text('value'),
    version: text('version'),
    expiresAt: instant('expires_at').notNull(),
  },
  (table) => [index('task_limits_expired').on(table.expiresAt)],
)
