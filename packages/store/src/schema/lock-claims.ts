import { bigserial, index, integer, pgTable, text, uuid } from 'drizzle-orm/pg-core'
import { instant } from './columns.ts'

/** The attempts that hold or await a lock; see `rules/locks.sql`. No foreign key, because a claim can outlive its run. */
export const lockClaims = pgTable(
  'lock_claims',
  {
    attemptId: text('attempt_id').primaryKey(),
    name: text('name').notNull(),
    place: bigserial('place', { mode: 'number' }),
    runId: uuid('run_id').notNull(),
    ordinal: integer('ordinal').notNull(),
    renewedAt: instant('renewed_at'),
  },
  (table) => [index('lock_claims_line').on(table.name, table.place)],
)
