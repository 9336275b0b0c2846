import { index, jsonb, pgTable, text, uuid } from 'drizzle-orm/pg-core'
import { instant } from './columns.ts'
import { runs } from './runs.ts'

/** Items of the attention list that somebody has seen. */
export const acknowledgements = pgTable(
  'acknowledgements',
  {
    id: text('id').primaryKey(),
    kind: text('kind').notNull(),
    author: text('author').notNull(),
    note: text('note'),
    createdAt: instant('created_at').notNull(),
    expiresAt: instant('expires_at').notNull(),
  },
  (table) => [index('acknowledgements_of_kind').on(table.kind)],
)

/** Each failure is named, because a cut-off time would also hide earlier failures that are reported late. */
export const acknowledgedOccurrences = pgTable(
  'acknowledged_occurrences',
  {
    key: text('key').primaryKey(),
    itemId: text('item_id')
      .notNull()
      .references(() => acknowledgements.id, { onDelete: 'cascade' }),
  },
  (table) => [index('acknowledged_occurrences_of').on(table.itemId)],
)

/** How a run had failed before it was rerun. The trigger `run_restarted` writes it. */
export const rerunFailures = pgTable(
  'rerun_failures',
  {
    runId: uuid('run_id')
      .primaryKey()
      .references(() => runs.id, { onDelete: 'cascade' }),
    failedAt: instant('failed_at').notNull(),
    /** The operator tasks that had failed, with the start of each error. */
    operators: jsonb('operators').notNull(),
  },
  (table) => [index('rerun_failures_failed').on(table.failedAt)],
)
