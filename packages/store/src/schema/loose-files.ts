import { index, pgTable, text } from 'drizzle-orm/pg-core'
import type { LooseFile } from '@celeriac/core'
import { instant } from './columns.ts'

/** Files that this installation has written, and that perhaps no run or data set names. */
export const looseFiles = pgTable(
  'loose_files',
  {
    key: text('key').primaryKey(),
    kind: text('kind').$type<LooseFile['kind']>().notNull(),
    notedAt: instant('noted_at').notNull(),
  },
  (table) => [index('loose_files_noted').on(table.notedAt)],
)
