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

const exampleDrift = {
  name: 'breast-cancer',
  version: 2,
  verdict: 'shifted',
  reason: null,
  psi: 0.607,
  score: 'predict_probability',
  scores: 4_000,
  least_scores: 100,
  window_seconds: 86_400,
  expected_rows: 398,
  bins: [
    { from: 0.002, to: 0.31, expected: 0.5, served: 0.85, count: 3_400 },
    { from: 0.31, to: 0.998, expected: 0.5, served: 0.15, count: 600 },
  ],
  reference: 'held_out',
  inputs_verdict: 'shifted',
  inputs: [
    {
      name: 'mean_radius',
      verdict: 'shifted',
      psi: 0.81,
      rows: 4_000,
      nulls: 0,
      expected_null_share: 0,
      unknown: null,
    },
  ],
  at: '2026-11-22T02:50:00.000Z',
}

export const modelDriftRoutes: readonly Route<DriftDeps>[] = [
  defineRoute('GET /api/v1/models/{name}/versions/{version}/drift', {
    operationId: 'getModelDrift',
    reads: 'model',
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
    examples: { ModelDrift: exampleDrift },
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
