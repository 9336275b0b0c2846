import { relativeReference } from '@celeriac/artifacts'
import { eq, sql } from 'drizzle-orm'
import type { DatasetRecord } from '@celeriac/core'
import type { Database } from '../database.ts'
import { datasets, runs } from '../schema/index.ts'
import { datasetColumns } from './dataset-columns.ts'

/** Removes a data set from the list, and gives what it was. Its file is another matter: see `isDatasetFileUsed`. */
export async function deleteDataset(database: Database, id: number): Promise<DatasetRecord | null> {
  if (!Number.isSafeInteger(id)) return null
  const [deleted] = await database.query((db) =>
    db.delete(datasets).where(eq(datasets.id, id)).returning(datasetColumns),
  )
  return deleted ?? null
}

/**
 * Whether a data set has this file, or a run was pinned to it and may be run again. Reads every run: nothing but a removal
 * by hand asks for it.
 */
export async function isDatasetFileUsed(database: Database, uri: string): Promise<boolean> {
  const key = relativeReference(uri)
  const hasFile =
    key === null ? eq(datasets.uri, uri) : sql`right(${datasets.uri}, ${key.length}::int) = ${key}`
  const [named] = await database.query((db) =>
    db.select({ id: datasets.id }).from(datasets).where(hasFile).limit(1),
  )
  if (named !== undefined) return true
  const isPinned = sql`jsonb_path_exists(${runs.datasets}, ${pathToArtifact('$.*.uri', uri)}::jsonpath)`
  const [pinned] = await database.query((db) =>
    db.select({ id: runs.id }).from(runs).where(isPinned).limit(1),
  )
  return pinned !== undefined
}

/** A JSON path to the values at `path` that name this artifact, under the current artifact root or a former one. */
export function pathToArtifact(path: string, uri: string): string {
  const key = relativeReference(uri)
  const test = key === null ? `== ${JSON.stringify(uri)}` : `like_regex ${JSON.stringify(key)} flag "q"`
  return `${path} ? (@ ${test})`
}
