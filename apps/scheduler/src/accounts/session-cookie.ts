/**
 * The cookie of a person who uses the console. It holds a token that scripts cannot read, and counts where a request has no
 * `Authorization`.
 */
import { AppError } from '@celeriac/core'
import type { IncomingMessage } from 'node:http'

/**
 * Installations on one host need different names: cookies ignore ports, and reach all paths below their own.
 * `__Host-` is only allowed with `Path=/`, which would send the token to the host's other applications.
 */
function cookieName({ headers }: IncomingMessage, isSecure: boolean, basePath: string): string {
  const port = /:(\d+)$/.exec(headers.host ?? '')?.[1] ?? ''
  const prefix = basePath === '' ? '__Host-' : '__Secure-'
  return `${isSecure ? prefix : ''}celeriac_session${port === '' ? '' : `_${port}`}${basePath.replaceAll('/', '_')}`
}

/** Whether the browser speaks HTTPS: to us never, to a proxy of ours perhaps. */
const isSecure = ({ headers }: IncomingMessage, isBehindProxy: boolean): boolean =>
  isBehindProxy && headers['x-forwarded-proto'] === 'https'

export interface CookieOptions {
  readonly isBehindProxy: boolean
  readonly basePath: string
  /** 0 removes it. */
  readonly lifetimeMs: number
}

export function sessionCookie(
  request: IncomingMessage,
  token: string,
  { isBehindProxy, basePath, lifetimeMs }: CookieOptions,
): string {
  const secure = isSecure(request, isBehindProxy)
  const age = Math.floor(lifetimeMs / 1_000)
  return `${cookieName(request, secure, basePath)}=${token}; Path=${basePath || '/'}; HttpOnly; SameSite=Strict; Max-Age=${age}${secure ? '; Secure' : ''}`
}

/**
 * `Authorization` of a request: its own, else by the cookie. Throws AUTH_FORBIDDEN when the cookie came with a change that
 * a page of another site may have asked for.
 */
export function authorizationOf(request: IncomingMessage, basePath: string): string | undefined {
  const { authorization, cookie } = request.headers
  if (authorization !== undefined || cookie === undefined) return authorization
  const token = tokenIn(cookie, request, basePath)
  if (token === undefined) return undefined
  const isChange = request.method !== 'GET' && request.method !== 'HEAD'
  if (isChange && !isOwnPage(request))
    throw new AppError('AUTH_FORBIDDEN', "the console's cookie is only valid for its own pages", {
      details: { missing: 'x-celeriac-console, from the same origin' },
    })
  return `Bearer ${token}`
}

function tokenIn(cookie: string, request: IncomingMessage, basePath: string): string | undefined {
  const names = [cookieName(request, true, basePath), cookieName(request, false, basePath)]
  const pairs = cookie.split(';').map((pair) => pair.trim().split('='))
  for (const name of names) {
    const found = pairs.find(([known]) => known === name)?.[1]
    if (found !== undefined && found !== '') return found
  }
  return undefined
}

/**
 * Other sites cannot set the header without asking first, which nobody answers. Browsers leave `Sec-Fetch-Site` out on
 * plain HTTP under a host name: there the origin must be the host that was asked.
 */
export function isOwnPage({ headers }: IncomingMessage): boolean {
  if (headers['x-celeriac-console'] === undefined || (headers.host ?? '') === '') return false
  const site = headers['sec-fetch-site']
  if (site !== undefined) return site === 'same-origin'
  return URL.parse(headers.origin ?? '')?.host === headers.host
}
