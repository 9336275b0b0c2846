/**
 * An upload becomes a data set: streamed to disk, hashed, counted and checked, then registered.
 *
 * Order: note → file (durable, under its content's hash) → row. A crash in between leaves a file that no data set names,
 * which retention finds by the note. A row never names a file that is not whole.
 */
import { type ArtifactLayout, receiveFile } from '@celeriac/artifacts'
import { datasetNameOf } from '@celeriac/contracts'
import { AppError, type DatasetRecord, type Store } from '@celeriac/core'
import { type HttpTimes, arrivingChunks, inTime } from '@celeriac/runtime/http'
import { Staging, readTable, type TableOptions, checkOptions, parseRename } from '@celeriac/tabular'
import type { Intake } from '@celeriac/workflows'
import type { IncomingMessage } from 'node:http'
import { requireFileOf, requireNoRemoval } from './remove-dataset.ts'
import { openUpload, parquetTypes, type UploadedFile } from './upload-parts.ts'

export interface UploadQuery extends TableOptions {
  readonly id?: number | undefined
  readonly name?: string | undefined
  readonly rename?: readonly string[] | undefined
  readonly replace: boolean
}

export interface ReceiveDeps {
  readonly store: Store
  readonly artifacts: ArtifactLayout
  readonly newId: () => string
  readonly intake: Pick<Intake, 'watch'>
  /** Largest data set file. */
  readonly maxDatasetBytes: number
  readonly times: HttpTimes
}

/** Throws VALIDATION_*, CONFLICT_DATASET_EXISTS, STORE_FULL, STORE_UNAVAILABLE; then nothing is left behind. */
export async function receiveDataset(
  request: IncomingMessage,
  query: UploadQuery,
  deps: ReceiveDeps,
): Promise<DatasetRecord> {
  const rename = parseRename(query.rename ?? [])
  checkOptions(query)
  await refuseTaken(query, deps.store)
  // An upload may take as long as it likes, but not stand still.
  const { uploadStallMs: stallMs } = deps.times
  const upload = await inTime(openUpload(request), stallMs)
  const staging = new Staging(() => receiveFile(deps.artifacts, deps.newId()), deps.maxDatasetBytes)
  try {
    const chunks = arrivingChunks(upload.stream, { stallMs })
    const options = { ...query, format: query.format ?? claimedFormat(upload) }
    const { file, format, rows, columns, reading } = await readTable(chunks, staging, rename, options)
    const { bytes } = file
    const { uri, sha256 } = await file.commit(format, async (loose) => {
      await requireNoRemoval(loose.key)
      await deps.intake.watch(deps.store.noteLooseFile(loose))
    })
    const created = deps.store.createDataset({
      ...(query.id === undefined ? {} : { id: query.id }),
      name: query.name ?? (datasetNameOf(upload.fileName ?? '') || `dataset-${sha256.slice(0, 12)}`),
      format,
      uri,
      bytes,
      rows,
      sha256,
      rename: rename.names,
      columns,
      reading,
      replace: query.replace,
    })
    const dataset = await deps.intake.watch(created)
    await requireFileOf(dataset, deps)
    return dataset
  } finally {
    await staging.discard()
  }
}

/** Saves the sender of a large file the upload; the store checks again when it counts. */
async function refuseTaken({ id, replace }: UploadQuery, store: Store): Promise<void> {
  if (id === undefined || replace) return
  const [taken] = await store.findDatasets([id])
  if (taken === undefined) return
  throw new AppError(
    'CONFLICT_DATASET_EXISTS',
    'a data set with this id exists; pass replace=true (--replace) to replace it',
    {
      details: { id, name: taken.name },
    },
  )
}

/** A file that is sent as Parquet and is none is refused as such, rather than tried as text. */
const claimedFormat = ({ mediaType, fileName }: UploadedFile): 'parquet' | undefined =>
  parquetTypes.some((type) => type === mediaType) || /\.(parquet|pq)$/i.test(fileName ?? '')
    ? 'parquet'
    : undefined
