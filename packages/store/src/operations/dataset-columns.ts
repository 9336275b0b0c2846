import { sql } from 'drizzle-orm'
import type { DatasetReading } from '@celeriac/core'
import { epochMs } from '../schema/columns.ts'
import { datasets } from '../schema/index.ts'

/** Columns of a data set as the port's record. */
export const datasetColumns = {
  id: datasets.id,
  name: datasets.name,
  format: datasets.format,
  uri: datasets.uri,
  bytes: datasets.bytes,
  rows: datasets.rows,
  sha256: datasets.sha256,
  rename: datasets.rename,
  columns: datasets.columns,
  // A scheduler that does not know this column leaves it behind when it replaces the file, so a reading names its file.
  reading: sql<DatasetReading | null>`case when ${datasets.reading} ->> 'sha256' = ${datasets.sha256}
    then ${datasets.reading} - 'sha256' end`,
  createdAt: epochMs(datasets.createdAt),
}
