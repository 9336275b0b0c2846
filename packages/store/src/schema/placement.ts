import type { PauseTarget } from '@celeriac/core'
import { boolean, pgTable, primaryKey, text } from 'drizzle-orm/pg-core'
import { instant } from './columns.ts'

/** The executors whose workers have declared resources. */
export const resourceDeclarations = pgTable('resource_declarations', {
  executor: text('executor').primaryKey(),
  declaredAt: instant('declared_at').notNull(),
  hasGpusOrLabels: boolean('has_gpus_or_labels').notNull(),
})

/** The workers, hosts and labels that admins have paused. */
export const workerPauses = pgTable(
  'worker_pauses',
  {
    kind: text('kind').$type<PauseTarget['kind']>().notNull(),
    name: text('name').notNull(),
    reason: text('reason'),
    pausedBy: text('paused_by').notNull(),
    pausedAt: instant('paused_at').notNull(),
  },
  (table) => [primaryKey({ name: 'worker_pauses_pkey', columns: [table.kind, table.name] })],
)
