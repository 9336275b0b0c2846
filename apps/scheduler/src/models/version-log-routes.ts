import { modelLogsSchema } from '@celeriac/contracts'
import type { Store } from '@celeriac/core'
import type { PredictFleet } from '@celeriac/serving'
import { modelVersionParams } from '../http/path-params.ts'
import { defineRoute, type Route } from '../http/route.ts'
import { findModelVersion } from './routes.ts'

export interface VersionLogDeps {
  readonly store: Store
  readonly predictFleet: Pick<PredictFleet, 'survey'>
}

const mostLines = 1_000

export const versionLogRoutes: readonly Route<VersionLogDeps>[] = [
  defineRoute('GET /api/v1/models/{name}/versions/{version}/logs', {
    operationId: 'getModelLogs',
    reads: 'model',
    summary: "Returns the latest output of a version's code, with its loads and failures.",
    description: 'Predict workers keep these lines in memory until they stop. Known secrets are masked.',
    // A model's code and its errors may quote the rows of other callers.
    access: 'editor',
    params: modelVersionParams,
    answers: { 200: { description: 'The log', schema: modelLogsSchema } },
    errors: ['NOT_FOUND_MODEL'],
    examples: {
      ModelLogs: {
        workers: [{ name: 'w1@host', state: 'loaded' }],
        lines: [
          { at: '2026-11-22T02:50:00.000Z', worker: 'w1@host', stream: 'system', text: 'loaded in 4.2 s' },
        ],
      },
    },
    async handle({ params }, { store, predictFleet }) {
      const { uri } = await findModelVersion(params, store)
      const { reports } = await predictFleet.survey({ uri, log: true })
      const workers = reports
        .map(({ worker: name, state }) => ({ name, state }))
        .toSorted((a, b) => a.name.localeCompare(b.name))
      const lines = reports
        .flatMap(({ worker, lines: own = [] }) => own.map((line) => ({ worker, line })))
        .toSorted((a, b) => a.line.at - b.line.at)
        .slice(-mostLines)
        .map(({ worker, line: { at, stream, text } }) => ({
          at: new Date(at).toISOString(),
          worker,
          stream,
          text,
        }))
      return { status: 200, body: { workers, lines } }
    },
  }),
]
