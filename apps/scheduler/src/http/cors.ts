/**
 * Pages of other origins (WHATWG Fetch, "CORS protocol"). Nobody is let in unless a setting names them. Callers say who
 * they are by the header `Authorization`, never by a cookie, so credentials are not allowed: a browser sends none of its own.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { listSetting } from '@celeriac/runtime'
import type { z } from 'zod'
import { measuredMethods } from './metrics.ts'

/** Any page may ask; it still needs a token. */
const anyOrigin = '*'

/** Type of the setting that names them: `*`, or origins, in whatever way a browser's address bar shows one. */
export const originsSetting = (): z.ZodType<string[]> =>
  listSetting()
    .refine((given) => given.every((text) => text === anyOrigin || originOf(text) !== null), {
      error: 'must be * or origins such as https://app.example:8443, without a path, separated by commas',
    })
    .transform((given) => given.map((text) => originOf(text) ?? text))

/** As browsers write it: in lower case, without the usual port. Null for what is none. */
function originOf(text: string): string | null {
  if (!/^https?:\/\/[^*]+$/i.test(text) || !URL.canParse(text)) return null
  const { origin, href } = new URL(text)
  return href === `${origin}/` ? origin : null
}

/** Browsers ask again after two hours at the latest; a setting that was narrowed is followed sooner. */
const preflightAgeS = 600
/** What a script may read beside the headers that it always may. */
const exposed = [
  'Content-Disposition',
  'Inference-Header-Content-Length',
  'Location',
  'Retry-After',
  'Server-Timing',
  'X-Model-Version',
  'X-Prediction-Warnings',
  'X-Request-Id',
  'X-Route',
].join(', ')

/** Gives a response the headers that its origin needs; true: the request was a preflight, and is to be answered by them alone. */
export type Cors = (request: IncomingMessage, response: ServerResponse) => boolean

export function createCors(allowed: readonly string[]): Cors {
  if (allowed.length === 0) return () => false
  const isAny = allowed.includes(anyOrigin)
  const origins = new Set(allowed)
  return ({ method, headers }, response) => {
    const { origin } = headers
    const isPreflight = method === 'OPTIONS' && headers['access-control-request-method'] !== undefined
    // Whoever keeps answers must not give those for one page to another.
    if (!isAny) response.setHeader('vary', isPreflight ? 'Origin, Access-Control-Request-Headers' : 'Origin')
    if (origin === undefined || !(isAny || origins.has(origin))) return false
    response.setHeader('access-control-allow-origin', isAny ? anyOrigin : origin)
    if (!isPreflight) {
      response.setHeader('access-control-expose-headers', exposed)
      return false
    }
    // The same for every path: what there is can only be learnt with a token.
    response.setHeader('access-control-allow-methods', measuredMethods.join(', '))
    response.setHeader(
      'access-control-allow-headers',
      headers['access-control-request-headers'] ?? 'Authorization',
    )
    response.setHeader('access-control-max-age', String(preflightAgeS))
    return true
  }
}
