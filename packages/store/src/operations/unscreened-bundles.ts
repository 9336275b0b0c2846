import { eq } from 'drizzle-orm'
import type { Operation } from '../database.ts'
import { unscreenedBundles } from '../schema/index.ts'

export const isUnscreenedBundle: Operation<'isUnscreenedBundle'> = async (database, id) => {
  const rows = await database.query((db) =>
    db.select().from(unscreenedBundles).where(eq(unscreenedBundles.id, id)),
  )
  return rows.length > 0
}

export const addUnscreenedBundle: Operation<'addUnscreenedBundle'> = async (database, id) => {
  await database.query((db) => db.insert(unscreenedBundles).values({ id }).onConflictDoNothing())
}
