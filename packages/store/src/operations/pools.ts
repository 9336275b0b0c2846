import { eq } from 'drizzle-orm'
import { poolDefaults, type Pool, type PoolChange } from '@celeriac/core'
import type { Database } from '../database.ts'
import { pools } from '../schema/index.ts'

export function listPools(database: Database): Promise<readonly Pool[]> {
  return database.query((db) => db.select().from(pools))
}

export function savePools(database: Database, changes: readonly PoolChange[]): Promise<readonly Pool[]> {
  // Rows are locked in the order of their names, so that two imports cannot deadlock.
  const ordered = changes.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  return database.transaction(async (db) => {
    const saved: Pool[] = []
    for (const change of ordered) {
      const rows = await db
        .insert(pools)
        .values({ ...poolDefaults(change.name), ...change })
        .onConflictDoUpdate({ target: pools.name, set: change })
        .returning()
      saved.push(...rows)
    }
    return saved
  })
}

export async function deletePool(database: Database, name: string): Promise<boolean> {
  const deleted = await database.query((db) => db.delete(pools).where(eq(pools.name, name)).returning())
  return deleted.length > 0
}
