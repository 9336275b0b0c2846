import { AppError, isRole } from '@celeriac/core'
import { hasArrived } from '@celeriac/runtime/http'
import type { Intake } from '@celeriac/workflows'
import type { IncomingMessage, RequestListener } from 'node:http'
import { isIP } from 'node:net'
import { ConsoleFiles } from './console-files.ts'
import type { Caller } from '../http/caller.ts'
import {
  errorSender,
  requestBeginner,
  sendAnswer,
  sendOverload,
  sendEmpty,
  type FactualResponse,
  type TransportDeps,
} from '../http/answer-sender.ts'
import { createGate, createGlance } from '../accounts/gate.ts'
import { formOfPath } from '../predict/error-forms.ts'
import { stripBasePath } from '../http/base-path.ts'
import { createCors } from '../http/cors.ts'
import { directRoutes, RouteMatch } from '../http/direct-routes.ts'
import { OverloadQueue } from '../http/overload-queue.ts'
import { guardedStream } from '../http/guarded-stream.ts'
import { allowedMethods, methodNotAllowed, routesByPath } from '../http/methods.ts'
import { withRequestSpans } from '../http/request-span.ts'
import type { RouteAnswer, RouteInput, Route } from '../http/route.ts'
import { bindRoutes, type Wiring } from './route-table.ts'
import type { Accounts } from '../accounts/accounts.ts'
import type { AuditTrail } from '../accounts/audit-trail.ts'
import express, { type ErrorRequestHandler } from 'express'
import { withTeams, type OwnershipDeps } from '../teams/with-teams.ts'

/** Dependencies of the steps that requests pass before and after their handlers. */
export interface PipelineDeps extends TransportDeps, OwnershipDeps {
  readonly accounts: Pick<Accounts, 'authenticator' | 'audit' | 'teams'>
  readonly intake: Pick<Intake, 'watch' | 'require'>
  /** Origins whose pages may use the API, or `*`. */
  readonly corsOrigins: readonly string[]
  /** Whether `X-Forwarded-For` comes from a proxy of ours. */
  readonly isBehindProxy: boolean
  /** Empty, or such as `/celeriac`. Routes and their `Location` headers are written without it. */
  readonly basePath: string
}

/**
 * Serves the route table. Each request passes, in this order: request id → gate
 * (who may call) → path, query and body schemas → handler → answer; whatever is thrown on the way becomes an answer in
 * one place, RFC 9457 unless the route has another form. A path that is not in the table needs a token too, so that the
 * table cannot be probed.
 */
export function createApi(deps: PipelineDeps, wiring: Wiring): RequestListener {
  const routes = bindRoutes(wiring).map((route) => withTeams(route, deps))
  const app = express()
  app.disable('x-powered-by')
  app.disable('etag')
  const { basePath } = deps
  const pass = createGate(deps.accounts.authenticator, deps.isBehindProxy, basePath)
  const glance = createGlance(deps.accounts.authenticator)
  const routesOf = routesByPath(routes)
  const serveUntraced = async (
    match: RouteMatch,
    request: IncomingMessage,
    response: FactualResponse,
    known: Caller | null = null,
  ): Promise<void> => {
    const { route } = match
    response.locals.route = route.path
    response.locals.errorForm = route.errorForm
    const caller = known ?? (await pass(request, route.access, match))
    const exchange = new Exchange(request, response, caller, deps)
    const answered = prefixLocation(await answer(match, exchange), basePath)
    const { stream } = answered
    if (stream === undefined || caller === null) return sendAnswer(answered, exchange)
    // It may last longer than the right to it.
    const passAgain = () => pass(request, route.access, match).then(answered.recheck)
    const guard = { pass: passAgain, clock: deps.clock }
    await sendAnswer({ ...answered, stream: guardedStream(stream, guard) }, exchange)
  }

  const serve = withRequestSpans(serveUntraced)
  const sendError = errorSender(deps)
  const begin = requestBeginner(deps)
  app.use((request, response, next) => {
    begin(request, response as FactualResponse)
    next()
  })
  for (const route of routes) {
    const paths = [route.path, ...(route.alsoAt ?? [])].map(expressPath)
    app[route.method](paths, async (request, response) => {
      const { params, query } = request
      const match = new RouteMatch(route, params, { ...query })
      await serve(match, request, response as unknown as FactualResponse)
    })
  }
  const consoleFiles = new ConsoleFiles(basePath)
  app.use(async (request, response) => {
    const known = routesOf(request.path)
    if (known.length === 0 && (await consoleFiles.answer(request, response))) return
    const open = known.find(({ access }) => !isRole(access))
    response.locals['errorForm'] = known[0]?.errorForm ?? formOfPath(request.path)
    await pass(request, open?.access ?? 'anyone')
    const { method, path } = request
    if (known.length === 0) {
      const hint = basePath === '' ? '' : `; the server's URL must end in ${basePath}`
      throw new AppError('NOT_FOUND_ROUTE', `there is no such route${hint}`, { details: { method, path } })
    }
    const allow = allowedMethods(known)
    if (method !== 'OPTIONS') {
      response.set('allow', allow)
      throw methodNotAllowed(method, allow)
    }
    sendEmpty(response as unknown as FactualResponse, 204, { allow })
  })
  // Express tells it by its four parameters.
  app.use(((thrown, request, response, _next) => {
    // A path that cannot be decoded was never given to its route.
    if (response.locals['route'] === undefined)
      response.locals['errorForm'] ??= routesOf(request.path)[0]?.errorForm
    return sendError(thrown, request, response as FactualResponse)
  }) as ErrorRequestHandler)

  const matchDirect = directRoutes(routes)
  const overloads = new OverloadQueue()
  const cors = createCors(deps.corsOrigins)
  return (request, response) => {
    if (cors(request, response)) {
      response.writeHead(204).end()
      return
    }
    if (basePath !== '') request.url = stripBasePath(request.url ?? '/', basePath)
    const match = matchDirect(request)
    if (match === null) {
      app(request, response)
      return
    }
    const factual = Object.assign(response, { locals: {} })
    begin(request, factual)
    const proceed = (known: Caller | null): void => {
      serve(match, request, factual, known).catch((thrown: unknown) => sendError(thrown, request, factual))
    }
    if (match.route.overload === undefined) proceed(null)
    // A small body has arrived by then: no need to wait for one that nobody will look at.
    else
      queueMicrotask(() => {
        // Who is not known goes the long way, and is told so there.
        const known = glance(request, match)
        const isTold = known !== null && hasArrived(request)
        const overload = isTold ? match.route.overload?.(match.given, match.route.deps) : null
        if (overload === undefined || overload === null) proceed(known)
        else overloads.add(() => sendOverload(overload, match.route, factual))
      })
  }
}

