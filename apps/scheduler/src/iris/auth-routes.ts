import {
  articlesLoginBodySchema,
  articlesLoginSchema,
  articlesRegisterBodySchema,
  articlesTokenSchema,
  articlesUserSchema,
  type ArticlesUserView,
} from '@celeriac/contracts'
import type { UserRecord } from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'
import { jsonBody } from '@celeriac/runtime/http'
import { articlesForm } from './articles-form.ts'
import { defineRoute, type Route } from '../http/route.ts'
import { known, type AccountDeps } from '../accounts/routes/auth.ts'
import type { Login } from '../accounts/accounts.ts'
import { actorOf, type Caller } from '../http/caller.ts'

const maxBytes = 262_144

const exampleUser = { id: '01a1fc20-5c1e-7d43-9a53-0c9be0a1f3d2', username: 'ann', email: 'ann@example.org' }
const exampleToken = 'cel_s_2XcS7lTz0m8kq4vRj6bYp1wNf3hGd5aEuOi9QyKtZxM'

/** Accounts as the articles' clients know them: the same users and tokens as those of `/api/v1/auth`. */
export const articlesAuthRoutes: readonly Route<AccountDeps>[] = [
  defineRoute('POST /api/auth/register', {
    operationId: 'registerArticles',
    summary: 'Creates an account and logs in, if `CELERIAC_REGISTRATION` is `open`.',
    access: 'public',
    ownership: 'unowned',
    audit: 'in_handler',
    body: jsonBody(articlesRegisterBodySchema, { maxBytes, isSecret: true }),
    answers: { 200: { description: 'The user and a token', schema: articlesLoginSchema } },
    errors: ['AUTH_FORBIDDEN', 'AUTH_THROTTLED', 'CONFLICT_USER_EXISTS'],
    errorForm: articlesForm,
    examples: {
      ArticlesRegisterBody: { username: 'ann', email: 'ann@example.org', password: 'correct horse battery' },
      ArticlesLogin: { user: exampleUser, token: exampleToken },
    },
    async handle({ body, address }, { accounts }) {
      return { status: 200, body: articlesLoginView(await accounts.registerAndLogin(body, { address })) }
    },
  }),
  defineRoute('POST /api/auth/login_extend', {
    operationId: 'loginArticles',
    summary: 'Exchanges a name and password for a token that expires after 12 hours.',
    access: 'public',
    ownership: 'unowned',
    audit: 'in_handler',
    body: jsonBody(articlesLoginBodySchema, { maxBytes, isSecret: true }),
    answers: { 200: { description: 'The user and a token', schema: articlesLoginSchema } },
    errors: ['AUTH_CREDENTIALS', 'AUTH_FORBIDDEN', 'AUTH_THROTTLED'],
    errorForm: articlesForm,
    examples: { ArticlesLoginBody: { username: 'ann', password: 'correct horse battery' } },
    async handle({ body, address }, { accounts }) {
      return { status: 200, body: articlesLoginView(await accounts.login(body, { address })) }
    },
  }),
  defineRoute('GET /api/auth/user', {
    operationId: 'userArticles',
    reads: 'shared',
    summary: "Returns the owner of the request's token.",
    access: 'viewer',
    answers: { 200: { description: 'The user', schema: articlesUserSchema } },
    errorForm: articlesForm,
    examples: { ArticlesUser: exampleUser },
    handle: ({ caller }) => ({ status: 200, body: articlesUserView(known(caller)) }),
  }),
  defineRoute('POST /api/auth/login/', {
    operationId: 'renewArticlesToken',
    reads: 'shared',
    summary: 'Issues another token to a logged-in user; both stay valid.',
    access: 'viewer',
    ownership: 'unowned',
    audit: 'in_handler',
    answers: { 200: { description: 'The token', schema: articlesTokenSchema } },
    errorForm: articlesForm,
    examples: { ArticlesToken: { expiry: '2026-11-21T14:50:00.000Z', token: exampleToken } },
    async handle({ caller, address }, { accounts }) {
      const { token, expiresAt } = await accounts.loginAgain(known(caller), { address })
      return { status: 200, body: { expiry: isoOf(expiresAt), token } }
    },
  }),
  defineRoute('POST /api/auth/logout/', {
    operationId: 'logoutArticles',
    reads: 'shared',
    summary: 'Revokes the token that the request is sent with.',
    access: 'viewer',
    ownership: 'unowned',
    audit: 'in_handler',
    answers: { 204: { description: 'The token is revoked' } },
    errorForm: articlesForm,
    async handle({ caller, address }, { accounts }) {
      await accounts.logout(known(caller), { address })
      return { status: 204 }
    },
  }),
  defineRoute('POST /api/auth/logoutall/', {
    operationId: 'logoutAllArticles',
    reads: 'shared',
    summary: "Ends all of the user's logins, including this one. API tokens stay valid.",
    access: 'viewer',
    ownership: 'unowned',
    audit: 'in_handler',
    answers: { 204: { description: 'The logins are ended' } },
    errorForm: articlesForm,
    async handle({ caller, address }, { accounts }) {
      await accounts.logoutAll(known(caller), { address })
      return { status: 204 }
    },
  }),
]

const viewOf = ({ id, username, email }: UserRecord): ArticlesUserView => ({
  id,
  username,
  email: email ?? '',
})

const articlesLoginView = ({ user, token }: Login): { user: ArticlesUserView; token: string } => ({
  user: viewOf(user),
  token,
})

/** A token that belongs to nobody is shown as what it is. */
const articlesUserView = (caller: Caller): ArticlesUserView =>
  caller.user === null
    ? { id: caller.token?.id ?? caller.kind, username: actorOf(caller).name, email: '' }
    : viewOf(caller.user)
