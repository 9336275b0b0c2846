import { randomUUID } from 'node:crypto'
import type { RequestListener } from 'node:http'
import { startHttpServer, type EarlyServer, type HttpServerOptions } from './http-server.ts'

const notReady = { ready: false, checks: { service: 'starting' } }
const problem = {
  type: 'about:blank',
  title: 'Service Unavailable',
  status: 503,
  code: 'SERVICE_STARTING',
  detail: 'the service is starting; try again shortly',
}

/**
 * Listens before a service has connected to anything, so that a liveness probe does not kill a process that is waiting for
 * its broker. `/healthz` answers 200 and everything else 503, until `startHttpServer` is given this server as `early`.
 */
export async function startEarlyServer(options: HttpServerOptions, version: string): Promise<EarlyServer> {
  let listener: RequestListener = (request, response) => {
    // The path may begin with the base path of a proxy.
    const probe = /\/(healthz|readyz)\/?(\?|$)/.exec(request.url ?? '')?.[1]
    const headers = { 'content-type': 'application/json' }
    if (probe === 'healthz') response.writeHead(200, headers).end(JSON.stringify({ status: 'ok', version }))
    else if (probe === 'readyz') response.writeHead(503, headers).end(JSON.stringify(notReady))
    else
      response
        .writeHead(503, { 'content-type': 'application/problem+json', 'retry-after': '1' })
        .end(JSON.stringify({ ...problem, instance: `urn:uuid:${randomUUID()}` }))
  }
  const server = await startHttpServer((request, response) => listener(request, response), options)
  return { ...server, serve: (next) => void (listener = next) }
}
