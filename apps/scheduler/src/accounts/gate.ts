import { AppError, isAtLeast, isRole, mayUse, scopeFor, type Role } from '@celeriac/core'
import type { IncomingMessage } from 'node:http'
import type { Authenticator } from './authenticator.ts'
import type { Caller } from '../http/caller.ts'
import { authorizationOf } from './session-cookie.ts'
import type { RouteMatch } from '../http/direct-routes.ts'
import type { Access, Route } from '../http/route.ts'

/**
 * The gate of all routes: who calls, or null where nobody need say so. Rejects with AUTH_TOKEN_MISSING or
 * AUTH_TOKEN_INVALID where the caller is not known, and with AUTH_FORBIDDEN where that one may not pass.
 * `anyone`: whoever has a token. `match` is left out if the request has no route.
 */
export type Gate = (
  request: IncomingMessage,
  access: Access | 'anyone',
  match?: RouteMatch,
) => Promise<Caller | null>

/** Scrapes, predictions and the metadata that their clients ask for accept a token that was recently valid. */
export const outlivesDatabase = ({ path, predictionTokens, audit = 'no_change' }: Route): boolean =>
  path === '/metrics' || path === '/v2' || (typeof predictionTokens === 'function' && audit === 'no_change')

export const createGate =
  (
    authenticator: Pick<Authenticator, 'callerOf' | 'recentCaller'>,
    isBehindProxy: boolean,
    basePath: string,
  ): Gate =>
  async (request, access, match) => {
    if (access === 'public' || (access === 'loopback' && !isBehindProxy && isLoopback(request))) return null
    const authorization = authorizationOf(request, basePath)
    const recent = match && outlivesDatabase(match.route) ? authenticator.recentCaller(authorization) : null
    const caller = recent ?? (await authenticator.callerOf(authorization))
    const refusal =
      access === 'anyone' ? null : findRefusal(caller, isRole(access) ? access : 'viewer', match)
    if (refusal !== null) throw refusal
    return caller
  }

/** Who calls, where that is known at once and may use the route; null says nothing: the gate decides. */
export type Glance = (request: IncomingMessage, match: RouteMatch) => Caller | null

export const createGlance =
  (authenticator: Pick<Authenticator, 'recentCaller'>): Glance =>
  (request, match) => {
    const { access } = match.route
    if (!isRole(access) || !outlivesDatabase(match.route)) return null
    const caller = authenticator.recentCaller(request.headers.authorization)
    return caller !== null && findRefusal(caller, access, match) === null ? caller : null
  }

function findRefusal(caller: Caller, least: Role, match: RouteMatch | undefined): AppError | null {
  const models = caller.token?.models
  if (models !== undefined)
    return match !== undefined && isOpenTo(models, match) ? null : onlyPredicts(models)
  if (!mayUse(caller, least)) return lacksRight(caller, least)
  return match?.route.needsRead === true && !mayUse(caller, 'viewer') ? lacksRight(caller, 'viewer') : null
}

function isOpenTo(models: readonly string[], { route, given }: RouteMatch): boolean {
  if (route.predictionTokens === 'any') return true
  const name = route.predictionTokens?.(given, route.deps)
  return typeof name === 'string' && models.includes(name)
}

/** The answer is the same whether or not another model exists. */
export const onlyPredicts = (models: readonly string[]): AppError =>
  new AppError('AUTH_FORBIDDEN', `this token may only predict with ${models.join(', ')}; use another token`, {
    details: { models: [...models] },
  })

function lacksRight(caller: Caller, least: Role): AppError {
  const missing = isAtLeast(caller.role, least)
    ? `the token scope ${scopeFor(least)}, which your token lacks; use a token that has it`
    : `the role ${least}, but yours is ${caller.role}`
  return new AppError('AUTH_FORBIDDEN', `this needs ${missing}`, {
    details: { needs: least, role: caller.role, scopes: [...caller.scopes] },
  })
}

const proxyHeaders = ['forwarded', 'x-forwarded-for', 'x-real-ip']

/** Only the socket's address can grant the exemption. A proxy's header revokes it: the client is somewhere else. */
function isLoopback(request: IncomingMessage): boolean {
  if (proxyHeaders.some((name) => name in request.headers)) return false
  const address = request.socket.remoteAddress ?? ''
  return address === '::1' || /^(::ffff:)?127\./.test(address)
}
