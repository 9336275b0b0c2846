import type { RunView, TaskView } from '@celeriac/contracts/http'
import { followRun, waitForRun, waitForTask } from './follow.ts'
import type { ArgumentsOf, ResultOf } from './operation-types.ts'
import { operations, type Operation, type OperationSpec } from './operations.ts'
import { buildRequest, formatUrl, mapOperations, type ApiRequest } from './requests.ts'
import { Transport, type CallOptions, type ClientOptions } from './transport.ts'

export interface Page<Item> {
  readonly items: readonly Item[]
  readonly next_cursor: string | null
}

type Methods = {
  readonly [O in Operation]: (...args: [...ArgumentsOf<O>, options?: CallOptions]) => ResultOf<O>
}
type WaitOptions = Pick<CallOptions, 'signal'>

/** One method for each operation of the HTTP API, named after its OpenAPI id. Failures are `ApiError`s. */
export interface Client extends Methods {
  /** The scheduler's URL, without a trailing slash. */
  readonly server: string
  /** Sends a request that has a JSON answer. */
  readonly send: <Answer>(request: ApiRequest<Answer>, options?: CallOptions) => Promise<Answer>
  /** The URL of a request, for example for a download link. */
  readonly urlOf: (request: ApiRequest) => string
  /** Yields the items of a list, and fetches each page when it is needed. */
  readonly paginate: <Item>(request: ApiRequest<Page<Item>>, options?: CallOptions) => AsyncGenerator<Item>
  /** Yields a run whenever it changes; the last value is final and complete. Outlasts an outage of one minute. */
  readonly followRun: (id: string, options?: WaitOptions) => AsyncGenerator<RunView>
  /** Resolves when the run has ended, in whichever state. */
  readonly waitForRun: (id: string, options?: WaitOptions) => Promise<RunView>
  /** Resolves when a training, batch prediction or other task has ended, in whichever state. */
  readonly waitForTask: (id: string, options?: WaitOptions) => Promise<TaskView>
}

/** Creates a client. It sends nothing until it is called, and needs no closing. */
export function createClient(options: ClientOptions): Client {
  const transport = new Transport(options)
  return {
    ...(mapOperations((operation) => createMethod(transport, operation)) as Methods),
    server: transport.server,
    send: (request, call) => transport.send(request, call),
    urlOf: (request) => formatUrl(transport.server, request),
    async *paginate(request, call) {
      for (let { query = {} } = request; ;) {
        const { items, next_cursor: cursor } = await transport.send({ ...request, query }, call)
        yield* items
        // Lists without pages, such as the pools, have no `next_cursor`.
        if (typeof cursor !== 'string') return
        query = { ...query, cursor }
      }
    },
    followRun: (id, call) => followRun(transport, id, call?.signal),
    waitForRun: (id, call) => waitForRun(transport, id, call?.signal),
    waitForTask: (id, call) => waitForTask(transport, id, call?.signal),
  }
}

function createMethod(transport: Transport, operation: Operation): (...args: unknown[]) => unknown {
  const [, answer, more]: OperationSpec = operations[operation]
  return (...args) => {
    const [request, options] = buildRequest(operation, args) as [ApiRequest, CallOptions?]
    if (more?.events === true) return flatten(transport.readEvents(request, options))
    return answer === 'file' ? transport.read(request, options) : transport.send(request, options)
  }
}

async function* flatten<T>(batches: AsyncIterable<readonly T[]>): AsyncGenerator<T> {
  for await (const batch of batches) yield* batch
}
