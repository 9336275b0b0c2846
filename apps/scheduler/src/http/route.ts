import type { AppError, ErrorCode, JsonObject, OwnedKind, Role } from '@celeriac/core'
import type { BodyReader } from '@celeriac/runtime/http'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import type { z } from 'zod'
import type { Caller } from './caller.ts'
import type { ErrorForm } from './error-form.ts'

/**
 * Who may call a route: the least role that is needed, with the scope of that role. `public` answers anyone; `loopback`
 * answers this machine without a token, others as viewers. There is no default: a route that does not say does not compile.
 */
export type Access = 'public' | 'loopback' | Role

/**
 * Whose objects a writing route may change. Most rules name a check in `teams/ownership-rules.ts`, which runs before the
 * handler. `in_handler`: the handler finds the objects, and checks them with its `teamGuard`.
 * `unowned`: the route changes nothing that a team owns. `admin`: it is only for admins of the installation.
 */
export type OwnershipRule =
  | 'dag'
  | 'dag_change'
  | 'run'
  | 'rerun'
  | 'schedule'
  | 'schedule_trigger'
  | 'model'
  | 'task_queue'
  | 'task_retry'
  | 'parked_messages'
  | 'iris'
  | 'in_handler'
  | 'unowned'
  | 'admin'

/**
 * How a route keeps the data of private teams from other callers. Most rules name the object in the URL, which
 * `teams/read-rules.ts` checks before the handler. `filtered`: the handler's `store` and `history` leave those teams out of
 * their lists. `in_handler`: the handler checks what it reads, as with `requireReader`. `shared`: it shows no team's data.
 */
export type ReadRule =
  | 'dag'
  | 'run'
  | 'task'
  | 'schedule'
  | 'dataset'
  | 'model'
  | 'filtered'
  | 'in_handler'
  | 'shared'

/** Names the owned object that an answer, or an item of its page, shows. */
export type Identify = (
  view: Readonly<Record<string, unknown>>,
) => readonly [kind: OwnedKind | undefined, name: unknown]

export interface RouteInput<P, Q, B> {
  readonly params: P
  readonly query: Q
  readonly body: B
  readonly headers: IncomingHttpHeaders
  /** For handlers that take their body as a stream. */
  readonly request: IncomingMessage
  /** Aborts when the answer has ended, or its connection. */
  readonly signal: AbortSignal
  /** Null on public routes, and on loopback. */
  readonly caller: Caller | null
  /** The sender's end of the connection. */
  readonly address: string
  /** The `x-request-id` of the answer. */
  readonly requestId: string
}

/** Of a route that takes changes: what the audit log says when one was made. */
export interface AuditSpec {
  readonly action: string
  /** Explains the action. A test compares it with `docs/reference/operations.md`. */
  readonly text: string
  /** False if the request changed nothing, as in a dry run. Default: true. */
  isChange?(answer: Readonly<Record<string, unknown>>): boolean
  /** Id or name of what was changed. */
  target(params: Readonly<Record<string, unknown>>, answer: Readonly<Record<string, unknown>>): unknown
  /** What else was changed by it. */
  details?(answer: Readonly<Record<string, unknown>>): JsonObject
}

/**
 * What a handler answers. A string body, or bytes, are sent as they are, with the content type of `headers`; a stream chunk by chunk, as
 * fast as the client reads; all else as JSON.
 */
export interface RouteAnswer {
  readonly status: number
  readonly body?: unknown
  /** The team whose objects were changed, for the audit log. */
  readonly team?: string | undefined
  /** The body is sent as JSON text inside of a JSON text: clients of the articles may want it so. */
  readonly isDoubleJson?: boolean
  readonly stream?: AsyncIterable<string | Uint8Array>
  /** Rejects once the caller may no longer read the stream. */
  readonly recheck?: (caller: Caller | null) => Promise<unknown>
  readonly headers?: Readonly<Record<string, string>>
}

export const ok = async (body: Promise<unknown>): Promise<RouteAnswer> => ({ status: 200, body: await body })

/** An answer without `schema` and `contentType` has no body. */
export interface AnswerSpec {
  readonly description: string
  readonly schema?: z.ZodType
  /** Content type of answers that are not JSON. */
  readonly contentType?: string
  /** Other content types that the answer can have, depending on the request. */
  readonly otherTypes?: readonly string[]
  /** Of an answer that is a stream of events: what the data of each kind holds. */
  readonly events?: Readonly<Record<string, z.ZodType>>
  /** What `Location` names, where the answer has one. */
  readonly location?: string
}

/** Chapters of the OpenAPI document. */
export const routeTags = {
  dags: 'DAG documents: check, publish, read. A published version never changes.',
  runs: 'Executions of a DAG version: start, watch, cancel, run again; logs and outputs of their operators.',
  tasks: 'Training and batch predictions, and every run as a task: state, progress, result.',
  history: 'Recorded calls of plain tasks: search, figures, retry and revoke.',
  schedules: 'DAGs and plain tasks that are started at set times, and their history.',
  datasets: 'Files that DAGs read, by name or id (`dataset`).',
  algorithms: 'Available algorithms: manifests with ports and parameters.',
  models: 'Deployed model versions, and synchronous predictions.',
  inference: 'The same predictions through the Open Inference Protocol V2 and MLflow’s scoring protocol.',
  fleet: 'Workers, their connections and the queues as they are now.',
  accounts: 'Users, logins, API tokens, and the audit log.',
  notifications: 'Webhook, e-mail and task notifications about runs, and their targets.',
  articles:
    'The Iris example API, with its own response formats: accounts, the table, training and prediction.',
  service: 'Health, metrics, retention and this document.',
} as const
export type RouteTag = keyof typeof routeTags

