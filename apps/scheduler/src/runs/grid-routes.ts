import {
  changeRunsBodySchema,
  dagGridQuerySchema,
  dagGridSchema,
  changedRunsSchema,
} from '@celeriac/contracts'
import { jsonBody } from '@celeriac/runtime/http'
import { changeRuns, readDagGrid, runChangesAudit, type ChangeRunsDeps } from '@celeriac/workflows'
import { nameOf } from '../http/caller.ts'
import { dagParams } from '../http/path-params.ts'
import { defineRoute, ok, type Route } from '../http/route.ts'

export const gridRoutes: readonly Route<ChangeRunsDeps>[] = [
  defineRoute('GET /api/v1/dags/{id}/grid', {
    operationId: 'getDagGrid',
    reads: 'dag',
    tag: 'dags',
    summary: 'The runs of a DAG by due time, with the state and duration of each operator.',
    access: 'viewer',
    params: dagParams,
    query: dagGridQuerySchema,
    answers: { 200: { description: 'A page of the grid', schema: dagGridSchema } },
    errors: ['NOT_FOUND_DAG'],
    handle: ({ params, query }, { store }) => ok(readDagGrid(params.id, query, store)),
  }),
  defineRoute('POST /api/v1/run-changes', {
    operationId: 'changeRuns',
    reads: 'in_handler',
    summary: 'Reruns or cancels many runs, and reports the outcome for each.',
    access: 'editor',
    ownership: 'in_handler',
    audit: { ...runChangesAudit, text: 'several runs were run again or cancelled at once' },
    body: jsonBody(changeRunsBodySchema),
    answers: { 200: { description: 'The outcomes, or the planned outcomes', schema: changedRunsSchema } },
    takesWork: true,
    handle: ({ body, caller }, deps) =>
      ok(changeRuns({ ...body, caller, submittedBy: nameOf(caller) }, deps)),
  }),
]
