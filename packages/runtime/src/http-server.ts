import { AppError, errorCodes } from '@celeriac/core'
import { randomUUID } from 'node:crypto'
import {
  createServer,
  maxHeaderSize,
  STATUS_CODES,
  type RequestListener,
  type ServerResponse,
} from 'node:http'
import type { AddressInfo } from 'node:net'

export interface HttpServerOptions {
  readonly host: string
  /** 0 takes a free one. */
  readonly port: number
  /**
   * For a request as a whole, in milliseconds; 0 = no limit, for services that take long uploads and limit bodies where
   * they read them. Headers must arrive within 10 s in any case. @default 0
   */
  readonly requestTimeoutMs?: number
  /** How long `stop` lets requests in progress end, in milliseconds. @default 5,000 */
  readonly graceMs?: number
  /** A server that is listening already, with these options. It is used instead of a new one. */
  readonly early?: EarlyServer | undefined
}

export interface HttpServer {
  readonly port: number
  /** `http://host:port`, as a client on this machine would write it. */
  readonly url: string
  /** Takes no more connections, lets requests in progress end for `graceMs`, then cuts them. Idempotent. */
  stop(): Promise<void>
}

export interface EarlyServer extends HttpServer {
  /** Hands all further requests to the listener. */
  serve(listener: RequestListener): void
}

/**
 * Longer than proxies and pooled clients keep a connection that nobody uses (mostly a minute): whoever closes it first
 * must not be the server, which may do so just when the next request is on its way.
 */
const keepAliveMs = 75_000
/**
 * Connections that may wait to be accepted; the kernel has a bound of its own (`net.core.somaxconn`). Where they do not
 * fit, clients try again after 1, 3, 7, 15 seconds: under load that is where the longest waits come from.
 */
const backlog = 4_096

/** Listens. Rejects with CONFIG_INVALID when the address cannot be listened on. */
export async function startHttpServer(
  listener: RequestListener,
  { host, port, requestTimeoutMs = 0, graceMs = 5_000, early }: HttpServerOptions,
): Promise<HttpServer> {
  if (early !== undefined) {
    early.serve(listener)
    return early
  }
  const server = createServer(
    { headersTimeout: 10_000, requestTimeout: requestTimeoutMs, keepAliveTimeout: keepAliveMs },
    listener,
  )
  await new Promise<void>((resolve, reject) => {
    server.once('error', (cause: NodeJS.ErrnoException) => {
      reject(
        new AppError('CONFIG_INVALID', 'cannot listen on the HTTP address', {
          cause,
          details: { host, port, reason: cause.code ?? cause.message },
        }),
      )
    })
    server.listen({ port, host, backlog }, resolve)
  })
  let stopped: Promise<void> | null = null
  const open = new Set<ServerResponse>()
  function closeLeftOver(this: ServerResponse): void {
    open.delete(this)
    // A connection that served its last request would otherwise be kept alive, and the stop with it.
    if (stopped !== null) setImmediate(() => server.closeIdleConnections())
  }
  server.on('request', (_request, response) => {
    response.on('close', closeLeftOver)
    // A pipelined response waits without a socket, and never closes if the client leaves meanwhile.
    if (response.socket === null) response.once('socket', () => open.add(response))
    else open.add(response)
  })
  server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
    // In the middle of an answer, the client would take the refusal for a part of it.
    if (socket.writable && ![...open].some((each) => each.socket === socket && each.headersSent))
      socket.write(formatRefusal(error.code ?? ''))
    socket.destroy()
  })
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      const cut = setTimeout(() => server.closeAllConnections(), graceMs)
      server.close(() => {
        clearTimeout(cut)
        resolve()
      })
      server.closeIdleConnections()
    })
  const address = server.address() as AddressInfo
  return {
    port: address.port,
    url: urlOf(host, address.port),
    stop: () => (stopped ??= close()),
  }
}

const refusalStatuses: Readonly<Record<string, number>> = {
  ERR_HTTP_REQUEST_TIMEOUT: 408,
  HPE_CHUNK_EXTENSIONS_OVERFLOW: 413,
  HPE_HEADER_OVERFLOW: 431,
}

/** Answers an unreadable request as Node.js does, but explains a 431, which a long filter or many cookies can cause. */
function formatRefusal(reason: string): string {
  const status = refusalStatuses[reason] ?? 400
  const head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nconnection: close\r\n`
  if (status !== 431) return `${head}\r\n`
  const code = 'VALIDATION_HEADERS_TOO_LARGE'
  const id = randomUUID()
  const body = JSON.stringify({
    type: `urn:celeriac:error:${code}`,
    title: errorCodes[code].meaning,
    status,
    detail: `the URL and headers exceed ${maxHeaderSize / 1024} KiB; shorten the filter or query, or clear this site's cookies`,
    code,
    instance: `urn:celeriac:request:${id}`,
  })
  return `${head}x-request-id: ${id}\r\ncontent-type: application/problem+json\r\ncontent-length: ${body.length}\r\n\r\n${body}`
}

function urlOf(host: string, port: number): string {
  const reachable = ['0.0.0.0', '::'].includes(host) ? '127.0.0.1' : host
  return `http://${reachable.includes(':') ? `[${reachable}]` : reachable}:${port}`
}
