import { fileNameHeader, type DatasetView } from '@celeriac/contracts/http'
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
  /** Refuses a replacement that removes a column or changes its type. */
  readonly keepsColumns?: boolean
}

export interface UploadOptions {
  /** Share of the file that has left the browser; at 1 the server still checks it. */
  readonly onProgress: (share: number) => void
  readonly signal: AbortSignal
}

export const uploadDataset = (
  { file, name, rename, options = {}, replaces, keepsColumns }: Upload,
  { onProgress, signal }: UploadOptions,
): Promise<DatasetView> =>
  api.uploadDataset(
    file,
    {
      name: name === '' ? undefined : name,
      ...queryOf(options),
      // As one object: names may hold a colon.
      ...(Object.keys(rename).length > 0 && { rename }),
      // The dialog shows the earlier options, so one that was cleared there must not come back.
      ...(replaces !== undefined && {
        id: replaces,
        replace: true,
        keep_columns: keepsColumns,
        options_from: 'none',
      }),
      ...(/\.parquet$/i.test(file.name) && { format: 'parquet' }),
    },
    {
      signal,
      headers: { [fileNameHeader]: encodeURIComponent(file.name) },
      onProgress: ({ sent, total = 0 }) => onProgress(total && sent / total),
    },
  )

export const fileTypes = [
  '.csv',
  '.tsv',
  '.txt',
  '.xlsx',
  '.json',
  '.jsonl',
  '.ndjson',
  '.parquet',
  '.gz',
  '.zip',
  'text/csv',
]

/** `wine quality.v2.csv` → `wine quality.v2` */
export const nameOfFile = ({ name }: { readonly name: string }): string =>
  name.replace(/\.[a-z]+(\.gz|\.zip)?$/i, '').slice(0, 200)

/** Only what differs, and only columns that the file has: the server refuses others. */
export const renamed = (
  names: Readonly<Record<string, string>>,
  header: readonly string[],
): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(names)
      .map(([column, name]) => [column, name.trim()] as const)
      .filter(
        ([column, name]) =>
          name !== '' && name !== column && (header.length === 0 || header.includes(column)),
      ),
  )
