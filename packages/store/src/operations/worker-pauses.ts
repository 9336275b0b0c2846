import { and, eq, sql } from 'drizzle-orm'
import type { Operation } from '../database.ts'
import { epochMs, fromEpochMs } from '../schema/columns.ts'
import { workerPauses } from '../schema/index.ts'

const { kind, name, reason, pausedBy, pausedAt } = workerPauses

export const listWorkerPauses: Operation<'listWorkerPauses'> = (database) =>
  database.query((db) =>
    db
      .select({ kind, name, reason, pausedBy, pausedAt: epochMs(pausedAt) })
      .from(workerPauses)
      .orderBy(kind, name),
  )

export const saveWorkerPause: Operation<'saveWorkerPause'> = async (database, pause) => {
  await database.query((db) =>
    db
      .insert(workerPauses)
      .values({ ...pause, pausedAt: fromEpochMs(pause.pausedAt) })
      .onConflictDoUpdate({
        target: [kind, name],
        set: { reason: sql`coalesce(excluded.reason, ${reason})` },
      }),
  )
}

export const deleteWorkerPause: Operation<'deleteWorkerPause'> = async (database, target) => {
  const deleted = await database.query((db) =>
    db
      .delete(workerPauses)
      .where(and(eq(kind, target.kind), eq(name, target.name)))
      .returning({ name }),
  )
  return deleted.length > 0
}
