import {
  createdTokenSchema,
  createTokenBodySchema,
  tokenPageSchema,
  tokenSchema,
  tokensQuerySchema,
} from '@celeriac/contracts'
import { jsonBody } from '@celeriac/runtime/http'
import { given, pageView } from '../../http/page-view.ts'
import { defineRoute, type Route } from '../../http/route.ts'
import { tokenView } from '../views.ts'
import { known, type AccountDeps } from './auth.ts'
import { tokenParams } from '../../http/path-params.ts'

const dayMs = 86_400_000

export const tokenRoutes: readonly Route<AccountDeps>[] = [
  defineRoute('GET /api/v1/tokens', {
    operationId: 'listTokens',
    reads: 'shared',
    summary: "Lists the caller's API tokens, or those of all users, newest first.",
    access: 'viewer',
    query: tokensQuerySchema,
    answers: { 200: { description: 'A page of tokens', schema: tokenPageSchema } },
    async handle({ query, caller }, { accounts }) {
      const page = await accounts.tokens.list(given(query), known(caller))
      return { status: 200, body: pageView(page, tokenView) }
    },
  }),
  defineRoute('POST /api/v1/tokens', {
    operationId: 'createToken',
    reads: 'shared',
    summary: 'Creates an API token, limited to the permissions of its creator.',
    description: 'Requires a login or the configured admin token: API tokens cannot create tokens.',
    access: 'viewer',
    ownership: 'unowned',
    audit: 'in_handler',
    body: jsonBody(createTokenBodySchema),
    answers: { 201: { description: 'The token; it cannot be shown again', schema: createdTokenSchema } },
    errors: ['NOT_FOUND_TEAM'],
    examples: { CreateTokenBody: { name: 'nightly', scopes: ['read', 'run'], expires_in_days: 90 } },
    async handle({ body, caller, address, headers }, { accounts }) {
      const { expires_in_days: days, ...wish } = body
      const lifetimeMs = days === null ? null : days * dayMs
      const guard = await accounts.teams.openGuard(known(caller), headers)
      // A token that cannot write needs no team, unless it is meant to read a private one.
      const onlyReads =
        (wish.role ?? known(caller).role) === 'viewer' || wish.scopes?.every((scope) => scope === 'read')
      const readTeam = accounts.teams.privateNames.length > 0 ? guard.chosenTeam : undefined
      const team = wish.models ? undefined : onlyReads ? readTeam : guard.chooseTeam()
      const made = await accounts.tokens.create({ ...wish, team, lifetimeMs }, known(caller), { address })
      return { status: 201, body: { secret: made.secret, token: tokenView(made.token) } }
    },
  }),
  defineRoute('DELETE /api/v1/tokens/{id}', {
    operationId: 'revokeToken',
    reads: 'shared',
    summary: "Revokes one of the caller's tokens; admins can revoke any token. Safe to repeat.",
    description: 'Other schedulers may accept it for up to 5 more seconds.',
    access: 'viewer',
    ownership: 'unowned',
    audit: 'in_handler',
    params: tokenParams,
    answers: { 200: { description: 'The revoked token', schema: tokenSchema } },
    errors: ['NOT_FOUND_TOKEN'],
    async handle({ params, caller, address }, { accounts }) {
      const token = await accounts.tokens.revoke(params.id, known(caller), { address })
      return { status: 200, body: tokenView(token) }
    },
  }),
]
