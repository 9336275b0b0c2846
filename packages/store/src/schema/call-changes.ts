import { boolean, index, jsonb, pgTable, text } from 'drizzle-orm/pg-core'
import { instant } from './columns.ts'

/** The progress and outcome of bulk retries and revocations that a scheduler carries out by itself. */
export const callChanges = pgTable(
  'call_changes',
  {
    id: text('id').primaryKey(),
    owner: text('owner').notNull(),
    report: jsonb('report').notNull(),
    isStopped: boolean('is_stopped').notNull().default(false),
    savedAt: instant('saved_at').notNull(),
  },
  (table) => [index('call_changes_saved').on(table.savedAt)],
)
