import {
  callerSchema,
  changePasswordBodySchema,
  loggedOutSchema,
  loginBodySchema,
  loginSchema,
  registerBodySchema,
  userSchema,
} from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import { jsonBody } from '@celeriac/runtime/http'
import type { Caller } from '../../http/caller.ts'
import { defineRoute, type Route } from '../../http/route.ts'
import { callerView, loginView, userView } from '../views.ts'
import type { Accounts } from '../accounts.ts'

const maxBytes = 262_144

export interface AccountDeps {
  readonly accounts: Accounts
}

export const authRoutes: readonly Route<AccountDeps>[] = [
  defineRoute('POST /api/v1/auth/register', {
    operationId: 'register',
    summary: 'Creates an account with the role viewer, if `CELERIAC_REGISTRATION` is `open`.',
    access: 'public',
    ownership: 'unowned',
    audit: 'in_handler',
    body: jsonBody(registerBodySchema, { maxBytes, isSecret: true }),
    answers: { 201: { description: 'The user', schema: userSchema } },
    errors: ['AUTH_FORBIDDEN', 'AUTH_THROTTLED', 'CONFLICT_USER_EXISTS'],
    async handle({ body, address }, { accounts }) {
      return { status: 201, body: userView(await accounts.register(body, { address })) }
    },
  }),
  defineRoute('POST /api/v1/auth/login', {
    operationId: 'login',
    summary: 'Exchanges a name and password for a token that expires after 12 hours.',
    description:
      'All invalid credentials get the same response. After several failures, each further attempt for that name or from that address must wait longer: 429 with `Retry-After`.',
    access: 'public',
    ownership: 'unowned',
    audit: 'in_handler',
    body: jsonBody(loginBodySchema, { maxBytes, isSecret: true }),
    answers: { 200: { description: 'The token and its owner', schema: loginSchema } },
    errors: ['AUTH_CREDENTIALS', 'AUTH_FORBIDDEN', 'AUTH_THROTTLED'],
    examples: { LoginBody: { username: 'ann', password: 'correct horse battery' } },
    async handle({ body, address }, { accounts }) {
      return { status: 200, body: loginView(await accounts.login(body, { address })) }
    },
  }),
  defineRoute('POST /api/v1/auth/logout', {
    operationId: 'logout',
    reads: 'shared',
    summary: 'Revokes the token that the request is sent with.',
    description: 'The configured admin token cannot be revoked: the count is then 0.',
    access: 'viewer',
    ownership: 'unowned',
    audit: 'in_handler',
    predictionTokens: 'any',
    answers: { 200: { description: 'The number of tokens revoked', schema: loggedOutSchema } },
    examples: { LoggedOut: { revoked: 1 } },
    async handle({ caller, address }, { accounts }) {
      return { status: 200, body: { revoked: await accounts.logout(known(caller), { address }) } }
    },
  }),
  defineRoute('POST /api/v1/auth/logout-all', {
    operationId: 'logoutAll',
    reads: 'shared',
    summary: "Ends all of the user's logins, including this one. API tokens stay valid.",
    access: 'viewer',
    ownership: 'unowned',
    audit: 'in_handler',
    answers: { 200: { description: 'The number of tokens revoked', schema: loggedOutSchema } },
    async handle({ caller, address }, { accounts }) {
      return { status: 200, body: { revoked: await accounts.logoutAll(known(caller), { address }) } }
    },
  }),
  defineRoute('POST /api/v1/auth/password', {
    operationId: 'changePassword',
    reads: 'shared',
    summary: 'Changes the password of the user who has logged in.',
    description:
      "Ends the user's other logins. The current login and API tokens stay valid. Wrong current passwords are throttled like failed logins.",
    access: 'viewer',
    ownership: 'unowned',
    audit: 'in_handler',
    body: jsonBody(changePasswordBodySchema, { maxBytes, isSecret: true }),
    answers: { 200: { description: 'How many other logins were ended', schema: loggedOutSchema } },
    errors: ['AUTH_CREDENTIALS', 'AUTH_THROTTLED'],
    examples: { ChangePasswordBody: { current: 'correct horse battery', new: 'another long password' } },
    async handle({ body, caller, address }, { accounts }) {
      const given = { current: body.current, next: body.new }
      return {
        status: 200,
        body: { revoked: await accounts.changePassword(given, known(caller), { address }) },
      }
    },
  }),
  defineRoute('GET /api/v1/auth/me', {
    operationId: 'me',
    reads: 'shared',
    summary: "Returns the owner and permissions of the request's token.",
    access: 'viewer',
    predictionTokens: 'any',
    answers: { 200: { description: 'The caller', schema: callerSchema } },
    handle: ({ caller }, { accounts }) => ({ status: 200, body: callerView(known(caller), accounts.teams) }),
  }),
]

/** The caller of a route that has one. */
export function known(caller: Caller | null): Caller {
  if (caller !== null) return caller
  throw new AppError('INTERNAL_ERROR', 'a route without a role asked for its caller')
}
