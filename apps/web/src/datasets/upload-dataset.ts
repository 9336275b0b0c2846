import { fileNameHeader, type DatasetView } from '@celeriac/contracts/http'
import { api, ApiError } from '../api/client.ts'
import { appliesTo, queryOf, type OptionTexts } from './reading-options.ts'

export interface Upload {
  readonly file: File
  readonly name: string
  /** Name in the file → name that is wanted. */
  readonly rename: Readonly<Record<string, string>>
  readonly options?: OptionTexts
  readonly replaces?: DatasetView | undefined
  /** Refuses a replacement that removes a column or changes its type. */
  readonly keepsColumns?: boolean
}

export interface UploadOptions {
  /** Share of the file that has left the browser; at 1 the server still checks it. */
  readonly onProgress: (share: number) => void
  readonly signal: AbortSignal
}

/**
 * Leaves out the renames and declared types of earlier columns that the file lacks, so that the server goes on to report
 * how the columns changed. Only the server knows the header of most formats.
 */
export async function uploadDataset(upload: Upload, progress: UploadOptions): Promise<DatasetView> {
  try {
    return await send(upload, progress)
  } catch (error) {
    const said =
      error instanceof ApiError ? [error, ...error.problems].map(({ message }) => message).join() : ''
    const lacks = (name: string, purpose: string): boolean =>
      said.includes(`no column "${name}" to ${purpose}`)
    const { rename, options = {}, replaces } = upload
    const [renames, types] = [Object.entries(rename), options['types']?.split('\n') ?? []]
    const lost = new Set(replaces?.columns.map(({ name }) => name).filter((name) => lacks(name, 'give')))
    const keptRenames = renames.filter(([name]) => !lacks(name, 'rename'))
    const keptTypes = types.filter((each) => !lost.has(each.slice(0, each.lastIndexOf(':'))))
    if (keptRenames.length === renames.length && keptTypes.length === types.length) throw error
    return uploadDataset(
      {
        ...upload,
        rename: Object.fromEntries(keptRenames),
        options: { ...options, types: keptTypes.join('\n') },
      },
      progress,
    )
  }
}

const send = (
  { file, name, rename, options = {}, replaces, keepsColumns }: Upload,
  { onProgress, signal }: UploadOptions,
): Promise<DatasetView> =>
  api.uploadDataset(
    file,
    {
      name: name === '' ? undefined : name,
      ...queryOf(Object.fromEntries(Object.entries(options).filter(([option]) => appliesTo(file, option)))),
      // As one object: names may hold a colon.
      ...(Object.keys(rename).length > 0 && { rename }),
      keep_columns: keepsColumns,
      // The dialog shows the earlier options, so one that was cleared there must not come back.
      ...(replaces !== undefined && {
        id: replaces.id,
        replace: true,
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

/** Others may read a data set with the name of the file, so a model's sample never replaces one. */
export async function uploadSample(file: File): Promise<DatasetView> {
  const name = nameOfFile(file)
  try {
    return await api.uploadDataset(file, { name, unique_name: true })
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 'CONFLICT_DATASET_EXISTS') throw error
    return api.uploadDataset(file, { name: `${name.slice(0, 180)}-${Date.now()}`, unique_name: true })
  }
}
