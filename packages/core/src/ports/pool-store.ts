import type { Pool } from '../dispatch/pool.ts'

/** The settings to change. A pool that is new has its defaults for the others. */
export type PoolChange = Pick<Pool, 'name'> & Partial<Pool>

export type LockClaim = { attemptId: string; runId: string; ordinal: number; attempt: number }
export type LockChange = { name: string; added: LockClaim[]; released: string[]; keepMs: number }
export type LockHolder = { attemptId: string; state: string; worker: string | null }

/** The definitions of scheduling pools. What runs in them is derived from the runs and is never stored. */
export interface PoolStore {
  listPools(): Promise<readonly Pool[]>
  /** Applies all changes or none, and returns the pools as they are afterwards. The names must differ. */
  savePools(changes: readonly PoolChange[], teamOfNew?: string): Promise<readonly Pool[]>
  /** Returns false if the pool was not defined. */
  deletePool(name: string): Promise<boolean>
  /** Changes the line of a lock and returns its holder. `advance_lock` in the store's rules has the details. */
  advanceLock(change: LockChange): Promise<LockHolder | null>
  /** The run that holds each lock, by name. Runs of a private team are left out, unless `runId` is of that team. */
  findLockHolders(names: readonly string[], runId: string): Promise<ReadonlyMap<string, string>>
}
