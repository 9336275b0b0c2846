import { attentionQuerySchema, attentionSchema } from '@celeriac/contracts'
import { readAttention, type AttentionDeps } from '@celeriac/workflows'
import { attentionFor, revisionHeader } from '../http/api-revision.ts'
import { defineRoute, type Route } from '../http/route.ts'

export const attentionRoutes: readonly Route<AttentionDeps>[] = [
  defineRoute({
    method: 'get',
    path: '/api/v1/attention',
    operationId: 'getAttention',
    tag: 'service',
    summary: 'Lists what needs a person, grouped by cause. Sources that cannot be read are named.',
    access: 'viewer',
    query: attentionQuerySchema,
    headers: revisionHeader,
    answers: { 200: { description: 'The causes', schema: attentionSchema } },
    errors: [],
    handle: async ({ query, headers }, deps) => ({
      status: 200,
      body: attentionFor(headers, await readAttention(query.days, deps)),
    }),
  }),
]
