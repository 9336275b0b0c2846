import { index, pgTable, primaryKey, text, uuid } from 'drizzle-orm/pg-core'
import { instant } from './columns.ts'
import { runs } from './runs.ts'

/** Tags and notes have tables of their own, because only the engine updates the rows of `runs`. */
export const runTags = pgTable(
  'run_tags',
  {
    runId: uuid('run_id')
      .notNull()
      .references(() => runs.id, { onDelete: 'cascade' }),
    tag: text('tag').notNull(),
  },
  (table) => [
    primaryKey({ name: 'run_tags_pkey', columns: [table.runId, table.tag] }),
    index('run_tags_by_tag').on(table.tag, table.runId),
  ],
)

export const runNotes = pgTable('run_notes', {
  runId: uuid('run_id')
    .primaryKey()
    .references(() => runs.id, { onDelete: 'cascade' }),
  text: text('text').notNull(),
  writtenBy: text('written_by').notNull(),
  writtenAt: instant('written_at').notNull(),
})
