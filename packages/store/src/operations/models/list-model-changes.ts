import { and, desc, eq, lt } from 'drizzle-orm'
import type { Operation } from '../../database.ts'
import { readPageRequest } from '../../page.ts'
import { epochMs } from '../../schema/columns.ts'
import { modelChanges } from '../../schema/index.ts'

/** Changes of a model, the newest first. Index: `model_changes_pkey`. */
export const listModelChanges: Operation<'listModelChanges'> = async (database, query) => {
  const { after, rowLimit, toPage } = readPageRequest('model_changes', ['integer'], query)
  const rows = await database.query((db) =>
    db
      .select({
        revision: modelChanges.revision,
        kind: modelChanges.kind,
        version: modelChanges.version,
        alias: modelChanges.alias,
        previousVersion: modelChanges.previousVersion,
        traffic: modelChanges.traffic,
        actor: modelChanges.actor,
        at: epochMs(modelChanges.at),
      })
      .from(modelChanges)
      .where(
        and(
          eq(modelChanges.name, query.name),
          after === null ? undefined : lt(modelChanges.revision, after[0]),
        ),
      )
      .orderBy(desc(modelChanges.revision))
      .limit(rowLimit),
  )
  return toPage(rows, ({ revision }) => [revision])
}
