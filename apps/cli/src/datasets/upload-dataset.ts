import { datasetNameOf, datasetSchema, type DatasetView } from '@celeriac/contracts/http'
import { openAsBlob } from 'node:fs'
import { basename } from 'node:path'
import type { ApiClient } from '../client/api-client.ts'
import type { Io } from '../io.ts'
import { uploadProgress } from '../output/upload-progress.ts'
import { readingQuery } from './reading-flags.ts'

export interface UploadFlags {
  readonly id?: number
  readonly name?: string
  readonly rename?: readonly string[]
  readonly format?: string
  readonly replace?: boolean
}

/** Streams a file to the server, with its progress on a terminal; nothing of it is held in memory. */
export async function uploadDataset(
  client: ApiClient,
  file: string,
  flags: UploadFlags,
  io: Io,
): Promise<DatasetView> {
  const blob = await openAsBlob(file)
  const format = flags.format ?? formatOfName(file)
  const name = flags.name ?? (datasetNameOf(file) || undefined)
  const progress = uploadProgress({ name: basename(file), bytes: blob.size }, io)
  try {
    return await client.post('/api/v1/datasets', datasetSchema, {
      query: {
        id: flags.id,
        name,
        rename: flags.rename,
        format,
        ...readingQuery(flags),
        replace: flags.replace === true ? 'true' : undefined,
      },
      content: {
        type: format === 'csv' ? 'text/csv' : 'application/octet-stream',
        data: progress.through(blob.stream()),
        bytes: blob.size,
      },
      timeoutMs: null,
    })
  } finally {
    progress.end()
  }
}

function formatOfName(file: string): string | undefined {
  if (/\.csv$/i.test(file)) return 'csv'
  return /\.(parquet|pq)$/i.test(file) ? 'parquet' : undefined
}
