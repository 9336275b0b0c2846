/** The download of a Table output. A stored file is sent as it is, and a worker writes any other. */
import { artifactFile, isStoreFailure, unlessUnreadable } from '@celeriac/artifacts'
import type { ExportFormat, TableExportQuery } from '@celeriac/contracts'
import { AppError, type ArtifactRef, type Store } from '@celeriac/core'
import { forSpreadsheets, isDecoderLimit, joinParquet, tableParts } from '@celeriac/tabular'
import {
  exportTable,
  materializeView,
  openOutputTable,
  runNotFound,
  runView,
  type MaterializeDeps,
} from '@celeriac/workflows'
import { attachment } from '../http/attachment.ts'
import type { RouteAnswer } from '../http/route.ts'
import { nameExport, sendExport } from '../http/table-answers.ts'
import { nameDownload } from './download-name.ts'

type Selection = Omit<TableExportQuery, 'format'>
type Place = { readonly run_id: string; readonly operator_id: string; readonly port: number }
type Download = { readonly fileName: string; readonly answer: RouteAnswer }

const stored = {
  parquet: { file: 'table.parquet', type: 'application/vnd.apache.parquet' },
  csv: { file: 'table.csv', type: 'text/csv; charset=utf-8' },
  frame: { file: 'frame.json.zst', type: 'application/zstd' },
} as const

export const isWholeTable = ({ filter = [], sort = [] }: Selection): boolean =>
  filter.length + sort.length === 0

/** The file is opened only when the stream of the answer is read. */
export async function prepareDownload(
  table: ArtifactRef,
  { format, ...selection }: Selection & { readonly format: ExportFormat | 'frame' },
  place: Place,
  deps: MaterializeDeps & { readonly store: Store },
): Promise<Download> {
  if (format === 'frame') return openStored(table, format, `${place.run_id}-${place.port}.frame`, place, deps)
  const run = await deps.store.findRunOutline(place.run_id)
  if (run === null) throw runNotFound(place.run_id)
  const name = nameDownload(runView(run, []), place.operator_id, place.port)
  const fileName = nameExport(name, format)
  const findCsv = () => unlessUnreadable(artifactFile(table.uri, stored.csv.file, deps.artifacts), null)
  if (format !== 'xlsx' && isWholeTable(selection) && (format === 'parquet' || (await findCsv())))
    return openStored(table, format, fileName, place, deps)
  const file = await exportTable(await openOutputTable(table, deps.artifacts), { format, ...selection }, deps)
  return { fileName, answer: sendExport(file, name, format) }
}

async function openStored(
  { uri }: ArtifactRef,
  format: keyof typeof stored | 'spreadsheet',
  fileName: string,
  place: Place,
  deps: MaterializeDeps,
): Promise<Download> {
  if (format === 'parquet') await materializeView(uri, deps)
  const isForPeople = format === 'spreadsheet'
  const { file, type } = stored[isForPeople ? 'csv' : format]
  try {
    const { bytes, content, transientContent } =
      format === 'parquet'
        ? await joinParquet(await tableParts(uri, deps.artifacts))
        : await artifactFile(uri, file, deps.artifacts)
    const headers = {
      'content-type': type,
      ...(isForPeople ? {} : { 'content-length': String(bytes) }),
      'content-disposition': attachment(fileName),
      // A browser must treat this response as data, never as a page.
      'x-content-type-options': 'nosniff',
    }
    return {
      fileName,
      answer: {
        status: 200,
        headers,
        stream: isForPeople ? forSpreadsheets(content) : (transientContent ?? content),
      },
    }
  } catch (cause) {
    if (isDecoderLimit(cause) || isStoreFailure(cause)) throw cause
    const message =
      format === 'frame'
        ? 'the table has no notes for pandas; download it as Parquet'
        : 'a file of the table is gone or damaged'
    throw new AppError('NOT_FOUND_OUTPUT', message, { cause, details: { ...place, format } })
  }
}
