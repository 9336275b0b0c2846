import { sql } from 'drizzle-orm'
import { boolean, check, integer, pgTable, smallint, text } from 'drizzle-orm/pg-core'
import { maxPartitionCount } from '@celeriac/core'
import { instant } from './columns.ts'

/** Who writes the runs of a partition. Rows appear with the first claim; the epoch is the fencing token. */
export const partitions = pgTable(
  'partitions',
  {
    id: smallint('id').primaryKey(),
    epoch: integer('epoch').notNull(),
    owner: text('owner').notNull(),
    claimedAt: instant('claimed_at').notNull(),
    /** Only processes of 0.6.0 use these two. */
    awareEpoch: integer('aware_epoch').notNull().default(0),
    requiresAware: boolean('requires_aware').notNull().default(false),
  },
  (table) => [check('partitions_epoch', sql`${table.id} >= 0 and ${table.epoch} >= 1`)],
)

/** Its one row appears when the number of partitions is first changed. */
export const partitionLayout = pgTable(
  'partition_layout',
  {
    id: smallint('id').primaryKey(),
    count: smallint('count').notNull(),
    counts: smallint('counts').array().notNull(),
  },
  ({ id, count, counts }) => [
    check('partition_layout_one_row', sql`${id} = 1`),
    check(
      'partition_layout_count',
      sql`${count} between 1 and ${sql.raw(String(maxPartitionCount))} and ${count} = any(${counts})`,
    ),
  ],
)
