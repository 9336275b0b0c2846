import {
  annotateRunBodySchema,
  experimentPageSchema,
  experimentsQuerySchema,
  runAnnotationsSchema,
} from '@celeriac/contracts'
import { jsonBody } from '@celeriac/runtime/http'
import { annotateRun, listExperiments, readAnnotations, type SubmissionDeps } from '@celeriac/workflows'
import { nameOf } from '../http/caller.ts'
import { runParams } from '../http/path-params.ts'
import { defineRoute, ok, type Route } from '../http/route.ts'

const annotations = {
  params: runParams,
  answers: { 200: { description: 'The tags and the note', schema: runAnnotationsSchema } },
  errors: ['NOT_FOUND_RUN'],
} as const

export const experimentRoutes: readonly Route<Pick<SubmissionDeps, 'store' | 'algorithms'>>[] = [
  defineRoute('GET /api/v1/experiments', {
    operationId: 'listExperiments',
    reads: 'filtered',
    summary: 'Lists runs with their metrics, parameters, tags, notes and models, newest first.',
    access: 'viewer',
    query: experimentsQuerySchema,
    answers: { 200: { description: 'A page of runs, and its columns', schema: experimentPageSchema } },
    handle: ({ query }, deps) => ok(listExperiments(query, deps)),
  }),
  defineRoute('GET /api/v1/runs/{id}/annotations', {
    ...annotations,
    operationId: 'getRunAnnotations',
    reads: 'run',
    summary: 'The tags and the note of a run.',
    access: 'viewer',
    handle: ({ params }, { store }) => ok(readAnnotations(params.id, store)),
  }),
  defineRoute('PATCH /api/v1/runs/{id}/annotations', {
    ...annotations,
    operationId: 'annotateRun',
    summary: 'Adds and removes tags of a run, and sets its note.',
    access: 'editor',
    ownership: 'run',
    audit: {
      action: 'run.annotate',
      text: 'the tags or the note of a run were changed',
      target: ({ id }) => id,
    },
    body: jsonBody(annotateRunBodySchema),
    examples: { AnnotateRunBody: { add_tags: ['baseline'], note: 'Before the new features.' } },
    handle: ({ params, body, caller }, { store }) => ok(annotateRun(params.id, body, nameOf(caller), store)),
  }),
]
