import type { OutputHistory } from '@celeriac/core'
import { index, integer, jsonb, pgTable, primaryKey, text, uuid } from 'drizzle-orm/pg-core'
import { instant } from './columns.ts'
import { dags } from './dags.ts'
import { runs } from './runs.ts'

const runKey = () =>
  uuid('run_id')
    .primaryKey()
    .references(() => runs.id, { onDelete: 'cascade' })

/** The scheduled runs that await their verdicts. The trigger `run_awaits_judgement` writes it. */
export const unjudgedRuns = pgTable(
  'unjudged_runs',
  { runId: runKey(), createdAt: instant('created_at').notNull() },
  (table) => [index('unjudged_runs_order').on(table.createdAt, table.runId)],
)

/** The figures of each schedule's earlier runs. They outlive the runs, which expire too soon for a monthly schedule. */
export const outputHistories = pgTable(
  'output_histories',
  {
    dagId: uuid('dag_id')
      .notNull()
      .references(() => dags.id, { onDelete: 'cascade' }),
    scheduleName: text('schedule_name').notNull(),
    version: integer('version').notNull(),
    history: jsonb('history').$type<OutputHistory>().notNull(),
  },
  (table) => [primaryKey({ name: 'output_histories_pkey', columns: [table.dagId, table.scheduleName] })],
)

/** The first verdict of each scheduled run that has any. */
export const doubtfulRuns = pgTable(
  'doubtful_runs',
  {
    runId: runKey(),
    key: text('key').notNull(),
    finishedAt: instant('finished_at').notNull(),
    operatorId: text('operator_id').notNull(),
    code: text('code').notNull(),
    message: text('message').notNull(),
  },
  (table) => [index('doubtful_runs_finished').on(table.finishedAt)],
)
