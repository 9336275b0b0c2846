import { loginSchema, ssoResponseSchema, ssoStartSchema, startSsoBodySchema } from '@celeriac/contracts'
import { jsonBody } from '@celeriac/runtime/http'
import { defineRoute, ok, type Route } from '../../http/route.ts'
import { loopbackPortOf } from '../sso/oidc-provider.ts'
import { loginView } from '../views.ts'
import type { AccountDeps } from './auth.ts'

const maxBytes = 262_144
export const ssoCallbackPath = '/api/sso/callback'
export const ssoErrors = ['AUTH_FORBIDDEN', 'AUTH_SSO_FAILED', 'AUTH_SSO_UNAVAILABLE'] as const

export const ssoRoutes: readonly Route<AccountDeps>[] = [
  defineRoute('POST /api/v1/auth/sso', {
    operationId: 'startSso',
    summary: "Starts single sign-on, and returns the URL of the identity provider's sign-in page.",
    description: 'Keep `flow` secret. Any scheduler can finish the sign-in with it.',
    access: 'public',
    ownership: 'unowned',
    // The login is recorded when it happens.
    audit: 'no_change',
    body: jsonBody(startSsoBodySchema, { maxBytes }),
    answers: { 200: { description: 'The sign-in that was started', schema: ssoStartSchema } },
    errors: ssoErrors,
    examples: {
      StartSsoBody: { loopback_port: 49_152 },
      SsoStart: {
        url: 'https://login.example.org/authorize?client_id=celeriac&response_type=code&state=Zk3vQ8.49152',
        flow: 'p7Yw0cN2sLx9.49152',
      },
    },
    handle: ({ body }, { accounts }) => ok(accounts.startSso(body.loopback_port)),
  }),
  defineRoute(`GET ${ssoCallbackPath}`, {
    operationId: 'forwardSsoResponse',
    summary: 'The redirect URI to register at the identity provider.',
    description:
      "Forwards the provider's response to the console, or to the loopback port that was named at the start. It signs nobody in.",
    access: 'public',
    answers: { 303: { description: 'Forwarded', location: 'The client that started the sign-in' } },
    handle({ request }) {
      const query = new URLSearchParams(/\?(.*)/.exec(request.url ?? '')?.[1])
      const port = loopbackPortOf(query.get('state') ?? '')
      const location =
        port === null
          ? `/sign-in#sso=${encodeURIComponent(query.toString())}`
          : `http://127.0.0.1:${port}/?${query.toString()}`
      return { status: 303, headers: { location, 'referrer-policy': 'no-referrer' } }
    },
  }),
  defineRoute('POST /api/v1/auth/sso/login', {
    operationId: 'loginWithSso',
    summary: "Exchanges the identity provider's response for a token that expires after 12 hours.",
    access: 'public',
    ownership: 'unowned',
    audit: 'in_handler',
    body: jsonBody(ssoResponseSchema, { maxBytes, isSecret: true }),
    answers: { 200: { description: 'The token and its owner', schema: loginSchema } },
    errors: [...ssoErrors, 'AUTH_THROTTLED'],
    examples: { SsoResponse: { flow: 'p7Yw0cN2sLx9.49152', query: 'code=SplxlOBeZQ&state=Zk3vQ8.49152' } },
    async handle({ body, address }, { accounts }) {
      return { status: 200, body: loginView(await accounts.loginWithSso(body, { address })) }
    },
  }),
]
