import {
  curvePageSchema,
  curveQuerySchema,
  trackedFileQuerySchema,
  trackingQuerySchema,
  trackingSchema,
} from '@celeriac/contracts'
import { operatorParams } from '../http/path-params.ts'
import { defineRoute, ok, type Route } from '../http/route.ts'
import {
  describeTracking,
  openTrackedFile,
  readCurve,
  readTracked,
  type TrackingDeps,
} from './tracked-attempt.ts'
import { buildUserFileHeaders } from './user-file-headers.ts'

const shared = {
  access: 'viewer',
  params: operatorParams,
  errors: ['NOT_FOUND_RUN', 'NOT_FOUND_OPERATOR', 'NOT_FOUND_OUTPUT'],
} as const

const examplePoints = [0.69, 0.41].map((value, step) => [step, value])

export const trackingRoutes: readonly Route<TrackingDeps>[] = [
  defineRoute('GET /api/v1/runs/{id}/operators/{operator}/tracking', {
    ...shared,
    operationId: 'getTracking',
    reads: 'run',
    summary: 'The metrics, curves, files and links that an attempt of a Python operator has recorded so far.',
    query: trackingQuerySchema,
    answers: { 200: { description: 'The record, which may be empty', schema: trackingSchema } },
    examples: {
      Tracking: {
        attempt: 1,
        metrics: [{ name: 'loss', value: 0.41 }],
        curves: [{ name: 'loss', count: 2, points: examplePoints }],
        files: [{ name: 'roc.png', bytes: 18_204, id: 'file-5c1e09a7b3d2f846' }],
        links: [{ label: 'MLflow', url: 'https://mlflow.example.com/#/experiments/1' }],
      },
    },
    handle: (input, deps) => ok(readTracked(input, deps, describeTracking)),
  }),
  defineRoute('GET /api/v1/runs/{id}/operators/{operator}/tracking/curve', {
    ...shared,
    operationId: 'getCurve',
    reads: 'run',
    summary: 'Every point of a curve; for the next page, repeat the request with `next_offset`.',
    query: curveQuerySchema,
    answers: { 200: { description: 'A page of points', schema: curvePageSchema } },
    examples: { CurvePage: { attempt: 1, points: examplePoints, next_offset: null } },
    handle: (input, deps) => ok(readTracked(input, deps, (each) => readCurve(each, input.query))),
  }),
  defineRoute('GET /api/v1/runs/{id}/operators/{operator}/tracking/file', {
    ...shared,
    operationId: 'downloadTrackedFile',
    reads: 'run',
    summary: 'A file or figure that a Python operator has kept.',
    description: 'Images, HTML and text have their own content types. A browser shows them in a sandbox.',
    query: trackedFileQuerySchema,
    answers: {
      200: { description: 'The file', contentType: 'application/octet-stream', otherTypes: ['*/*'] },
    },
    async handle(input, deps) {
      const { name } = input.query
      const { bytes, content, transientContent } = await readTracked(input, deps, (each) =>
        openTrackedFile(each, name),
      )
      return { status: 200, headers: buildUserFileHeaders(name, bytes), stream: transientContent ?? content }
    },
  }),
]
