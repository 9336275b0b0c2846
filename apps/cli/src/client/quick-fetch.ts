import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'

const connectTimeoutMs = 10_000

/**
 * `fetch` for the API client. Loading the real one takes longer than the rest of a short command, so plain requests for
 * JSON use `node:http`. Their response has only `status` and `text`. Everything else is left to the real `fetch`:
 * changes, streams, proxies, redirects, and the wording of failures.
 */
export function quickFetch(url: string, init: RequestInit): Promise<Response> {
  const isPlain = init.method === 'GET' && headersOf(init)['accept'] === 'application/json'
  return isPlain && !hasDispatcher() ? getWithHttp(url, init) : fetch(url, init)
}

const headersOf = (init: RequestInit) => init.headers as Readonly<Record<string, string>>

/** True once `fetch` is loaded, and from the start if Node.js or a preloaded module has given it a proxy. */
const hasDispatcher = (): boolean =>
  Object.getOwnPropertySymbols(globalThis).some((key) =>
    key.description?.startsWith('undici.globalDispatcher'),
  )

export async function getWithHttp(url: string, init: RequestInit): Promise<Response> {
  const answer = await get(new URL(url), headersOf(init), init.signal ?? undefined).catch(
    (error: unknown) => {
      if (error instanceof ConnectTimeout) throw new TypeError('fetch failed', { cause: error })
      return null
    },
  )
  // Repeating a GET is safe, and one that was aborted fails at once with the reason of its signal.
  if (answer === null) return fetch(url, init)
  return { status: answer.status, text: async () => answer.text } as Response
}

/** It has the code and the limit that `fetch` has. */
class ConnectTimeout extends Error {
  readonly code = 'UND_ERR_CONNECT_TIMEOUT'
}

/** Resolves with null if only `fetch` can handle the address or the answer. */
async function get(
  url: URL,
  given: Readonly<Record<string, string>>,
  signal: AbortSignal | undefined,
): Promise<{ status: number; text: string } | null> {
  if (url.username !== '' || url.password !== '') return null
  const isSecure = url.protocol === 'https:'
  const { request } = isSecure ? await import('node:https') : await import('node:http')
  const headers = { 'user-agent': 'node', 'accept-encoding': 'gzip', ...given }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = request(url, { headers, signal }, resolve).on('error', reject)
    sent.once('socket', (socket) => {
      if (sent.reusedSocket) return
      const timer = setTimeout(() => sent.destroy(new ConnectTimeout()), connectTimeoutMs).unref()
      socket.once(isSecure ? 'secureConnect' : 'connect', () => clearTimeout(timer))
    })
    sent.end()
  })
  const chunks: Buffer[] = []
  await once(
    response.on('data', (chunk: Buffer) => chunks.push(chunk)),
    'end',
  )
  const { statusCode: status = 0, headers: received } = response
  if (status >= 300 && status < 400) return null
  const body = Buffer.concat(chunks)
  const plain = received['content-encoding'] ? (await import('node:zlib')).gunzipSync(body) : body
  return { status, text: new TextDecoder().decode(plain) }
}
