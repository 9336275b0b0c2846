import type { Store } from '@celeriac/core'
import { bindOperations, type OperationReport } from './bind-operations.ts'
import { inDagTransaction } from './dag-transaction.ts'
import type { Database } from './database.ts'
import { openUsable } from './migration/migrate.ts'
import * as operations from './operations/index.ts'

export type StoreOperation = keyof Store
export type StoreOperationReport = OperationReport<Store>

export const storeOperations = [
  'start',
  'stop',
  ...['changeDags', ...Object.keys(operations)].toSorted(),
] as StoreOperation[]

export interface BindStoreOptions {
  /** Whether `start` migrates. That is safe for the embedded database, which belongs to this process alone. */
  readonly isMigratedOnStart: boolean
  /** Is called after each call of the store, and must not throw. */
  readonly onOperation?: (report: StoreOperationReport) => void
}

/** Makes the Store port of a database. */
export const bindStore = (database: Database, options: BindStoreOptions): Store =>
  bindOperations<Store>(
    database,
    {
      ...operations,
      start: () => openUsable(database, options),
      stop: () => database.close(),
      changeDags: (_database, work, shouldCommit) =>
        inDagTransaction(database, (enclosed) => work(bindStore(enclosed, options)), shouldCommit),
    },
    options.onOperation,
  )
