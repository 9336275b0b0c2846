import type { AnswerOf, ArgumentsOf } from './operation-types.ts'
import { operations, type Operation, type OperationSpec } from './operations.ts'

/** A request that has not been sent. It is plain data, so it can also serve as a cache key. */
export interface ApiRequest<Answer = unknown> {
  /** Absent for routes outside `/api/v1`. */
  readonly operation?: Operation
  readonly method: string
  /** Encoded, without the server's own prefix. */
  readonly path: string
  readonly query?: Readonly<Record<string, unknown>>
  /** Sent as JSON, unless `contentType` is set. */
  readonly body?: unknown
  readonly contentType?: string
  /** Only carries the type of the answer; never set. */
  readonly answer?: Answer
}

/** Builds the request from the leading arguments, and returns the remaining ones after it. */
export function buildRequest(operation: Operation, args: readonly unknown[]): [ApiRequest, ...unknown[]] {
  const [route, , more = {}]: OperationSpec = operations[operation]
  const [method = '', template = ''] = route.split(' ')
  const rest = [...args]
  const path = `/api/v1${template.replaceAll(/\{\w+\}/g, () => encodeURIComponent(String(rest.shift())))}`
  const body = more.body && rest.shift()
  const query = ((more.query && rest.shift()) ?? {}) as Record<string, unknown>
  const contentType =
    more.body === 'file' ? 'application/octet-stream' : typeof body === 'string' && more.text
  return [{ operation, method, path, query, body, ...(contentType && { contentType }) }, ...rest]
}

export const mapOperations = (create: (operation: Operation) => unknown): unknown =>
  Object.fromEntries((Object.keys(operations) as Operation[]).map((name) => [name, create(name)]))

/** Describes a call without sending it: `requests.getRun(id)` takes the same arguments as `client.getRun(id)`. */
export const requests = mapOperations(
  (operation) =>
    (...args: unknown[]) =>
      buildRequest(operation, args)[0],
) as { readonly [O in Operation]: (...args: ArgumentsOf<O>) => ApiRequest<AnswerOf<O>> }

/** Omits null and undefined from the query, repeats the name for each item of an array, and writes objects as JSON. */
export function formatUrl(server: string, { path, query = {} }: ApiRequest): string {
  const search = new URLSearchParams()
  for (const [name, value] of Object.entries(query))
    for (const item of [value ?? []].flat())
      search.append(name, typeof item === 'object' ? JSON.stringify(item) : String(item as string))
  return `${server}${path}${search.size === 0 ? '' : `?${search}`}`
}
