/** Follows runs and tasks until they end. Runs use their event stream, and polling while the server offers none. */
import type { RunView, TaskView } from '@celeriac/contracts/http'
import { ApiError } from './api-error.ts'
import { requests, type ApiRequest } from './requests.ts'
import { hasTaskEnded, isFinalRun, withEvents } from './run-state.ts'
import type { Transport } from './transport.ts'

const pollMs = 250
/** Large runs make large answers: never spend more than about a fifth of the time on asking. */
const restFactor = 4
/** A server that restarts is back within this time; the run does not depend on it. */
const patienceMs = 60_000
/** A stream that was refused or broke off is asked for again after this time. */
const streamAgainMs = 5_000

export async function* followRun(
  transport: Transport,
  id: string,
  signal?: AbortSignal,
): AsyncGenerator<RunView> {
  const poller = new Poller(transport, requests.getRun(id), signal)
  let streamAt = 0
  for (;;) {
    const askedAt = Date.now()
    try {
      if (askedAt >= streamAt) {
        streamAt = Infinity
        for await (const run of streamRun(transport, id, signal)) {
          poller.reachedAt = Date.now()
          if (!isFinalRun(run.state)) yield run
        }
      }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      // After any other error this server has no streams, or the request below reports the cause.
      if (isUnavailable(error)) streamAt = Date.now() + streamAgainMs
    }
    // Also after the stream's end, because events omit outputs, earlier attempts and tracebacks.
    const run = await poller.read()
    if (run !== null) yield run
    if (run !== null && isFinalRun(run.state)) return
    await poller.rest(askedAt)
  }
}

export async function waitForRun(transport: Transport, id: string, signal?: AbortSignal): Promise<RunView> {
  let last!: RunView
  for await (const run of followRun(transport, id, signal)) last = run
  return last
}

export async function waitForTask(transport: Transport, id: string, signal?: AbortSignal): Promise<TaskView> {
  const poller = new Poller(transport, requests.getTask(id), signal)
  for (;;) {
    const askedAt = Date.now()
    const task = await poller.read()
    if (task !== null && hasTaskEnded(task)) return task
    await poller.rest(askedAt)
  }
}

async function* streamRun(transport: Transport, id: string, signal?: AbortSignal): AsyncGenerator<RunView> {
  let run: RunView | undefined
  for await (const events of transport.readEvents(requests.watchRun(id), { signal })) {
    run ??= events.find((event) => event.event === 'snapshot')?.data
    if (run !== undefined) yield (run = withEvents(run, events))
    if (events.some(({ event }) => event === 'end')) return
  }
  throw new ApiError(0, { code: 'NETWORK', detail: 'the event stream was interrupted' })
}

const isUnavailable = (error: unknown): boolean =>
  error instanceof ApiError && ([0, 502, 503, 504].includes(error.status) || error.code === 'AUTH_THROTTLED')

class Poller<Answer> {
  reachedAt = Date.now()
  readonly #send: () => Promise<Answer>
  readonly #signal: AbortSignal | undefined

  constructor(transport: Transport, request: ApiRequest<Answer>, signal: AbortSignal | undefined) {
    this.#send = () => transport.send(request, { signal })
    this.#signal = signal
  }

  /** Null while the server is unavailable. Throws once that has lasted for `patienceMs`. */
  async read(): Promise<Answer | null> {
    try {
      const answer = await this.#send()
      this.reachedAt = Date.now()
      return answer
    } catch (error) {
      if (!isUnavailable(error) || Date.now() - this.reachedAt > patienceMs) throw error
      return null
    }
  }

  rest(askedAt: number): Promise<void> {
    const ms = Math.max(pollMs, Math.min((Date.now() - askedAt) * restFactor, streamAgainMs))
    return pause(ms, this.#signal)
  }
}

/** Resolves after `ms`, or as soon as the signal aborts. @internal */
export const pause = (ms: number, signal: AbortSignal | undefined): Promise<void> =>
  new Promise((resolve) => {
    if (signal?.aborted === true) return resolve()
    const end = (): void => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', end)
      resolve()
    }
    const timer = setTimeout(end, ms)
    signal?.addEventListener('abort', end)
  })
