import type { DatasetRecord } from '@celeriac/core'
import type { DatasetView } from '@celeriac/contracts'
import { isoOf } from '../http/instant.ts'

export const datasetView = (dataset: DatasetRecord): DatasetView => ({
  id: dataset.id,
  name: dataset.name,
  format: dataset.format,
  uri: dataset.uri,
  bytes: dataset.bytes,
  rows: dataset.rows,
  sha256: dataset.sha256,
  rename: { ...dataset.rename },
  columns: dataset.columns.map((column) => ({ ...column })),
  created_at: isoOf(dataset.createdAt),
})
