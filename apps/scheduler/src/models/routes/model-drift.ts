import { modelDriftSchema } from '@celeriac/contracts'
import { ScoreWatch } from '../drift/score-watch.ts'
import { defineRoute, type Route } from '../../http/route.ts'
import { modelDriftView } from '../drift/views.ts'
import { findModelVersion } from './models.ts'
import { modelVersionParams } from '../../http/path-params.ts'

export const modelDriftRoutes: readonly Route[] = [
  defineRoute({
    method: 'get',
    path: '/api/v1/models/{name}/versions/{version}/drift',
    operationId: 'getModelDrift',
    tag: 'models',
    summary: "Compares a version's scores from the last 24 hours with its training scores.",
    description: [
      'Covers predictions of all protocols that this scheduler served since it started; each scheduler counts its own. For all',
      'schedulers together, query Prometheus for `model_version:celeriac_predict_psi:increase24h`. Shadows and batch',
      'predictions are not counted.',
    ].join('\n'),
    access: 'viewer',
    params: modelVersionParams,
    answers: {
      200: { description: 'Both histograms, and how far they are apart', schema: modelDriftSchema },
    },
    errors: ['NOT_FOUND_MODEL'],
    // Where nothing is served, nothing was counted.
    async handle({ params }, { store, clock, scores = new ScoreWatch(clock) }) {
      const model = await findModelVersion(params, store)
      return { status: 200, body: modelDriftView(model, scores.of(model), clock.now()) }
    },
  }),
]