/** Request headers that mean something to the route, by name. */
export type HeaderSpec = Readonly<
  Record<string, { readonly description: string; readonly schema: z.ZodType }>
>

/** What was in a URL. */
export interface GivenUrl {
  readonly params: Readonly<Record<string, unknown>>
  readonly query: Readonly<Record<string, unknown>>
}

export interface RouteSpec<P, Q, B, D> {
  /** Other spellings of the path. The OpenAPI document leaves them out. */
  readonly alsoAt?: readonly string[]
  readonly operationId: string
  /** Default: the tag of the route's feature in `api/route-table.ts`. */
  readonly tag?: RouteTag
  readonly summary: string
  /** What the summary has no room for; Markdown. */
  readonly description?: string
  readonly access: Access
  /** Required, unless the route has one of the other properties in `GuardedReads`. */
  readonly reads?: ReadRule
  /** The route changes nothing but returns rows of data, so a token needs the scope `read` besides that of `access`. */
  readonly needsRead?: true
  /** The route changes nothing, but gets a `teamGuard` to find the data sets of the caller's team. */
  readonly needsTeam?: true
  /**
   * Opens the route to prediction tokens, which are refused everywhere else. A function returns the name of the model that
   * the request is about, from the URL as it was given. `any` is for routes that reveal nothing about models.
   */
  readonly predictionTokens?: 'any' | ((given: GivenUrl, deps: D) => unknown)
  readonly params?: z.ZodType<P>
  readonly query?: z.ZodType<Q>
  readonly headers?: HeaderSpec
  readonly body?: BodyReader<B>
  readonly answers: Readonly<Record<number, AnswerSpec>>
  /** Examples for the OpenAPI document, by name of the schema. A schema that several routes use needs only one. */
  readonly examples?: Readonly<Record<string, unknown>>
  /** Codes that this route may answer beyond those that any route may. */
  readonly errors?: readonly ErrorCode[]
  /** What errors look like; default: problem details. */
  readonly errorForm?: ErrorForm
  /**
   * Takes new work in: refused while the platform cannot take any, and given up when the database does not answer; so it
   * may answer STORE_FULL and BROKER_UNAVAILABLE as well.
   */
  readonly takesWork?: boolean
  /** Called so often that it is found without a router; only in the very spelling of its path. @default false */
  readonly isDirect?: boolean
  /** Throws to refuse a request before its body is read: where that costs next to nothing. */
  readonly refuse?: (
    input: NoInfer<Pick<RouteInput<P, Q, B>, 'params' | 'query' | 'headers'>>,
    deps: D,
  ) => void
  /**
   * The error that answers any request now of whoever may use the route, whatever it asks for: given before anything
   * else is looked at, so that refusals leave the machine to those that are answered. Of direct routes alone; path and
   * query are as they were given, not checked yet.
   */
  readonly overload?: (given: GivenUrl, deps: D) => AppError | null
  readonly handle: (input: RouteInput<P, Q, B>, deps: D) => Promise<RouteAnswer> | RouteAnswer
}

interface ReadingSpec {
  /** Adds `team` to the answer when there are several teams. */
  readonly showsOwner?: Identify
}

/** Every method but GET must declare both. There are no defaults. */
interface WritingSpec {
  readonly ownership: OwnershipRule
  /** `in_handler`: the handler or its service records by itself. `no_change`: there is nothing to record. */
  readonly audit: AuditSpec | 'in_handler' | 'no_change'
}

/** A prediction names its model already. An ownership check lets only editors of the team pass, and they are members. */
type GuardedReads =
  | { readonly reads: ReadRule }
  | { readonly access: 'admin' | 'public' }
  | { readonly predictionTokens: unknown }
  | { readonly ownership: Exclude<OwnershipRule, 'unowned' | 'in_handler'> }

type Method = 'get' | 'post' | 'put' | 'patch' | 'delete'

/** A method and a path in OpenAPI form: `GET /api/v1/runs/{id}`. */
type Endpoint = `${Uppercase<Method>} ${string}`

/** A row of the route table, with the types of its input forgotten. `D` is the dependencies that its handler needs. */
export interface Route<D = never>
  extends RouteSpec<unknown, unknown, unknown, D>, ReadingSpec, Partial<WritingSpec> {
  readonly method: Method
  readonly path: string
  readonly errors: readonly ErrorCode[]
}

/** A route with the dependencies of its feature. */
export interface BoundRoute extends Route<object> {
  readonly deps: object
}

/** Ties the schemas of a route to its handler's types. `D` comes from the type of the list that the route is in. */
export function defineRoute<D, E extends Endpoint, P = undefined, Q = undefined, B = undefined>(
  endpoint: E,
  spec: RouteSpec<P, Q, B, NoInfer<D>> &
    GuardedReads &
    (E extends `GET ${string}` ? ReadingSpec : WritingSpec),
): Route<D> {
  const [method = '', path] = endpoint.split(' ')
  return { errors: [], ...spec, method: method.toLowerCase(), path } as unknown as Route<D>
}
