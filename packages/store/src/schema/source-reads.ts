import { sql } from 'drizzle-orm'
import {
  bigint,
  boolean,
  customType,
  index,
  jsonb,
  pgTable,
  text,
  timestamp,
  uuid,
} from 'drizzle-orm/pg-core'
import type { RunContext } from '@celeriac/core'

const timeRange = customType<{ data: string }>({ dataType: () => 'tstzrange' })
/** These times order transactions, which milliseconds would not. */
const exactTime = (name: string) => timestamp(name, { withTimezone: true })

/**
 * One row for each source at each start of a follower's run. The triggers in `rules/source-reads.sql` write it. It has no
 * foreign keys, because it outlives the run and must not make the engine's commit wait for a beat.
 */
export const sourceReads = pgTable(
  'source_reads',
  {
    id: bigint('id', { mode: 'number' }).primaryKey().generatedAlwaysAsIdentity(),
    runId: uuid('run_id').notNull(),
    dagId: uuid('dag_id').notNull(),
    scheduleName: text('schedule_name').notNull(),
    /** False for a run that only has the schedule's sources, and perhaps other values. */
    isOwn: boolean('is_own').notNull(),
    context: jsonb('context').$type<RunContext>().notNull(),
    /** `dag:ID` or `dataset:ID`. */
    source: text('source').notNull(),
    span: timeRange('span').notNull(),
    readAt: exactTime('read_at').notNull(),
    endedAt: exactTime('ended_at'),
    /** The sources that the run has changed in its turn. Empty if it skipped all its work. */
    writes: text('writes').array(),
    hasSucceeded: boolean('has_succeeded').notNull().default(false),
    outdatedAt: exactTime('outdated_at'),
    changedBy: uuid('changed_by'),
  },
  (table) => [
    index('source_reads_span').using('gist', table.span),
    index('source_reads_of_run').on(table.runId),
    index('source_reads_outdated')
      .on(table.scheduleName, sql`(${table.context} ->> 'due_at')`)
      .where(sql`${table.outdatedAt} is not null`),
  ],
)
