import { createSessionBodySchema, sessionLinkSchema, sessionSchema } from '@celeriac/contracts'
import { AppError, isAppError, mayRunCode, type CodeRole } from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'
import { jsonBody } from '@celeriac/runtime/http'
import type { IncomingMessage } from 'node:http'
import type { z } from 'zod'
import { sessionMs, type Accounts } from '../accounts.ts'
import type { Caller } from '../../http/caller.ts'
import { authorizationOf, isOwnPage, sessionCookie } from '../session-cookie.ts'
import { defineRoute, type Route } from '../../http/route.ts'
import { callerView } from '../views.ts'
import { known } from './auth.ts'
import { ssoErrors } from './sso.ts'

export interface SessionDeps {
  readonly accounts: Accounts
  readonly codeRole: CodeRole
  readonly version: string
  readonly isBehindProxy: boolean
  readonly basePath: string
}

/** Sign-in of the console: the browser keeps a cookie that no script can read. */
export const sessionRoutes: readonly Route<SessionDeps>[] = [
  defineRoute('GET /api/v1/auth/session', {
    operationId: 'getSession',
    summary: 'Returns the signed-in user, and the ways to sign in.',
    access: 'public',
    answers: { 200: { description: 'The session', schema: sessionSchema } },
    examples: { Session: { caller: null, is_registration_open: false, version: '0.1.0' } },
    handle: async ({ request }, deps) => ({
      status: 200,
      body: sessionView(await callerIn(request, deps), deps),
    }),
  }),
  defineRoute('POST /api/v1/auth/session', {
    operationId: 'openSession',
    summary:
      'Signs a browser in: by name and password, by a token, by single sign-on, or by a link that works once.',
    description:
      'The response sets a cookie that expires after 12 hours. It authenticates requests without `Authorization`. Requests that change something also need the `X-Celeriac-Console` header and must come from the same origin.',
    access: 'public',
    ownership: 'unowned',
    audit: 'in_handler',
    body: jsonBody(createSessionBodySchema, { maxBytes: 262_144, isSecret: true }),
    answers: { 200: { description: 'The session', schema: sessionSchema } },
    errors: ['AUTH_CREDENTIALS', 'AUTH_THROTTLED', 'AUTH_TOKEN_INVALID', ...ssoErrors],
    examples: { CreateSessionBody: { username: 'ann', password: 'correct horse battery' } },
    async handle({ request, body, address }, deps) {
      // Else another site could sign somebody in as somebody else.
      if (!isOwnPage(request))
        throw new AppError(
          'AUTH_FORBIDDEN',
          "only this server's own pages can open a session; use /api/v1/auth/login",
        )
      const { accounts } = deps
      const token = await openSession(body, { address }, accounts)
      const caller = await accounts.authenticator.callerOf(`Bearer ${token}`)
      return {
        status: 200,
        headers: { 'set-cookie': sessionCookie(request, token, { ...deps, lifetimeMs: sessionMs }) },
        body: sessionView(caller, deps),
      }
    },
  }),
  defineRoute('DELETE /api/v1/auth/session', {
    operationId: 'closeSession',
    summary: 'Signs the browser out: ends its login and removes the cookie.',
    access: 'public',
    ownership: 'unowned',
    audit: 'in_handler',
    answers: { 200: { description: 'Nobody is signed in', schema: sessionSchema } },
    errors: ['AUTH_FORBIDDEN'],
    async handle({ request, address }, deps) {
      const { accounts } = deps
      const caller = await callerIn(request, deps)
      // An API token that somebody signed in with is used elsewhere too.
      if (caller?.kind === 'session') await accounts.logout(caller, { address })
      return {
        status: 200,
        headers: { 'set-cookie': sessionCookie(request, '', { ...deps, lifetimeMs: 0 }) },
        body: sessionView(null, deps),
      }
    },
  }),
  defineRoute('POST /api/v1/auth/session/links', {
    operationId: 'createSessionLink',
    reads: 'shared',
    summary: 'A link that signs the caller in on the console, once, within ten minutes.',
    access: 'viewer',
    ownership: 'unowned',
    // The login is recorded when it happens.
    audit: 'no_change',
    answers: { 201: { description: 'The link', schema: sessionLinkSchema } },
    errors: ['AUTH_FORBIDDEN'],
    examples: {
      SessionLink: {
        link: 'eyJpZCI6IjAxYTI5ZjI0In0.rUNjbPDCEfiJTJOpPvoh',
        expires_at: '2026-11-21T03:00:00.000Z',
      },
    },
    handle({ caller }, { accounts }) {
      const { link, expiresAt } = accounts.sessions.link(known(caller))
      return { status: 201, body: { link, expires_at: isoOf(expiresAt) } }
    },
  }),
]

async function openSession(
  { username, password, token, link, sso }: z.output<typeof createSessionBodySchema>,
  origin: { readonly address: string },
  accounts: Accounts,
): Promise<string> {
  if (token !== undefined) return accounts.sessions.openByToken(token, origin)
  if (link !== undefined) return accounts.sessions.openByLink(link, origin)
  if (sso !== undefined) return (await accounts.loginWithSso(sso, origin)).token
  return (await accounts.login({ username: username ?? '', password: password ?? '' }, origin)).token
}

/** Null for whoever is not known: here that is no fault. */
async function callerIn(
  request: IncomingMessage,
  { accounts, basePath }: SessionDeps,
): Promise<Caller | null> {
  const authorization = authorizationOf(request, basePath)
  if (authorization === undefined) return null
  try {
    return await accounts.authenticator.callerOf(authorization)
  } catch (error) {
    if (isAppError(error) && error.status === 401) return null
    throw error
  }
}

const sessionView = (caller: Caller | null, { accounts, codeRole, version }: SessionDeps) => ({
  caller: caller === null ? null : callerView(caller, accounts.teams),
  is_registration_open: accounts.isRegistrationOpen,
  ...(accounts.isSsoOn && { is_sso_on: true }),
  ...(!accounts.isPasswordLoginOn && { is_password_login_on: false }),
  ...(caller !== null && { may_submit_code: mayRunCode(caller, codeRole) }),
  version,
})
