import { sql } from 'drizzle-orm'
import {
  bigint,
  boolean,
  customType,
  doublePrecision,
  index,
  integer,
  pgTable,
  primaryKey,
  text,
} from 'drizzle-orm/pg-core'

/** Compared by bytes, so that a prefix is a range. */
const byteText = customType<{ data: string }>({ dataType: () => 'text COLLATE "C"' })

/** Keys and queues begin with their scope. Times are epoch milliseconds. */
export const taskJournals = pgTable(
  'task_journals',
  {
    key: byteText('key').primaryKey(),
    owner: text('owner'),
    length: integer('length').notNull().default(0),
    isWoken: boolean('is_woken').notNull().default(false),
    expiresMs: doublePrecision('expires_ms').notNull(),
    /** The expiry, rounded up to a minute so that a step changes no index. It is null while the call waits. */
    sweepMs: doublePrecision('sweep_ms'),
    queue: text('queue'),
    dueMs: doublePrecision('due_ms'),
    waitRun: text('wait_run'),
    isInLine: boolean('is_in_line'),
    message: text('message'),
  },
  (table) => [
    index('task_journals_expired').on(table.sweepMs),
    index('task_journals_due')
      .on(table.queue, table.dueMs, table.isInLine)
      .where(sql`queue is not null`),
  ],
)

export const taskJournalEntries = pgTable(
  'task_journal_entries',
  {
    key: byteText('key').notNull(),
    name: byteText('name').notNull(),
    position: integer('position').notNull(),
    atMs: doublePrecision('at_ms').notNull(),
    value: text('value').notNull(),
  },
  (table) => [primaryKey({ name: 'task_journal_entries_pkey', columns: [table.key, table.name] })],
)

export const taskJournalWatches = pgTable(
  'task_journal_watches',
  { key: byteText('key').notNull(), watched: byteText('watched').notNull() },
  (table) => [
    primaryKey({ name: 'task_journal_watches_pkey', columns: [table.key, table.watched] }),
    index('task_journal_watches_watched').on(table.watched),
  ],
)

export const taskFailures = pgTable(
  'task_failures',
  {
    scope: text('scope').notNull(),
    key: byteText('key').notNull(),
    callId: text('call_id').notNull(),
    task: text('task').notNull(),
    atMs: doublePrecision('at_ms').notNull(),
    value: text('value').notNull(),
  },
  (table) => [
    primaryKey({ name: 'task_failures_pkey', columns: [table.scope, table.key] }),
    index('task_failures_time').on(table.scope, table.atMs, table.key),
    index('task_failures_call').on(table.callId),
  ],
)

export const taskFailureDrops = pgTable('task_failure_drops', {
  scope: text('scope').primaryKey(),
  dropped: bigint('dropped', { mode: 'number' }).notNull().default(0),
})
