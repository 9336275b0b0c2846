/**
 * An upload becomes a data set: streamed to disk, hashed, counted and checked, then registered.
 *
 * Order: note → file (durable, under its content's hash) → row. A crash in between leaves a file that no data set names,
 * which retention finds by the note. A row never names a file that is not whole.
 */
import { type ArtifactLayout, receiveFile } from '@celeriac/artifacts'
import {
  avoidDigitName,
  datasetNameOf,
  describeColumnChanges,
  fileNameHeader,
  stripTableExtension,
  type ColumnChangesView,
  type DatasetView,
  type WorkbookPreviewView,
} from '@celeriac/contracts'
import { AppError, type DatasetRecord, type Store } from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import { type HttpTimes, arrivingChunks, inTime } from '@celeriac/runtime/http'
import { decoders, Staging, readTable, type TableOptions, checkOptions, parseRename } from '@celeriac/tabular'
import {
  allotDatasetId,
  claimObject,
  findDataset,
  findReplacedId,
  scopeOfCaller,
  findDatasetReaders,
  type Intake,
  type GuardDeps,
} from '@celeriac/workflows'
import type { IncomingMessage } from 'node:http'
import { unescape } from 'node:querystring'
import {
  describeInheritance,
  inheritOptions,
  mentionInheritance,
  requireSameDialect,
} from './inherit-options.ts'
import { requireFileOf, requireNoRemoval } from './remove-dataset.ts'
import { openUpload, parquetTypes, type UploadedFile } from './upload-parts.ts'

export interface UploadQuery extends TableOptions {
  readonly id?: number | string | undefined
  readonly name?: string | undefined
  readonly rename?: readonly string[] | undefined
  readonly options_from?: number | string | undefined
  readonly replace: boolean
  readonly unique_name?: boolean
  readonly keep_columns?: boolean
  readonly needsRows?: boolean
}

export interface ReceiveDeps extends GuardDeps {
  readonly store: Store
  readonly algorithms: AlgorithmCatalog
  readonly artifacts: ArtifactLayout
  readonly newId: () => string
  readonly intake: Pick<Intake, 'watch'>
  /** Largest data set file. */
  readonly maxDatasetBytes: number
  readonly times: HttpTimes
}

interface ReceivedDataset extends DatasetRecord {
  readonly columnChanges: ColumnChangesView | undefined
  readonly inheritedOptions: DatasetView['inherited_options']
}

/** Throws VALIDATION_*, CONFLICT_DATASET_*, STORE_FULL, STORE_UNAVAILABLE; then nothing is left behind. */
export async function receiveDataset(
  request: IncomingMessage | UploadedFile,
  query: UploadQuery,
  deps: ReceiveDeps,
): Promise<ReceivedDataset> {
  const givenRename = parseRename(query.rename ?? [])
  checkOptions(query)
  const givenName = typeof query.id === 'string' ? query.id : undefined
  const id = typeof query.id === 'string' ? await deps.intake.watch(findIdOfName(query.id, deps)) : query.id
  const team = await claimObject(id === undefined ? null : { kind: 'dataset', name: String(id) }, deps)
  if (id !== undefined && !query.replace) await refuseTaken(id, deps.store)
  // An upload may take as long as it likes, but not stand still.
  const { uploadStallMs: stallMs } = deps.times
  const upload = 'stream' in request ? request : await inTime(openUpload(request), stallMs)
  const [old] =
    id !== undefined && query.replace ? await deps.intake.watch(deps.store.findDatasets([id])) : []
  const name =
    query.name ?? (givenName === undefined ? datasetNameOf(upload.fileName ?? '') : (old?.name ?? givenName))
  const { options_from: from } = query
  const earlier = from === undefined ? old : from === 'none' ? undefined : await findDataset(from, deps)
  const inherited = inheritOptions(earlier, query)
  const rename = inherited.rename === undefined ? givenRename : parseRename(inherited.rename)
  const staging = new Staging(() => receiveFile(deps.artifacts, deps.newId()), deps.maxDatasetBytes)
  try {
    const chunks = arrivingChunks(upload.stream, { stallMs })
    const options = { ...query, format: query.format ?? claimedFormat(upload) }
    const { file, source, format, rows, columns, reading } = await readTable(
      chunks,
      staging,
      rename,
      options,
      inherited.options,
    )
    if (query.needsRows && rows === 0) throw new AppError('VALIDATION_DATASET_MALFORMED', 'it has no rows')
    requireSameDialect(inherited, earlier, { reading, columns })
    const columnChanges = await checkColumns(old, query, columns, deps)
    const sourceSha256 = await source.digest()
    const { bytes } = file
    const { uri, sha256 } = await file.commit(format, async (loose) => {
      await requireNoRemoval(loose.key)
      await deps.intake.watch(deps.store.noteLooseFile(loose))
    })
    const created = deps.store.createDataset({
      ...(id === undefined ? {} : { id }),
      name: avoidDigitName(name ?? '') || `dataset-${sha256.slice(0, 12)}`,
      format,
      uri,
      bytes,
      rows,
      sha256,
      rename: rename.names,
      columns,
      reading: reading && { ...reading, ...(sourceSha256 !== sha256 && { sourceSha256 }) },
      fileName: readFileName(request, upload),
      replace: query.replace,
      isNameUnique: query.unique_name === true || name === givenName,
      team,
    })
    const dataset = await deps.intake.watch(created)
    await requireFileOf(dataset, deps)
    return { ...dataset, columnChanges, inheritedOptions: describeInheritance(inherited, dataset) }
  } catch (error) {
    throw mentionInheritance(error, inherited)
  } finally {
    await staging.discard()
  }
}

