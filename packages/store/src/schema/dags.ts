import { sql } from 'drizzle-orm'
import {
  boolean,
  check,
  index,
  integer,
  jsonb,
  pgTable,
  primaryKey,
  smallint,
  text,
  unique,
  uuid,
} from 'drizzle-orm/pg-core'
import type {
  DagArchive,
  DagOrigin,
  DagPlan,
  DagPublication,
  JsonObject,
  NotificationRules,
} from '@celeriac/core'
import { instant } from './columns.ts'
import { owningTeam } from './teams.ts'

/** A DAG: its name and its newest version. The row is the lock under which version numbers are given. */
export const dags = pgTable(
  'dags',
  {
    id: uuid('id').primaryKey(),
    name: text('name').notNull(),
    team: owningTeam(),
    latestVersion: integer('latest_version').notNull(),
    /** When the newest version was registered: the order of the list. */
    latestAt: instant('latest_at').notNull(),
    /** Of the newest version; null: no limit. */
    maxActiveRuns: integer('max_active_runs'),
    /** Counts the unnumbered drafts. Plans are cached by version, so that of a deleted draft is never used again. */
    draftCount: integer('draft_count').notNull().default(0),
    description: text('description'),
    owner: text('owner'),
    tags: jsonb('tags').$type<readonly string[]>().notNull().default([]),
    project: text('project'),
    projectTarget: text('project_target'),
    sourceFile: text('source_file'),
    archive: jsonb('archive').$type<DagArchive>(),
    /** The DAGs that the newest version calls, or null. The trigger `dag_published` copies them from its plan. */
    calls: jsonb('calls').$type<readonly string[]>(),
  },
  (table) => [
    unique('dags_name_key').on(table.name),
    index('dags_list').on(table.latestAt, table.id),
    index('dags_of_project')
      .on(table.project)
      .where(sql`${table.project} is not null`),
    index('dags_calling')
      .on(table.name)
      .where(sql`${table.calls} is not null`),
    check('dags_name_length', sql`length(${table.name}) between 1 and 500`),
    check('dags_max_active_runs', sql`${table.maxActiveRuns} >= 1`),
    check('dags_latest_version', sql`${table.latestVersion} >= 0`),
  ],
)

/** A DAG as it was at one registration. Only its origin and its publications can change. */
export const dagVersions = pgTable(
  'dag_versions',
  {
    dagId: uuid('dag_id')
      .notNull()
      .references(() => dags.id),
    version: integer('version').notNull(),
    source: text('source').notNull(),
    document: jsonb('document').$type<JsonObject>().notNull(),
    plan: jsonb('plan').$type<DagPlan>().notNull(),
    /** Length of the plan: creating a run must not unpack the whole plan to count it. */
    operatorCount: integer('operator_count').notNull(),
    /** A copy of that part of the plan, which the triggers on `runs` read without unpacking the plan. */
    notify: jsonb('notify').$type<NotificationRules>(),
    /** The trigger `run_left_values` unpacks the plan only if it has a `last_value` operator. */
    hasLastValues: boolean('has_last_values').notNull().default(false),
    /** What a scheduler must know to run the plan; see `planFormatOf`. Null: a release before 0.3 registered it. */
    planFormat: smallint('plan_format'),
    contentHash: text('content_hash').notNull(),
    /** How publishing the source again would change the version. Null until `SourceReview` has compiled it. */
    sourceChanges: jsonb('source_changes').$type<readonly string[]>(),
    author: text('author'),
    origin: jsonb('origin').$type<DagOrigin>(),
    publications: jsonb('publications').$type<readonly DagPublication[]>(),
    createdAt: instant('created_at').notNull(),
  },
  (table) => [
    primaryKey({ name: 'dag_versions_pkey', columns: [table.dagId, table.version] }),
    unique('dag_versions_content_key').on(table.dagId, table.contentHash),
    index('dag_versions_changed')
      .on(table.dagId, table.version)
      .where(sql`${table.sourceChanges} <> '[]'`),
    check('dag_versions_version', sql`${table.version} <> 0`),
    check('dag_versions_operator_count', sql`${table.operatorCount} >= 0`),
  ],
)

/** The bundles that may hold files which git ignores. Viewers cannot read them. */
export const unscreenedBundles = pgTable('unscreened_bundles', { id: text('id').primaryKey() })

/** The names that DAGs had before they were renamed. Callers and followers that use them keep working. */
export const formerDagNames = pgTable(
  'former_dag_names',
  {
    name: text('name').primaryKey(),
    dagId: uuid('dag_id')
      .notNull()
      .references(() => dags.id, { onDelete: 'cascade' }),
  },
  (table) => [index('former_dag_names_of_dag').on(table.dagId)],
)
