import type { DatasetView } from '@celeriac/contracts/http'
import { api } from '../api/client.ts'
import { queryOf, type OptionTexts } from './reading-options.ts'

export interface Upload {
  readonly file: File
  readonly name: string
  /** Name in the file → name that is wanted. */
  readonly rename: Readonly<Record<string, string>>
  readonly options?: OptionTexts
  /** Of the data set whose place the file takes. */
  readonly replaces?: number | undefined
}

export interface UploadOptions {
  /** Share of the file that has left the browser; at 1 the server still checks it. */
  readonly onProgress: (share: number) => void
  readonly signal: AbortSignal
}

export const uploadDataset = (
  { file, name, rename, options = {}, replaces }: Upload,
  { onProgress, signal }: UploadOptions,
): Promise<DatasetView> =>
  api.uploadDataset(
    file,
    {
      name: name === '' ? undefined : name,
      ...queryOf(options),
      // As one object: names may hold a colon.
      ...(Object.keys(rename).length > 0 && { rename }),
      ...(replaces !== undefined && { id: replaces, replace: true }),
      ...(/\.parquet$/i.test(file.name) && { format: 'parquet' }),
    },
    { signal, onProgress: ({ sent, total = 0 }) => onProgress(total && sent / total) },
  )
