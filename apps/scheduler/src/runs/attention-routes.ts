import { attentionQuerySchema, attentionSchema } from '@celeriac/contracts'
import { readAttention, type AttentionDeps } from '@celeriac/workflows'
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
    answers: { 200: { description: 'The causes', schema: attentionSchema } },
    errors: [],
    handle: async ({ query }, deps) => ({ status: 200, body: await readAttention(query.days, deps) }),
  }),
]
