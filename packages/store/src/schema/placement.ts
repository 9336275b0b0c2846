import { boolean, pgTable, text } from 'drizzle-orm/pg-core'
import { instant } from './columns.ts'

/** The executors whose workers have declared resources. */
export const resourceDeclarations = pgTable('resource_declarations', {
  executor: text('executor').primaryKey(),
  declaredAt: instant('declared_at').notNull(),
  hasGpusOrLabels: boolean('has_gpus_or_labels').notNull(),
})
