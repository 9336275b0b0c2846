import { sql } from 'drizzle-orm'
import {
  bigint,
  boolean,
  customType,
  doublePrecision,
  index,
  integer,
  pgSequence,
  pgTable,
  primaryKey,
  text,
  uniqueIndex,
} from 'drizzle-orm/pg-core'

/** Compared by bytes, so that a prefix is a range. */
const byteText = customType<{ data: string }>({ dataType: () => 'text COLLATE "C"' })

/** Numbers the calls and the turns of lines. */
export const taskLineTicks = pgSequence('task_line_ticks')

/** The calls that wait for a task limit, or that a worker has claimed. Times are epoch milliseconds. */
export const taskLineCalls = pgTable(
  'task_line_calls',
  {
    id: byteText('id').primaryKey(),
    queue: text('queue').notNull(),
    generation: integer('generation').notNull(),
    priority: integer('priority').notNull(),
    age: bigint('age', { mode: 'number' }).notNull(),
    line: text('line').notNull(),
    dueMs: doublePrecision('due_ms').notNull(),
    groupKey: text('group_key').notNull(),
    rank: doublePrecision('rank').notNull(),
    isLeader: boolean('is_leader').notNull().default(false),
    isPinned: boolean('is_pinned').notNull().default(false),
    /** `line`, `follows`, `review`, `runs` or `reviewed`. The last two have a holder. */
    state: text('state').notNull(),
    /** When a review is due, or when the holder is checked. */
    atMs: doublePrecision('at_ms'),
    holder: text('holder'),
    returns: integer('returns').notNull().default(0),
    note: text('note').notNull(),
    message: text('message').notNull(),
  },
  (table) => [
    index('task_line_calls_line')
      .on(table.queue, table.line, table.priority, table.age)
      .where(sql`state = 'line'`),
    index('task_line_calls_followers')
      .on(table.groupKey, table.rank, table.age)
      .where(sql`state = 'follows'`),
    index('task_line_calls_reviews')
      .on(table.queue, table.atMs, table.age)
      .where(sql`state = 'review'`),
    index('task_line_calls_claimed')
      .on(table.queue, table.atMs)
      .where(sql`holder is not null`),
    uniqueIndex('task_line_calls_leaders')
      .on(table.groupKey)
      .where(sql`is_leader`),
  ],
)

/** A line is ready, with the gate '', or waits at the gate of the key that has stopped it. */
export const taskLines = pgTable(
  'task_lines',
  {
    queue: text('queue').notNull(),
    line: text('line').notNull(),
    gate: text('gate').notNull(),
    priority: integer('priority').notNull(),
    turn: bigint('turn', { mode: 'number' }).notNull(),
  },
  (table) => [
    primaryKey({ name: 'task_lines_pkey', columns: [table.queue, table.line] }),
    index('task_lines_gate').on(table.queue, table.gate, table.priority, table.turn),
  ],
)

export const taskLineGates = pgTable(
  'task_line_gates',
  {
    key: text('key').notNull(),
    queue: text('queue').notNull(),
    /** When the key may have room. It is null while a line that the gate has let out is ready. */
    dueMs: doublePrecision('due_ms'),
    /** Since when the queue has waited for the key. */
    sinceMs: doublePrecision('since_ms'),
  },
  (table) => [
    primaryKey({ name: 'task_line_gates_pkey', columns: [table.key, table.queue] }),
    index('task_line_gates_due').on(table.queue, table.dueMs),
  ],
)

export const taskLineQueues = pgTable('task_line_queues', {
  queue: text('queue').primaryKey(),
  /** Counts the queue's calls, because workers ask ten times a second. */
  calls: bigint('calls', { mode: 'number' }).notNull().default(0),
  rules: text('rules').notNull().default(''),
  rulesChangedMs: doublePrecision('rules_changed_ms').notNull().default(0),
})