/** One request and its answer. */
class Exchange {
  readonly request: IncomingMessage
  readonly response: FactualResponse
  readonly caller: Caller | null
  readonly deps: PipelineDeps
  #ended: AbortController | null = null

  constructor(
    request: IncomingMessage,
    response: FactualResponse,
    caller: Caller | null,
    deps: PipelineDeps,
  ) {
    this.request = request
    this.response = response
    this.caller = caller
    this.deps = deps
  }

  /** Aborts when the answer has ended, or its connection. Made for those who ask: most handlers do not. */
  get signal(): AbortSignal {
    if (this.#ended === null) {
      const ended = new AbortController()
      this.#ended = ended
      if (this.response.closed) ended.abort()
      else this.response.once('close', () => ended.abort())
    }
    return this.#ended.signal
  }
}

type CheckedInput = RouteInput<unknown, unknown, unknown>

/** This is a class because a literal with a getter defines the getter anew for each request. */
class HandlerInput implements CheckedInput {
  readonly params: unknown
  readonly query: unknown
  readonly body: unknown
  readonly address: string
  readonly request: IncomingMessage
  readonly headers: IncomingMessage['headers']
  readonly caller: Caller | null
  readonly #exchange: Exchange

  constructor(exchange: Exchange, read: Pick<CheckedInput, 'params' | 'query' | 'body' | 'address'>) {
    this.params = read.params
    this.query = read.query
    this.body = read.body
    this.address = read.address
    this.request = exchange.request
    this.headers = exchange.request.headers
    this.caller = exchange.caller
    this.#exchange = exchange
  }

  get signal(): AbortSignal {
    return this.#exchange.signal
  }

  get requestId(): string {
    return this.#exchange.response.locals.requestId ?? ''
  }
}

async function answer(match: RouteMatch, exchange: Exchange): Promise<RouteAnswer> {
  const { route } = match
  const { params, query } = match.input
  const { request, caller, deps } = exchange
  route.refuse?.({ params, query, headers: request.headers }, route.deps)
  if (route.takesWork === true) await deps.intake.require()
  const body = route.body === undefined ? undefined : await route.body.read(request, deps.times)
  const address = clientAddress(request, deps.isBehindProxy)
  const input = new HandlerInput(exchange, { params, query, body, address })
  if (route.takesWork !== true && typeof route.audit !== 'object') return route.handle(input, route.deps)
  const { requestId } = exchange.response.locals
  // Routes that change something log the id of their request.
  const handle = async (): Promise<RouteAnswer> => route.handle(input, { requestId, ...route.deps })
  const answered = await (route.takesWork === true ? deps.intake.watch(handle()) : handle())
  await recordChange(route, { params, answered, caller, address }, deps.accounts.audit)
  return answered
}

function prefixLocation(answered: RouteAnswer, basePath: string): RouteAnswer {
  const location = answered.headers?.['location']
  if (location?.startsWith('/') !== true) return answered
  return { ...answered, headers: { ...answered.headers, location: basePath + location } }
}

/** `{id}` of the table is `:id` of Express. */
const expressPath = (path: string): string => path.replaceAll(/\{(\w+)\}/g, ':$1')

interface Change {
  readonly params: unknown
  readonly answered: RouteAnswer
  readonly caller: Caller | null
  readonly address: string
}

/** Puts what a route has changed into the audit log, before the answer is sent. Refused requests have changed nothing. */
async function recordChange(
  { audit }: Route,
  { params, answered, caller, address }: Change,
  trail: AuditTrail,
): Promise<void> {
  if (typeof audit !== 'object') return
  const answer = fieldsOf(answered.body)
  if (audit.isChange?.(answer) === false) return
  const target = audit.target(fieldsOf(params), answer)
  await trail.record({
    caller,
    address,
    action: audit.action,
    text: audit.text,
    team: answered.team,
    target: typeof target === 'string' || typeof target === 'number' ? String(target) : null,
    details: audit.details?.(answer) ?? {},
  })
}

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}

/**
 * Where a request comes from. Behind a proxy of ours the last address of `X-Forwarded-For` is the one that the proxy saw;
 * those before it are what the client says. Without such a proxy anybody could write the header, and it is not read.
 */
function clientAddress(request: IncomingMessage, isBehindProxy: boolean): string {
  const own = request.socket.remoteAddress ?? 'unknown'
  if (!isBehindProxy) return own
  const header = request.headers['x-forwarded-for']
  const last = [header].flat().at(-1)?.split(',').at(-1)?.trim() ?? ''
  return isIP(last) === 0 ? own : last
}
