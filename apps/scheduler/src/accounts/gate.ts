import { AppError, isAtLeast, isRole, mayUse, scopeFor } from '@celeriac/core'
import type { IncomingMessage } from 'node:http'
import type { Authenticator } from './authenticator.ts'
import type { Caller } from '../http/caller.ts'
import { authorizationOf } from './session-cookie.ts'
import type { Access } from '../http/route.ts'

/**
 * The gate of all routes: who calls, or null where nobody need say so. Rejects with AUTH_TOKEN_MISSING or
 * AUTH_TOKEN_INVALID where the caller is not known, and with AUTH_FORBIDDEN where that one may not pass.
 * `anyone`: whoever has a token.
 */
export type Gate = (request: IncomingMessage, access: Access | 'anyone') => Promise<Caller | null>

export const createGate =
  (authenticator: Pick<Authenticator, 'callerOf'>, isBehindProxy: boolean, basePath: string): Gate =>
  async (request, access) => {
    if (access === 'public' || (access === 'loopback' && !isBehindProxy && isLoopback(request))) return null
    const caller = await authenticator.callerOf(authorizationOf(request, basePath))
    const least = isRole(access) ? access : 'viewer'
    if (access !== 'anyone' && !mayUse(caller, least)) {
      const missing = isAtLeast(caller.role, least)
        ? `the token scope ${scopeFor(least)}, which your token lacks; use a token that has it`
        : `the role ${least}, but yours is ${caller.role}`
      throw new AppError('AUTH_FORBIDDEN', `this needs ${missing}`, {
        details: { needs: least, role: caller.role, scopes: [...caller.scopes] },
      })
    }
    return caller
  }

/** Who calls, where that is known at once and may use the route; null says nothing: the gate decides. */
export type Glance = (request: IncomingMessage, access: Access) => Caller | null

export const createGlance =
  (authenticator: Pick<Authenticator, 'knownCaller'>): Glance =>
  (request, access) => {
    const caller = isRole(access) ? authenticator.knownCaller(request.headers.authorization) : null
    return caller !== null && isRole(access) && mayUse(caller, access) ? caller : null
  }

const proxyHeaders = ['forwarded', 'x-forwarded-for', 'x-real-ip']

/** Only the socket's address can grant the exemption. A proxy's header revokes it: the client is somewhere else. */
function isLoopback(request: IncomingMessage): boolean {
  if (proxyHeaders.some((name) => name in request.headers)) return false
  const address = request.socket.remoteAddress ?? ''
  return address === '::1' || /^(::ffff:)?127\./.test(address)
}
