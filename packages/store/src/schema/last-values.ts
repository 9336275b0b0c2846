import { boolean, index, integer, jsonb, pgTable, primaryKey, text, uuid } from 'drizzle-orm/pg-core'
import { instant } from './columns.ts'
import { dags } from './dags.ts'

/** The values that successful runs leave for `last_value` operators. The triggers of `rules/last-values.sql` write it. */
export const lastValues = pgTable(
  'last_values',
  {
    /** No foreign key, because the newest value outlives its run. */
    runId: uuid('run_id').notNull(),
    /** The ordinal of the `last_value` operator. */
    ordinal: integer('ordinal').notNull(),
    dagId: uuid('dag_id')
      .notNull()
      .references(() => dags.id, { onDelete: 'cascade' }),
    operatorId: text('operator_id').notNull(),
    name: text('name').notNull(),
    key: text('key').notNull(),
    dueAt: instant('due_at').notNull(),
    /** When the run read the value before this one. */
    readAt: instant('read_at').notNull(),
    /** Orders the values. It is `readAt`, or `dueAt` for a run that repeats an earlier time. */
    asOf: instant('as_of').notNull(),
    value: jsonb('value').notNull(),
    valuesForm: jsonb('values_form'),
    isSensitive: boolean('is_sensitive').notNull(),
  },
  (table) => [
    primaryKey({ name: 'last_values_pkey', columns: [table.runId, table.ordinal] }),
    index('last_values_newest').on(
      table.dagId,
      table.operatorId,
      table.name,
      table.key,
      table.asOf,
      table.readAt,
    ),
  ],
)
