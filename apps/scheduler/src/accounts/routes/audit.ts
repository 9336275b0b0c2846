import { auditPageSchema, pageQuerySchema } from '@celeriac/contracts'
import type { Store } from '@celeriac/core'
import { given, pageView } from '../../http/page-view.ts'
import { defineRoute, type Route } from '../../http/route.ts'
import { auditView } from '../views.ts'

export interface AuditDeps {
  readonly store: Pick<Store, 'listAudit'>
}

export const auditRoutes: readonly Route<AuditDeps>[] = [
  defineRoute({
    method: 'get',
    path: '/api/v1/audit',
    operationId: 'listAudit',
    tag: 'accounts',
    summary: 'Lists who did what, newest first.',
    access: 'admin',
    query: pageQuerySchema,
    answers: { 200: { description: 'A page of the audit log', schema: auditPageSchema } },
    errors: [],
    async handle({ query }, { store }) {
      return { status: 200, body: pageView(await store.listAudit(given(query)), auditView) }
    },
  }),
]
