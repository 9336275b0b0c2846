import { sql } from 'drizzle-orm'
import {
  bigint,
  boolean,
  foreignKey,
  index,
  integer,
  jsonb,
  pgTable,
  primaryKey,
  text,
  uuid,
} from 'drizzle-orm/pg-core'
import type { JsonObject, ScheduleEvent } from '@celeriac/core'
import { instant } from './columns.ts'
import { modelVersions } from './models.ts'

/** The inbox of each schedule that follows events. Triggers write it, and a firing deletes what it has used. */
export const scheduleEvents = pgTable(
  'schedule_events',
  {
    id: uuid('id').primaryKey(),
    /** Only for sorting. A smaller one may commit later, so it cannot tell which events are new. */
    position: bigint('position', { mode: 'number' }).generatedAlwaysAsIdentity(),
    /** Not a foreign key: its check would make the engine's commit wait for a beat that has locked the schedule. */
    scheduleId: uuid('schedule_id').notNull(),
    source: text('source').notNull(),
    facts: jsonb('facts').$type<Omit<ScheduleEvent, 'id' | 'source' | 'at'>>().notNull(),
    isSeen: boolean('is_seen').notNull(),
    createdAt: instant('created_at').notNull(),
  },
  (table) => [
    index('schedule_events_of_schedule').on(table.scheduleId, table.isSeen, table.position),
    index('schedule_events_unseen')
      .on(table.scheduleId)
      .where(sql`not ${table.isSeen}`),
  ],
)

/**
 * The due time that a schedule with `after: previous` waits for. The success of its run deletes the row, which outlives the
 * run and the firing otherwise. The trigger `schedule_removed` deletes it with its schedule.
 */
export const scheduleBlockers = pgTable(
  'schedule_blockers',
  {
    scheduleId: uuid('schedule_id').primaryKey(),
    dueAt: instant('due_at').notNull(),
    /** Null if the schedule's DAG did not exist. */
    dagId: uuid('dag_id'),
    runId: uuid('run_id'),
    /** A backfill of the due time counts only if it has these values. */
    parameters: jsonb('parameters').$type<JsonObject>().notNull(),
  },
  (table) => [index('schedule_blockers_of_dag').on(table.dagId)],
)

/** The model versions that drift now. Only the scheduler that inserts the row writes the events. */
export const driftEpisodes = pgTable(
  'drift_episodes',
  {
    name: text('name').notNull(),
    version: integer('version').notNull(),
    beganAt: instant('began_at').notNull(),
  },
  (table) => [
    primaryKey({ name: 'drift_episodes_pkey', columns: [table.name, table.version] }),
    foreignKey({
      name: 'drift_episodes_version_fk',
      columns: [table.name, table.version],
      foreignColumns: [modelVersions.name, modelVersions.version],
    }).onDelete('cascade'),
  ],
)
