import { traceIdOf } from '@celeriac/core'
import { activeTracer } from '@celeriac/runtime'
import type { IncomingMessage } from 'node:http'
import type { FactualResponse } from './answer-sender.ts'
import type { Caller } from './caller.ts'
import type { RouteMatch } from './direct-routes.ts'

type Serve = (
  match: RouteMatch,
  request: IncomingMessage,
  response: FactualResponse,
  known?: Caller | null,
) => Promise<void>

/** Probes and scrapes would outnumber all other traces. */
const untraced: ReadonlySet<string> = new Set(['/healthz', '/readyz', '/metrics'])

/** Gives each request a span, named by the pattern of its route. Paths and queries are left out: they may hold secrets. */
export function withRequestSpans(serve: Serve): Serve {
  const tracer = activeTracer()
  if (tracer === null) return serve
  return (match, request, response, known) => {
    const { path } = match.route
    if (untraced.has(path)) return serve(match, request, response, known)
    const { method, headers } = request
    const attributes = {
      'http.request.method': method,
      'http.route': path,
      'celeriac.request_id': response.locals.requestId,
    }
    const span = tracer.start(`${method} ${path}`, { kind: 'server', parent: headers, attributes })
    response.locals.traceId = traceIdOf(span.context)
    response.once('close', () => {
      const status = response.headersSent ? response.statusCode : undefined
      const error = status !== undefined && status >= 500 ? String(status) : undefined
      span.end({ attributes: { 'http.response.status_code': status }, error })
    })
    return span.run(() => serve(match, request, response, known))
  }
}
