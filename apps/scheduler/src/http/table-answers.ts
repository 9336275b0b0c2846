/** Shared by the routes that query and export tables: those of outputs and those of data sets. */
import type { ArtifactFile } from '@celeriac/artifacts'
import type { ExportFormat } from '@celeriac/contracts'
import { attachment } from './attachment.ts'
import type { RouteAnswer } from './route.ts'

export const tableQueryErrors = [
  'NOT_FOUND_OUTPUT',
  'VALIDATION_TABLE_QUERY',
  'VALIDATION_HEADERS_TOO_LARGE',
  'TABLE_PREPARING',
  'EXECUTOR_UNAVAILABLE',
  'BROKER_UNAVAILABLE',
] as const

export const exportDescription =
  'Repeat the request while it answers `TABLE_PREPARING`. A download with the same query then starts at once.'

const contentTypes = {
  csv: 'text/csv; charset=utf-8',
  spreadsheet: 'text/csv; charset=utf-8',
  xlsx: 'application/vnd.openxmlformats-officedocument.spreadsheetml.sheet',
  parquet: 'application/vnd.apache.parquet',
} as const

export const exportTypes: readonly string[] = Object.values(contentTypes)

export const maxExportNameLength = 60

export function nameExport(name: string, format: ExportFormat): string {
  const stem = Array.from(name.replaceAll(/[^\p{L}\p{M}\p{N} ._-]|^\./gu, '_')).slice(0, maxExportNameLength)
  return `${stem.join('') || 'table'}.${format === 'spreadsheet' ? 'csv' : format}`
}

export const sendExport = (
  { bytes, content, transientContent = content }: ArtifactFile,
  name: string,
  format: ExportFormat,
): RouteAnswer => ({
  status: 200,
  headers: {
    'content-type': contentTypes[format],
    'content-length': String(bytes),
    'content-disposition': attachment(nameExport(name, format)),
    'x-content-type-options': 'nosniff',
  },
  stream: transientContent,
})
