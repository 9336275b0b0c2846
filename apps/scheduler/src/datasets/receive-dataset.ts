/**
 * An upload becomes a data set: streamed to disk, hashed, counted and checked, then registered.
 *
 * Order: note → file (durable, under its content's hash) → row. A crash in between leaves a file that no data set names,
 * which retention finds by the note. A row never names a file that is not whole.
 */
import { type ArtifactLayout, receiveFile } from '@celeriac/artifacts'
import {
  describeColumnChanges,
  fileNameHeader,
  type ColumnChangesView,
  type DatasetView,
  type WorkbookPreviewView,
} from '@celeriac/contracts'
import { AppError, type DatasetRecord, type Store } from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import { type HttpTimes, arrivingChunks, inTime } from '@celeriac/runtime/http'
import { decoders, Staging, readTable, type TableOptions, checkOptions, parseRename } from '@celeriac/tabular'
import { findDataset, findDatasetReaders, type Intake, type GuardDeps } from '@celeriac/workflows'
import type { IncomingMessage } from 'node:http'
import { unescape } from 'node:querystring'
import {
  describeInheritance,
  inheritOptions,
  mentionInheritance,
  requireSameDialect,
} from './inherit-options.ts'
import { requireFileOf, requireNoRemoval } from './remove-dataset.ts'
import { chooseTarget, claimUpload, makeUpName, type TargetQuery } from './upload-target.ts'
import { openUpload, parquetTypes, type UploadedFile } from './upload-parts.ts'

export interface UploadQuery extends TableOptions, TargetQuery {
  readonly rename?: readonly string[] | undefined
  readonly options_from?: number | string | undefined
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
  // An upload may take as long as it likes, but not stand still.
  const { uploadStallMs: stallMs } = deps.times
  const team = await claimUpload(query, deps)
  const upload = 'stream' in request ? request : await inTime(openUpload(request), stallMs)
  const target = await deps.intake.watch(chooseTarget(query, upload.fileName, team, deps.store))
  const { id, old } = target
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
      name: target.name ?? (await deps.intake.watch(makeUpName(sha256, team, deps))),
      format,
      uri,
      bytes,
      rows,
      sha256,
      rename: rename.names,
      columns,
      reading: reading && { ...reading, ...(sourceSha256 !== sha256 && { sourceSha256 }) },
      fileName: readFileName(request, upload),
      replace: target.replace,
      isNameUnique: target.name !== undefined,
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

/** A file that is sent as Parquet and is none is refused as such, rather than tried as text. */
const claimedFormat = ({ mediaType, fileName }: UploadedFile): 'parquet' | undefined =>
  parquetTypes.some((type) => type === mediaType) || /\.(parquet|pq)$/i.test(fileName ?? '')
    ? 'parquet'
    : undefined
