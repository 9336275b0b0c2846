import { sql } from 'drizzle-orm'
import type { ResourceDeclaration } from '@celeriac/core'
import type { Database } from '../database.ts'
import { epochMs, fromEpochMs } from '../schema/columns.ts'
import { resourceDeclarations } from '../schema/index.ts'

export function listResourceDeclarations(database: Database): Promise<readonly ResourceDeclaration[]> {
  const { executor, declaredAt, hasGpusOrLabels } = resourceDeclarations
  return database.query((db) =>
    db.select({ executor, declaredAt: epochMs(declaredAt), hasGpusOrLabels }).from(resourceDeclarations),
  )
}

export async function saveResourceDeclaration(
  database: Database,
  declaration: ResourceDeclaration,
): Promise<void> {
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
