import { ApiError, networkError } from './api-error.ts'
import { formatUrl, type ApiRequest } from './requests.ts'
import { explainUploadFailure, reportProgress, sendWithXhr, type UploadListener } from './upload.ts'
import { operations, type OperationSpec } from './operations.ts'

export interface ClientOptions {
  /** The scheduler's URL, which may have a path prefix. In a browser, '' is the origin of the page. */
  readonly server: string
  readonly token?: string | null | undefined
  /** Act only for this team, which then owns whatever is created. */
  readonly team?: string | null | undefined
  /** Authenticates with the cookie that `openSession` sets. Works only on pages of the scheduler's own origin. */
  readonly session?: boolean
  /** Limit for a call with a JSON answer; uploads have none. Null disables it. @default 30_000 */
  readonly timeoutMs?: number | null
  /** Limit for silence in a download or event stream. Null disables it. @default 45_000 */
  readonly idleTimeoutMs?: number | null
  /** Replaces the global `fetch`, for example to add a proxy or tracing. */
  readonly fetch?: (url: string, init: RequestInit) => Promise<Response>
  /** Checks or converts each answer and event. Return undefined to drop an event. */
  readonly parse?: (answer: unknown, request: ApiRequest) => unknown
}

export interface CallOptions {
  /** Aborts the call, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** Overrides the client's limit for this call. */
  readonly timeoutMs?: number | null
  /** Changes a model's aliases or traffic at once, without waiting for predict workers to load the version. */
  readonly now?: boolean | undefined
  /** Submitting again with the same key starts nothing new. */
  readonly idempotencyKey?: string | undefined
  /** Where a DAG document comes from. It is recorded with a new version. */
  readonly origin?: {
    readonly kind: 'file' | 'sdk'
    readonly file?: string | undefined
    readonly commit?: string | undefined
  }
  readonly headers?: Readonly<Record<string, string>>
  /** Writes the JSON of the body, for example to keep 1.0 a float. @default JSON.stringify */
  readonly stringify?: (body: unknown) => string
  /** Reports the bytes of an upload that have been sent. */
  readonly onProgress?: UploadListener
  /** Size of an upload that is an async iterable, so that the server can refuse it early. */
  readonly size?: number | undefined
  /** Gives access to the status and headers of a successful response. Leave its body unread. */
  readonly onResponse?: (response: Response) => void
}

const defaultTimeoutMs = 30_000
/** The server waits up to a minute for a model to load. */
const loadTimeoutMs = 90_000
/** Event streams have a heartbeat every 15 s. */
const defaultIdleTimeoutMs = 45_000
const eventStream = 'text/event-stream'

/** Sends requests and reads their answers as JSON, bytes or events. */
export class Transport {
  readonly server: string
  readonly #options: ClientOptions

  constructor(options: ClientOptions) {
    this.server = options.server.replace(/\/+$/, '')
    this.#options = options
  }

