import type { TaskResultStore } from '@celeriac/core'
import { bindOperations } from './bind-operations.ts'
import type { Database } from './database.ts'
import { openUsable } from './migration/migrate.ts'
import * as operations from './operations/task-results/index.ts'
import { PgDatabase, type PgDatabaseOptions } from './pg-database.ts'

/**
 * Makes the port of a database. With `isShared` the database belongs to a store that runs in this process: that one opens,
 * migrates and closes it, and must be started first.
 */
export function bindTaskResultStore(
  database: Database,
  { isShared }: { readonly isShared: boolean },
): TaskResultStore {
  return bindOperations<Required<TaskResultStore>>(database, {
    ...operations,
    start: async () => (isShared ? undefined : openUsable(database)),
    stop: async () => (isShared ? undefined : database.close()),
  })
}

/** Results of plain tasks on PostgreSQL, over connections of their own. `start` wants a migrated database. */
export const createPgTaskResultStore = (options: PgDatabaseOptions): TaskResultStore =>
  bindTaskResultStore(new PgDatabase(options), { isShared: false })
