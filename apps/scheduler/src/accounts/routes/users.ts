import {
  createUserBodySchema,
  pageQuerySchema,
  patchUserBodySchema,
  userPageSchema,
  userSchema,
  auditPageSchema,
} from '@celeriac/contracts'
import { jsonBody } from '@celeriac/runtime/http'
import type { Store } from '@celeriac/core'
import { given, pageView } from '../../http/page-view.ts'
import { defineRoute, type Route } from '../../http/route.ts'
import { userView, auditView } from '../views.ts'
import { known, type AccountDeps } from './auth.ts'
import { userParams } from '../../http/path-params.ts'

const maxBytes = 262_144

export const userRoutes: readonly Route<AccountDeps>[] = [
  defineRoute('GET /api/v1/users', {
    operationId: 'listUsers',
    summary: 'Lists users by name.',
    access: 'admin',
    query: pageQuerySchema,
    answers: { 200: { description: 'A page of users', schema: userPageSchema } },
    async handle({ query }, { accounts }) {
      return { status: 200, body: pageView(await accounts.users.list(given(query)), userView) }
    },
  }),
  defineRoute('POST /api/v1/users', {
    operationId: 'createUser',
    summary: 'Creates a user.',
    access: 'admin',
    ownership: 'admin',
    audit: 'in_handler',
    body: jsonBody(createUserBodySchema, { maxBytes, isSecret: true }),
    answers: { 201: { description: 'The user', schema: userSchema } },
    errors: ['CONFLICT_USER_EXISTS', 'AUTH_THROTTLED'],
    async handle({ body, caller, address }, { accounts }) {
      return { status: 201, body: userView(await accounts.users.create(body, known(caller), { address })) }
    },
  }),
  defineRoute('PATCH /api/v1/users/{id}', {
    operationId: 'patchUser',
    summary: 'Changes a user, by id or name: role, e-mail, password; disables or enables one.',
    description: 'Setting a new password or disabling the user revokes all their logins and API tokens.',
    access: 'admin',
    ownership: 'admin',
    audit: 'in_handler',
    params: userParams,
    body: jsonBody(patchUserBodySchema, { maxBytes, isSecret: true }),
    answers: { 200: { description: 'The updated user', schema: userSchema } },
    errors: ['NOT_FOUND_USER', 'AUTH_THROTTLED'],
    examples: { PatchUserBody: { role: 'viewer' } },
    async handle({ params, body, caller, address }, { accounts }) {
      const user = await accounts.users.update(params.id, body, known(caller), { address })
      return { status: 200, body: userView(user) }
    },
  }),
]

export interface AuditDeps {
  readonly store: Pick<Store, 'listAudit'>
}

export const auditRoutes: readonly Route<AuditDeps>[] = [
  defineRoute('GET /api/v1/audit', {
    operationId: 'listAudit',
    summary: 'Lists who did what, newest first.',
    access: 'admin',
    query: pageQuerySchema,
    answers: { 200: { description: 'A page of the audit log', schema: auditPageSchema } },
    async handle({ query }, { store }) {
      return { status: 200, body: pageView(await store.listAudit(given(query)), auditView) }
    },
  }),
]
