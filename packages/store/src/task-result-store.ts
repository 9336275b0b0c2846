import type { TaskResultStore } from '@celeriac/core'
import { bindOperations } from './bind-operations.ts'
import type { Database } from './database.ts'
import * as operations from './operations/task-results/index.ts'
import { openUsable } from './store.ts'

/**
 * Makes the port of a database. With `isShared` the database belongs to a store that runs in this process: that one opens,
 * migrates and closes it, and must be started first.
 */
export function bindTaskResultStore(
  database: Database,
  { isShared }: { readonly isShared: boolean },
): TaskResultStore {
  return bindOperations<TaskResultStore>(database, {
    ...operations,
    start: async () => (isShared ? undefined : openUsable(database)),
    stop: async () => (isShared ? undefined : database.close()),
  })
}
