import type { TaskHistoryStore } from '@celeriac/core'
import { bindOperations } from './bind-operations.ts'
import type { Database } from './database.ts'
import * as operations from './operations/task-history/index.ts'

/** The database belongs to a store in this process, which opens, migrates and closes it. */
export const bindTaskHistoryStore = (database: Database): TaskHistoryStore =>
  bindOperations<TaskHistoryStore>(database, operations)
