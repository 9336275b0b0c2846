import type { ArtifactLayout } from '@celeriac/artifacts'
import { modelDriftSchema } from '@celeriac/contracts'
import type { Store, Clock } from '@celeriac/core'
import { readInputHistograms, oldestSliceAt, modelDriftView, type ScoreWatch } from '@celeriac/serving'
import { defineRoute, type Route } from '../http/route.ts'
import { findModelVersion } from './routes.ts'
import { modelVersionParams } from '../http/path-params.ts'

export interface DriftDeps {
  readonly store: Store
  readonly artifacts: ArtifactLayout
  readonly clock: Clock
  readonly scores: Pick<ScoreWatch, 'of' | 'writerOf'>
}

export const modelDriftRoutes: readonly Route<DriftDeps>[] = [
  defineRoute('GET /api/v1/models/{name}/versions/{version}/drift', {
    operationId: 'getModelDrift',
    tag: 'models',
    summary: 'Compares the scores and inputs of the last 24 hours with the reference of a version.',
    description: [
      'Covers the predictions of all protocols and all schedulers. Counts of other schedulers arrive within about five',
      'seconds. Shadow and batch predictions are not counted.',
    ].join('\n'),
    access: 'viewer',
    params: modelVersionParams,
    answers: {
      200: { description: 'Both histograms, and how far they are apart', schema: modelDriftSchema },
    },
    errors: ['NOT_FOUND_MODEL'],
    async handle({ params }, { store, clock, artifacts, scores }) {
      const model = await findModelVersion(params, store)
      const { name, version } = model
      const [histograms, saved] = await Promise.all([
        readInputHistograms(model, artifacts),
        store.listDriftCounts({
          name,
          version,
          oldestSlice: oldestSliceAt(clock.now()),
          exceptWriter: scores.writerOf(model),
        }),
      ])
      return { status: 200, body: modelDriftView(model, scores.of(model, histograms, saved), clock.now()) }
    },
  }),
]
