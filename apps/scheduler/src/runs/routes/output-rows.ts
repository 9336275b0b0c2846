import { tableRowsQuerySchema, tableRowsSchema } from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import { decoders, isDecoderLimit, tableParts } from '@celeriac/tabular'
import { defineRoute, type Route } from '../../http/route.ts'
import { findTable } from '../operator-task.ts'
import { outputParams } from '../../http/path-params.ts'

export const outputRowRoutes: readonly Route[] = [
  defineRoute({
    method: 'get',
    path: '/api/v1/runs/{id}/operators/{operator}/outputs/{port}/rows',
    operationId: 'getOutputRows',
    tag: 'runs',
    summary: 'A page of table rows; for the next page, repeat the request with `next_offset`.',
    access: 'viewer',
    params: outputParams,
    query: tableRowsQuerySchema,
    answers: { 200: { description: 'The rows', schema: tableRowsSchema } },
    errors: [
      'NOT_FOUND_RUN',
      'NOT_FOUND_OPERATOR',
      'NOT_FOUND_OUTPUT',
      'LIMIT_DOCUMENTS',
      'VALIDATION_DECODING_LIMIT',
    ],
    async handle({ params, query }, { store, artifacts }) {
      const details = { run_id: params.id, operator_id: params.operator, port: params.port }
      const { uri, rows } = await findTable(params, details, { store })
      const body = await tableParts(uri, artifacts)
        .then((parts) =>
          decoders.views.run('readRows', {
            ...query,
            paths: parts.map(({ path }) => path),
            total: rows ?? null,
          }),
        )
        .catch((cause: unknown) => {
          if (isDecoderLimit(cause)) throw cause
          throw new AppError('NOT_FOUND_OUTPUT', 'the files of the table are gone, or cannot be read here', {
            cause,
            details,
          })
        })
      return { status: 200, body }
    },
  }),
]
