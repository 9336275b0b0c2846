import { desc, sql } from 'drizzle-orm'
import type { ModelVersionHead } from '@celeriac/core'
import type { Database } from '../../database.ts'
import { modelVersions } from '../../schema/index.ts'

/** Index: the primary key. */
export async function listModelVersionHeads(
  database: Database,
  limit: number,
): Promise<readonly ModelVersionHead[]> {
  const { id, name, version, uri, archivedAt } = modelVersions
  return database.query((db) =>
    db
      .select({ name, version, uri, isArchived: sql<boolean>`${archivedAt} is not null` })
      .from(modelVersions)
      .orderBy(desc(id))
      .limit(limit),
  )
}
