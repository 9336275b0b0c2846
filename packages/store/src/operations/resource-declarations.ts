import { sql } from 'drizzle-orm'
import type { Operation } from '../database.ts'
import { epochMs, fromEpochMs } from '../schema/columns.ts'
import { resourceDeclarations } from '../schema/index.ts'

export const listResourceDeclarations: Operation<'listResourceDeclarations'> = (database) => {
  const { executor, declaredAt, hasGpusOrLabels } = resourceDeclarations
  return database.query((db) =>
    db.select({ executor, declaredAt: epochMs(declaredAt), hasGpusOrLabels }).from(resourceDeclarations),
  )
}

export const saveResourceDeclaration: Operation<'saveResourceDeclaration'> = async (
  database,
  declaration,
) => {
  const { executor, declaredAt, hasGpusOrLabels } = resourceDeclarations
  await database.query((db) =>
    db
      .insert(resourceDeclarations)
      .values({ ...declaration, declaredAt: fromEpochMs(declaration.declaredAt) })
      .onConflictDoUpdate({
        target: executor,
        set: {
          declaredAt: sql`greatest(${declaredAt}, excluded.declared_at)`,
          hasGpusOrLabels: sql`${hasGpusOrLabels} or excluded.has_gpus_or_labels`,
        },
      }),
  )
}
