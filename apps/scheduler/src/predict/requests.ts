import {
  defaultPredictTimeoutS,
  predictQuerySchema,
  predictTimeoutSchema,
  textSchema,
} from '@celeriac/contracts'
import type { AppError, Clock } from '@celeriac/core'
import { fieldProblem, invalidInput } from '@celeriac/runtime/http'
import { encodeWarnings, type PredictAnswer, type PredictService } from '@celeriac/serving'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { z } from 'zod'
import type { HeaderSpec, GivenUrl } from '../http/route.ts'
import { LongJson } from '../http/json-in-turns.ts'

export interface PredictDeps {
  readonly predictions: PredictService
  readonly clock: Clock
}

const stickyKeySchema = textSchema(200)

interface RequestHead {
  readonly params: { readonly name: string }
  readonly query: { readonly timeout?: number | undefined }
  readonly headers: IncomingHttpHeaders
}

export const modelInPath = ({ params }: GivenUrl): unknown => params['name']

/** Routes with the name of a model in their path shed load in this way, before they read a body. */
export const refusalsByModel = {
  overload: ({ params: { name } }: GivenUrl, { predictions }: PredictDeps): AppError | null =>
    predictions.overload(String(name)),
  refuse: ({ params, query, headers }: RequestHead, { predictions }: PredictDeps): void =>
    predictions.refuse(params.name, timeoutSOf(headers, query.timeout) * 1_000),
}

/** The query of routes that take nothing else: what they do not know means nothing. */
export const inferQuery = z.object(predictQuerySchema.shape).pick({ timeout: true, strict: true })

/**
 * Seconds that a caller waits: the shortest of the header `X-Request-Timeout` and whatever else says so; the default when
 * nothing does. Throws VALIDATION_BODY_INVALID.
 */
export const timeoutSOf = (
  headers: IncomingHttpHeaders,
  ...others: readonly (number | undefined)[]
): number => findTimeoutS(headers, others) ?? defaultPredictTimeoutS

/** The same without the default. */
export function findTimeoutS(
  { 'x-request-timeout': header }: IncomingHttpHeaders,
  others: readonly (number | undefined)[],
): number | null {
  let shortest = header === undefined ? Infinity : secondsOf(header)
  for (const other of others) if (other !== undefined && other < shortest) shortest = other
  return shortest === Infinity ? null : shortest
}

function secondsOf(header: unknown): number {
  const timeout = predictTimeoutSchema.safeParse(header)
  if (timeout.success) return timeout.data
  throw invalidInput('the header X-Request-Timeout is not valid', [
    fieldProblem('headers.X-Request-Timeout', 'expected seconds, from 0.001 to 60'),
  ])
}

/** Headers of requests for predictions, the same in every protocol. */
export const predictHeaderSpec: HeaderSpec = {
  'X-Request-Timeout': {
    description: `Timeout in seconds, after which the response is 504. Default ${defaultPredictTimeoutS}, at most 60. If several are given, the shortest applies.`,
    schema: predictTimeoutSchema,
  },
  'X-Sticky-Key': {
    description: 'Requests with the same key take the same side of a canary split. Default: random.',
    schema: stickyKeySchema,
  },
}

/** Whether the caller has gone. Asked now and then; an AbortSignal for every request would cost more than it saves. */
export const gone = ({ socket }: IncomingMessage): { readonly aborted: boolean } => new SocketSignal(socket)

/** This is a class because a literal with a getter defines the getter anew for each request. */
class SocketSignal {
  readonly #socket: IncomingMessage['socket']

  constructor(socket: IncomingMessage['socket']) {
    this.#socket = socket
  }

  get aborted(): boolean {
    return this.#socket.destroyed
  }
}

/** Headers of an answer, the same in every protocol. `totalMs` is the time since the request arrived. */
export const predictHeaders = (
  { model, route, timing, warnings }: Omit<PredictAnswer, 'predictions'>,
  totalMs: number,
): Readonly<Record<string, string>> => ({
  'x-model-version': String(model.version),
  'x-route': route,
  'server-timing': `queue;dur=${ms(timing.queueMs)}, compute;dur=${ms(timing.computeMs)}, total;dur=${ms(totalMs)}`,
  ...(warnings && { 'x-prediction-warnings': encodeWarnings(warnings) }),
})

/** The body of an answer; one of many rows is written in pieces. */
export const answerBody = ({ predictions }: Pick<PredictAnswer, 'predictions'>, body: unknown): unknown =>
  predictions.length > 32 && !(body instanceof Uint8Array) ? new LongJson(body) : body

const ms = (duration: number): number => Math.max(0, Math.round(duration * 1_000) / 1_000)

/** The header `X-Sticky-Key`. Throws VALIDATION_BODY_INVALID. */
export function stickyKeyOf(headers: IncomingHttpHeaders): string | undefined {
  const given = headers['x-sticky-key']
  if (given === undefined) return undefined
  const key = stickyKeySchema.safeParse(given)
  if (key.success) return key.data
  throw invalidInput('the header X-Sticky-Key is not valid', [
    fieldProblem('headers.X-Sticky-Key', 'expected a single line of 1 to 200 characters'),
  ])
}
