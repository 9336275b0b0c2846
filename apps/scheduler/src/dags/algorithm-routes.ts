import { algorithmListSchema, algorithmsQuerySchema } from '@celeriac/contracts'
import { portCoercions, type AlgorithmCatalog } from '@celeriac/dag'
import { defineRoute, type Route } from '../http/route.ts'

export interface AlgorithmDeps {
  readonly algorithms: AlgorithmCatalog
}

export const algorithmRoutes: readonly Route<AlgorithmDeps>[] = [
  defineRoute({
    method: 'get',
    path: '/api/v1/algorithms',
    operationId: 'listAlgorithms',
    tag: 'algorithms',
    summary: 'The manifests of all algorithms: ports, parameters with defaults, names.',
    access: 'viewer',
    query: algorithmsQuerySchema,
    answers: { 200: { description: 'All manifests, by name', schema: algorithmListSchema } },
    errors: [],
    handle: ({ query }, { algorithms }) => ({
      status: 200,
      body: {
        items: algorithms.all().filter((manifest) => query.all || !manifest.hidden),
        port_coercions: portCoercions,
      },
    }),
  }),
]