  send<Answer>(request: ApiRequest<Answer>, options: CallOptions = {}): Promise<Answer> {
    const sent = options.now === true ? { ...request, query: { ...request.query, now: true } } : request
    return repeatWhilePreparing(() => this.#sendOnce(sent, options))
  }

  async #sendOnce<Answer>(request: ApiRequest<Answer>, options: CallOptions): Promise<Answer> {
    const spec: OperationSpec | undefined = request.operation && operations[request.operation]
    const { timeoutMs: usualMs = spec?.[2]?.loads ? loadTimeoutMs : defaultTimeoutMs, parse } = this.#options
    const { timeoutMs = request.contentType === 'application/octet-stream' ? null : usualMs } = options
    const exchange = new Exchange(this.server, options.signal)
    const [status, answer] = await exchange
      .wait(
        this.#open(request, options, 'application/json', exchange.signal).then(
          async (response) => [response.status, parseJson(await response.text())] as const,
        ),
        timeoutMs,
        () => new DOMException('timed out', 'TimeoutError'),
      )
      .finally(() => exchange.close())
    if (parse !== undefined) return parse(answer, request) as Answer
    if (status === 204) return undefined as Answer
    if (typeof answer === 'object') return answer as Answer
    throw new ApiError(status, { code: 'UNEXPECTED_RESPONSE', detail: 'the server did not return JSON' })
  }

  /** The bytes of an answer as they arrive. Leaving the loop closes the connection. */
  async *read(request: ApiRequest, options: CallOptions = {}, accept = '*/*'): AsyncGenerator<Uint8Array> {
    const { idleTimeoutMs = defaultIdleTimeoutMs } = this.#options
    const exchange = new Exchange(this.server, options.signal)
    const silence = (): Error => new Error(accept === eventStream ? 'no heartbeat' : 'nothing arrives')
    const wait = <T>(step: Promise<T>): Promise<T> => exchange.wait(step, idleTimeoutMs, silence)
    try {
      const { status, headers, body } = await repeatWhilePreparing(() =>
        wait(this.#open(request, options, accept, exchange.signal)),
      )
      if (body === null) return
      if (accept === eventStream && headers.get('content-type')?.startsWith(eventStream) !== true) {
        const detail = 'the server did not return an event stream'
        throw new ApiError(status, { code: 'UNEXPECTED_RESPONSE', detail })
      }
      // Safari cannot iterate over a stream.
      const reader = body.getReader()
      for (let next = await wait(reader.read()); !next.done; next = await wait(reader.read()))
        yield next.value
    } finally {
      exchange.close()
    }
  }

  /** Server-sent events; those that arrive together form one batch. */
  async *readEvents<Event>(request: ApiRequest<Event>, options?: CallOptions): AsyncGenerator<Event[]> {
    // Loaded on demand, because most commands and pages watch nothing.
    const { createParser } = await import('eventsource-parser')
    const { parse = (event: unknown) => event } = this.#options
    const batch: Event[] = []
    const parser = createParser({
      onEvent: ({ event, id, data }) => {
        const json = parseJson(data)
        const parsed = typeof json === 'object' ? parse({ event, id, data: json }, request) : undefined
        if (parsed !== undefined) batch.push(parsed as Event)
      },
    })
    const decoder = new TextDecoder()
    for await (const chunk of this.read(request, options, eventStream)) {
      parser.feed(decoder.decode(chunk, { stream: true }))
      if (batch.length > 0) yield batch.splice(0)
    }
  }

  async #open(request: ApiRequest, options: CallOptions, accept: string, signal: AbortSignal) {
    // URL parsers resolve `.` and `..` even when they are percent-encoded, so the call would reach another route.
    if (request.operation !== undefined && /\/\.{0,2}(\/|$)/.test(request.path))
      throw new ApiError(404, { code: 'INVALID_PATH', detail: 'a name or id cannot be empty, "." or ".."' })
    const { token, session, team } = this.#options
    // Without this header, a scheduler of 0.6.0 reports a waiting operator as running. Later ones ignore it.
    const headers: Record<string, string> = { accept, 'x-celeriac-api': '5' }
    if (typeof token === 'string') headers['authorization'] = `Bearer ${token}`
    if (typeof team === 'string') headers['x-celeriac-team'] = team
    // Pages of other sites cannot send this header, so the server requires it for changes made with a cookie.
    if (session === true) headers['x-celeriac-console'] = '1'
    if (request.body !== undefined) headers['content-type'] = request.contentType ?? 'application/json'
    if (options.idempotencyKey !== undefined) headers['idempotency-key'] = options.idempotencyKey
    if (options.origin !== undefined)
      headers['x-celeriac-origin'] = encodeURIComponent(JSON.stringify(options.origin))
    for (const [name, value] of Object.entries(options.headers ?? {})) headers[name.toLowerCase()] = value
    const unsendable = Object.keys(headers).find((name) => /[^\t\x20-\xff]/.test(headers[name]?.trim() ?? ''))
    if (unsendable !== undefined) {
      const detail = `the ${unsendable} header cannot carry line breaks or non-Latin characters`
      throw new ApiError(400, { code: 'INVALID_HEADER', detail })
    }
    const response = await this.#transmit(request, options, { method: request.method, headers, signal })
    if (response.status >= 400) {
      const problem = parseJson(await response.text())
      throw new ApiError(response.status, typeof problem === 'object' ? (problem ?? {}) : {})
    }
    options.onResponse?.(response)
    return response
  }

  #transmit(
    request: ApiRequest,
    { onProgress, size, stringify = JSON.stringify }: CallOptions,
    init: { method: string; headers: Record<string, string>; signal: AbortSignal },
  ): Promise<Response> {
    const { fetch = globalThis.fetch } = this.#options
    const url = formatUrl(this.server, request)
    const given = request.contentType === undefined ? stringify(request.body) : request.body
    const body = typeof given === 'string' && onProgress !== undefined ? new Blob([given]) : given
    const isBlob = body instanceof Blob
    if (isBlob && onProgress !== undefined && typeof XMLHttpRequest !== 'undefined')
      return sendWithXhr(url, { ...init, body }, onProgress)
    if (isBlob ? onProgress === undefined : typeof body !== 'object')
      return fetch(url, { ...init, body: (body ?? null) as Blob | string | null })
    const total = isBlob ? body.size : size
    if (total !== undefined) init.headers['content-length'] = String(total)
    const chunks = reportProgress(
      (isBlob ? body.stream() : body) as AsyncIterable<Uint8Array>,
      total,
      onProgress,
    )
    // A stream cannot be sent again after a redirect. Unless redirects are ruled out, Node.js keeps all of it in memory.
    return fetch(url, {
      ...init,
      body: chunks,
      duplex: 'half',
      redirect: 'error',
    } as unknown as RequestInit).catch((error: Error) =>
      Promise.reject(explainUploadFailure(error, this.server)),
    )
  }
}

/** Waits for the file of a view. It needs no pause, because the server holds each request for several seconds. */
async function repeatWhilePreparing<T>(attempt: () => Promise<T>): Promise<T> {
  for (;;)
    try {
      return await attempt()
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 'TABLE_PREPARING') throw error
    }
}

/** One request and its answer. It is aborted by the caller's signal, by a time limit, or when it is closed. */
class Exchange {
  readonly #controller = new AbortController()
  readonly signal = this.#controller.signal
  readonly #server: string
  readonly #caller: AbortSignal | undefined
  readonly #abort = (): void => this.#controller.abort()

  constructor(server: string, caller: AbortSignal | undefined) {
    caller?.throwIfAborted()
    caller?.addEventListener('abort', this.#abort)
    this.#server = server
    this.#caller = caller
  }

  /** Rejects with an ApiError, or with the reason of the caller's signal. */
  async wait<T>(step: Promise<T>, limitMs: number | null, reason: () => Error): Promise<T> {
    const timer = limitMs === null ? undefined : setTimeout(() => this.#controller.abort(reason()), limitMs)
    try {
      return await step
    } catch (cause) {
      this.#caller?.throwIfAborted()
      throw cause instanceof ApiError ? cause : networkError(this.#server, cause)
    } finally {
      clearTimeout(timer)
    }
  }

  close(): void {
    this.#caller?.removeEventListener('abort', this.#abort)
    this.#abort()
  }
}

/** Text that is not JSON is returned as it is. */
function parseJson(text: string): unknown {
  try {
    return JSON.parse(text) as unknown
  } catch {
    return text
  }
}
