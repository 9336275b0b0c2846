import type { Client, QueryOf } from '@celeriac/client'
import { datasetNameOf, fileNameHeader, type DatasetView } from '@celeriac/contracts/http'
import { openAsBlob } from 'node:fs'
import { basename } from 'node:path'
import { requireReadableFile } from '../check-paths.ts'
import type { Io } from '../io.ts'
import { uploadProgress } from '../output/upload-progress.ts'
import { readingQuery } from './reading-flags.ts'

export interface UploadFlags {
  readonly id?: number | string
  readonly name?: string
  readonly rename?: readonly string[]
  readonly format?: string
  readonly replace?: boolean
  readonly uniqueName?: boolean
  readonly keepColumns?: boolean
  readonly optionsFrom?: string | number
}

/** Streams a file to the server, with its progress on a terminal; nothing of it is held in memory. */
export async function uploadDataset(
  client: Client,
  file: string,
  flags: UploadFlags,
  io: Io,
): Promise<DatasetView> {
  await requireReadableFile(file)
  const blob = await openAsBlob(file)
  const format = flags.format ?? formatOfName(file)
  const name = flags.name ?? (typeof flags.id === 'string' ? undefined : datasetNameOf(file) || undefined)
  const { id, rename, replace } = flags
  const query = {
    id,
    name,
    rename,
    format,
    ...readingQuery(flags),
    replace: replace || undefined,
    unique_name: flags.uniqueName || undefined,
    keep_columns: flags.keepColumns,
    options_from: flags.optionsFrom,
  }
  const progress = await uploadProgress({ name: basename(file), bytes: blob.size }, io)
  return client
    .uploadDataset(blob, query as QueryOf<'uploadDataset'>, {
      headers: {
        [fileNameHeader]: encodeURIComponent(basename(file)),
        ...(format === 'csv' && { 'content-type': 'text/csv' }),
      },
      onProgress: progress.show,
    })
    .finally(progress.end)
}

function formatOfName(file: string): string | undefined {
  if (/\.csv$/i.test(file)) return 'csv'
  return /\.(parquet|pq)$/i.test(file) ? 'parquet' : undefined
}
