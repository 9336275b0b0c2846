import {
  operatorColumnsQuerySchema,
  operatorColumnsSchema,
  type OperatorColumnsView,
} from '@celeriac/contracts'
import type { Store } from '@celeriac/core'
import { columnsAfter, type OperatorTrails } from '@celeriac/dag'
import { idOf, documentChecks } from '@celeriac/workflows'
import { uncheckedDocumentBody } from './document-body.ts'
import { defineRoute, type Route } from '../http/route.ts'

export const dagColumnRoutes: readonly Route[] = [
  defineRoute({
    method: 'post',
    // `/dags/columns` is the address of a DAG with that name.
    path: '/api/v1/dags/validate/columns',
    operationId: 'findColumns',
    tag: 'dags',
    summary: 'The columns at the table ports of one operator of a document; nothing is run or stored.',
    description: 'The document may be unfinished: missing parameters and edges are allowed.',
    access: 'viewer',
    query: operatorColumnsQuerySchema,
    body: uncheckedDocumentBody,
    answers: { 200: { description: 'The columns, by port', schema: operatorColumnsSchema } },
    errors: ['VALIDATION_DAG_INVALID', 'NOT_FOUND_OPERATOR', 'LIMIT_DOCUMENTS'],
    async handle({ query: { operator }, body }, deps) {
      const trails = await documentChecks(deps).do('trace', body, operator)
      const inputs = await columnsOf(trails.inputs, deps.store)
      const outputs = await columnsOf(trails.outputs, deps.store)
      return { status: 200, body: { operator_id: operator, inputs, outputs } }
    },
  }),
]

const columnsOf = (ports: OperatorTrails['inputs'], store: Store): Promise<OperatorColumnsView['inputs']> =>
  Promise.all(
    ports.map(async ({ port, trail }) => {
      const id = trail === null ? null : idOf(trail.datasetId)
      const [dataset] = id === null ? [] : await store.findDatasets([id])
      if (trail === null || dataset === undefined) return { port, columns: null, is_exact: false }
      const { columns, isExact } = columnsAfter(trail, dataset.columns)
      return {
        port,
        columns: columns.map(({ name, type, nulls }) => ({ name, type, nulls })),
        is_exact: isExact,
      }
    }),
  )