export async function previewWorkbook(
  request: IncomingMessage,
  deps: ReceiveDeps,
): Promise<WorkbookPreviewView> {
  const { uploadStallMs: stallMs } = deps.times
  const { stream } = await inTime(openUpload(request), stallMs)
  const staging = new Staging(() => receiveFile(deps.artifacts, deps.newId()), deps.maxDatasetBytes)
  try {
    const { path } = await (await staging.spool(arrivingChunks(stream, { stallMs }))).whole()
    return { sheets: await decoders.workbooks.run('previewSheets', path, staging.room) }
  } finally {
    await staging.discard()
  }
}

function readFileName(
  request: IncomingMessage | UploadedFile,
  { fileName }: UploadedFile,
): string | undefined {
  const name = fileName ?? unescape(String(('headers' in request && request.headers[fileNameHeader]) || ''))
  return name.replaceAll(/\p{C}/gu, '').slice(0, 200) || undefined
}

/** Undefined stands for the next free id. */
async function findIdOfName(name: string, deps: ReceiveDeps): Promise<number | undefined> {
  const scope = scopeOfCaller(deps)
  const replaced =
    (await findReplacedId(name, scope)) ?? (await findReplacedId(stripTableExtension(name), scope))
  if (replaced !== undefined) return replaced
  // The upload may be the first data under a name that a DAG is going to write.
  const allotted = await allotDatasetId(name, scope)
  return (await deps.store.isDatasetWritten(allotted)) ? allotted : undefined
}

/** Compares a replacement with the present file. New columns break no reader, so they are not reported. */
async function checkColumns(
  old: DatasetRecord | undefined,
  query: UploadQuery,
  columns: DatasetRecord['columns'],
  deps: ReceiveDeps,
): Promise<ColumnChangesView | undefined> {
  if (old === undefined) return undefined
  const types = new Map(columns.map(({ name, type }) => [name, type]))
  const removed = old.columns.flatMap(({ name }) => (types.has(name) ? [] : name))
  const retyped = old.columns
    .map(({ name, type }) => ({ name, from: type, to: types.get(name) ?? type }))
    .filter(({ from, to }) => from !== to)
  if (removed.length + retyped.length === 0) return undefined
  const changes = { removed, retyped, readers: await findDatasetReaders(old.id, deps) }
  if (!query.keep_columns) return changes
  throw new AppError(
    'CONFLICT_DATASET_COLUMNS',
    `data set ${old.id} was not replaced: ${describeColumnChanges(changes)}. Fix the file, or leave out keep_columns (--keep-columns)`,
    {
      details: {
        id: old.id,
        column_changes: changes,
        columns: columns.map(({ name, type, nulls }) => ({ name, type, nulls })),
      },
    },
  )
}

/** Saves the sender of a large file the upload; the store checks again when it counts. */
async function refuseTaken(id: number, store: Store): Promise<void> {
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
