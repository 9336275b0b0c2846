import {
  irisBodySchema,
  irisListSchema,
  irisPatchSchema,
  irisSchema,
  type IrisPatch,
} from '@celeriac/contracts'
import { fieldProblem, invalidInput, jsonBody } from '@celeriac/runtime/http'
import { z } from 'zod'
import { articlesForm } from './articles-form.ts'
import { irisChange, irisIdOf, irisNotFound, irisView, maxIrisRows, newIris } from './iris-rows.ts'
import { defineRoute, type Route, type RouteAnswer } from '../http/route.ts'
import type { IrisStore } from '@celeriac/core'

const list = { errorForm: articlesForm, alsoAt: ['/api/iris.json'] } as const
const one = {
  errorForm: articlesForm,
  // Whatever is no number of a row is the number of none: 404, as in the articles.
  params: z.object({ id: z.string().describe('Number of the row; `.json` may follow.') }),
} as const
const targetOf = ({ id }: Readonly<Record<string, unknown>>): number | null =>
  typeof id === 'string' ? irisIdOf(id) : null
const rowChanged = { action: 'iris.update', text: 'a row of the iris table was changed' }
const theRow = { description: 'The row', schema: irisSchema }

export interface IrisTableDeps {
  readonly irisTable: IrisStore
}

export const irisRoutes: readonly Route<IrisTableDeps>[] = [
  defineRoute('GET /api/iris/', {
    ...list,
    operationId: 'listIris',
    reads: 'shared',
    summary: 'All rows of the iris table, oldest first.',
    description: `Not paginated: the table holds at most ${maxIrisRows} rows.`,
    access: 'viewer',
    answers: { 200: { description: 'The rows', schema: irisListSchema } },
    async handle(_input, { irisTable }) {
      return { status: 200, body: (await irisTable.listIris()).map(irisView) }
    },
  }),
  defineRoute('POST /api/iris/', {
    ...list,
    operationId: 'createIris',
    summary: 'Adds a row to the iris table.',
    access: 'editor',
    ownership: 'iris',
    audit: {
      action: 'iris.create',
      text: 'a row was added to the iris table',
      target: (_params, { id }) => id,
    },
    body: jsonBody(irisBodySchema),
    answers: { 201: theRow },
    async handle({ body }, { irisTable }) {
      const row = await irisTable.createIris(newIris(body), { maxRows: maxIrisRows })
      if (row !== null) return { status: 201, body: irisView(row) }
      throw invalidInput('the table is full', [
        fieldProblem('body', `The table has reached its limit of ${maxIrisRows} rows; delete some first.`),
      ])
    },
  }),
  defineRoute('GET /api/iris/{id}/', {
    ...one,
    operationId: 'getIris',
    reads: 'shared',
    summary: 'A row of the iris table.',
    access: 'viewer',
    answers: { 200: theRow },
    errors: ['NOT_FOUND_IRIS'],
    async handle({ params }, { irisTable }) {
      const row = await irisTable.findIris(irisIdOf(params.id))
      if (row === null) throw irisNotFound()
      return { status: 200, body: irisView(row) }
    },
  }),
  defineRoute('PUT /api/iris/{id}/', {
    ...one,
    operationId: 'putIris',
    summary: 'Changes a row of the iris table; an omitted category is unchanged.',
    access: 'editor',
    ownership: 'iris',
    audit: { ...rowChanged, target: targetOf },
    body: jsonBody(irisBodySchema),
    answers: { 200: theRow },
    errors: ['NOT_FOUND_IRIS'],
    handle: ({ params, body }, deps) => change(params.id, body, deps),
  }),
  defineRoute('PATCH /api/iris/{id}/', {
    ...one,
    operationId: 'patchIris',
    summary: 'Changes a row of the iris table; omitted fields are unchanged.',
    access: 'editor',
    ownership: 'iris',
    audit: { ...rowChanged, target: targetOf },
    body: jsonBody(irisPatchSchema),
    answers: { 200: theRow },
    errors: ['NOT_FOUND_IRIS'],
    examples: { IrisPatch: { category: 'Iris-setosa' } },
    handle: ({ params, body }, deps) => change(params.id, body, deps),
  }),
  defineRoute('DELETE /api/iris/{id}/', {
    ...one,
    operationId: 'deleteIris',
    summary: 'Removes a row of the iris table.',
    access: 'editor',
    ownership: 'iris',
    audit: { action: 'iris.delete', text: 'a row of the iris table was removed', target: targetOf },
    answers: { 204: { description: 'It is gone' } },
    errors: ['NOT_FOUND_IRIS'],
    async handle({ params }, { irisTable }) {
      if (!(await irisTable.deleteIris(irisIdOf(params.id)))) throw irisNotFound()
      return { status: 204 }
    },
  }),
]

async function change(id: string, given: IrisPatch, { irisTable }: IrisTableDeps): Promise<RouteAnswer> {
  const row = await irisTable.updateIris(irisChange(irisIdOf(id), given))
  if (row === null) throw irisNotFound()
  return { status: 200, body: irisView(row) }
}
