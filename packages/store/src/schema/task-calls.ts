import { sql } from 'drizzle-orm'
import {
  bigint,
  boolean,
  doublePrecision,
  index,
  integer,
  pgTable,
  primaryKey,
  text,
} from 'drizzle-orm/pg-core'
import { instant } from './columns.ts'

/** The history of plain tasks, one row per call. The columns that searches use are derived from `reports`. */
export const taskCalls = pgTable(
  'task_calls',
  {
    changedAt: instant('changed_at').notNull(),
    revokedAt: instant('revoked_at'),
    retryClaimedUntil: instant('retry_claimed_until'),
    /** Set while the call waits for a first attempt, whose success may go unrecorded. */
    dueAt: instant('due_at'),
    /** Set while the call waits at the broker, which drops expired messages silently. */
    expiresAt: instant('expires_at'),
    /** Set while a durable call waits for a sleep, an event or a child. */
    waitsUntil: instant('waits_until'),
    runtimeMs: doublePrecision('runtime_ms'),
    waitMs: doublePrecision('wait_ms'),
    /** A worker has reported the end. `state` can be `revoked` without that. */
    hasEnded: boolean('has_ended').notNull(),
    isRetried: boolean('is_retried').notNull().default(false),
    taskId: text('task_id').primaryKey(),
    state: text('state').notNull(),
    name: text('name'),
    queue: text('queue'),
    worker: text('worker'),
    errorType: text('error_type'),
    /** The start of `type: message`, in lower case. */
    errorText: text('error_text'),
    /** Null if the call is its own root. */
    rootId: text('root_id'),
    parentId: text('parent_id'),
    groupId: text('group_id'),
    retryId: text('retry_id'),
    /** Null if the call has none. */
    tags: text('tags').array(),
    /** JSON text, not jsonb, which refuses NUL and lone surrogates. */
    reports: text('reports').notNull(),
    /** Apart from `reports`, because it can be large and only a retry reads it. */
    message: text('message'),
  },
  (table) => [
    // One index answers any combination of filters in list order, without reading the table. It also serves statistics
    // and retention. An index per filter would cost more to write, and still be slow for common values that rarely meet.
    index('task_calls_search').on(
      table.changedAt,
      table.taskId,
      table.state,
      table.name,
      table.queue,
      table.worker,
      table.isRetried,
      table.errorType,
      table.errorText,
      table.runtimeMs,
      table.waitMs,
    ),
    // The others are partial: a finished call outside a canvas is in none of them.
    index('task_calls_due')
      .on(table.name, table.dueAt)
      .where(sql`${table.dueAt} is not null`),
    index('task_calls_expiring')
      .on(table.expiresAt)
      .where(sql`${table.expiresAt} is not null`),
    index('task_calls_revoked')
      .on(table.revokedAt)
      .where(sql`${table.revokedAt} is not null and not ${table.hasEnded}`),
    index('task_calls_failed')
      .on(table.changedAt)
      .where(sql`${table.state} in ('failed', 'rejected') and not ${table.isRetried}`),
    index('task_calls_root')
      .on(table.rootId)
      .where(sql`${table.rootId} is not null`),
    index('task_calls_parent')
      .on(table.parentId)
      .where(sql`${table.parentId} is not null`),
    index('task_calls_group')
      .on(table.groupId)
      .where(sql`${table.groupId} is not null`),
    index('task_calls_tags')
      .using('gin', table.tags)
      .where(sql`${table.tags} is not null`),
  ],
)

/** Counts the successes that sampling left out of `task_calls`. */
export const unrecordedTaskCalls = pgTable(
  'unrecorded_task_calls',
  {
    minute: instant('minute').notNull(),
    latestAt: instant('latest_at').notNull(),
    calls: bigint('calls', { mode: 'number' }).notNull(),
    name: text('name').notNull(),
    queue: text('queue').notNull(),
    worker: text('worker').notNull(),
    /** Hashes of the ids of the batches that are counted, since a batch may arrive twice. */
    batches: integer('batches').array().notNull(),
  },
  ({ minute, name, queue, worker }) => [
    primaryKey({ name: 'unrecorded_task_calls_pkey', columns: [minute, name, queue, worker] }),
  ],
)
