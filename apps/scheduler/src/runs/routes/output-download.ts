import { artifactFile } from '@celeriac/artifacts'
import { downloadFormats } from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import { isDecoderLimit, joinParquet, tableParts, forSpreadsheets } from '@celeriac/tabular'
import { z } from 'zod'
import { defineRoute, type Route } from '../../http/route.ts'
import { findTable } from '../operator-task.ts'
import { outputParams } from '../../http/path-params.ts'

export const outputDownloadRoutes: readonly Route[] = [
  defineRoute({
    method: 'get',
    path: '/api/v1/runs/{id}/operators/{operator}/outputs/{port}/download',
    operationId: 'downloadOutput',
    tag: 'runs',
    summary:
      'A table as a file: Parquet; CSV where the operator wrote one beside it (batch predict, when asked).',
    description: 'A table that was written as several Parquet files comes as one.',
    access: 'viewer',
    params: outputParams,
    query: z.strictObject({
      format: z
        .enum(downloadFormats)
        .default('parquet')
        .describe(
          '`csv` is exact, for programs. `spreadsheet` is CSV for Excel and LibreOffice: text that they would run as a formula or change has an apostrophe in front.',
        ),
    }),
    answers: { 200: { description: 'The file', contentType: 'application/octet-stream' } },
    errors: [
      'NOT_FOUND_RUN',
      'NOT_FOUND_OPERATOR',
      'NOT_FOUND_OUTPUT',
      'LIMIT_DOCUMENTS',
      'VALIDATION_DECODING_LIMIT',
    ],
    async handle({ params, query: { format } }, { store, artifacts }) {
      const details = { run_id: params.id, operator_id: params.operator, port: params.port, format }
      const { uri } = await findTable(params, details, { store })
      const type = format === 'parquet' ? 'application/vnd.apache.parquet' : 'text/csv; charset=utf-8'
      try {
        const { bytes, content } =
          format === 'parquet'
            ? await joinParquet(await tableParts(uri, artifacts))
            : await artifactFile(uri, 'table.csv', artifacts)
        const isForPeople = format === 'spreadsheet'
        const fileName = `${params.id}-${params.port}.${isForPeople ? 'csv' : format}`
        return {
          status: 200,
          headers: {
            'content-type': type,
            ...(isForPeople ? {} : { 'content-length': String(bytes) }),
            'content-disposition': `attachment; filename="${fileName}"`,
            // What a browser is sent here is data, never a page.
            'x-content-type-options': 'nosniff',
          },
          stream: isForPeople ? forSpreadsheets(content) : content,
        }
      } catch (cause) {
        if (isDecoderLimit(cause)) throw cause
        throw new AppError('NOT_FOUND_OUTPUT', 'the table was not written in this format, or is gone', {
          cause,
          details,
        })
      }
    },
  }),
]
