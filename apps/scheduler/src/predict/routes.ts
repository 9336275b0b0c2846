import {
  defaultPredictTimeoutS,
  maxPredictTimeoutS,
  predictionSchema,
  predictQuerySchema,
  predictTimeoutSchema,
  textSchema,
  fieldProblem,
  invalidInput,
} from '@celeriac/contracts'
import { AppError, leadingAlias } from '@celeriac/core'
import { type PredictAnswer, predictBody, openBody } from '@celeriac/serving'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import type { ApiDeps } from '../api/api-deps.ts'
import { LongJson } from '../http/json-in-turns.ts'
import { defineRoute, type GivenUrl, type Route } from '../http/route.ts'
import { modelParams } from '../http/path-params.ts'
import { timeoutSOf } from './requests.ts'

const stickyKeySchema = textSchema(200)

interface RequestHead {
  readonly params: { readonly name: string }
  readonly query: { readonly timeout?: number | undefined }
  readonly headers: IncomingHttpHeaders
}

/** Routes with the name of a model in their path shed load in this way, before they read a body. */
export const refusalsByModel = {
  overload: ({ params: { name } }: GivenUrl, { predictions }: ApiDeps): AppError | null =>
    predictions?.overload(String(name)) ?? null,
  refuse: ({ params, query, headers }: RequestHead, { predictions }: ApiDeps): void =>
    predictions?.refuse(params.name, timeoutSOf(headers, query.timeout) * 1_000),
}

export const predictRoutes: readonly Route[] = [
  defineRoute({
    method: 'post',
    path: '/api/v1/models/{name}/predict',
    operationId: 'predict',
    tag: 'models',
    summary: 'Scores rows with a model version, synchronously.',
    description: [
      'Without a version or an alias the model’s route decides: its champion (else its newest version), or the canary',
      'for its share of the requests. The response says which one it was, also in the headers `x-model-version` and',
      '`x-route`; `Server-Timing` holds the milliseconds spent waiting (`queue`), scoring (`compute`) and in all (`total`).',
    ].join('\n'),
    access: 'viewer',
    isDirect: true,
    params: modelParams,
    query: predictQuerySchema,
    headers: {
      'X-Request-Timeout': {
        description: `Timeout in seconds, after which the response is 504. Default ${defaultPredictTimeoutS}, at most 60.`,
        schema: predictTimeoutSchema,
      },
      'X-Sticky-Key': {
        description: 'Requests with the same key take the same side of a canary split. Default: random.',
        schema: stickyKeySchema,
      },
    },
    body: predictBody,
    answers: { 200: { description: 'One prediction per row, in order', schema: predictionSchema } },
    errors: [
      'NOT_FOUND_MODEL',
      'CONFLICT_MODEL_ARCHIVED',
      'TASK_ARTIFACT_NOT_FOUND',
      'VALIDATION_ROW_INVALID',
      'PREDICT_DEADLINE',
      'PREDICT_SHED',
    ],
    ...refusalsByModel,
    async handle({ params: { name }, query, body, headers, request }, deps) {
      // The deadline counts from the request's arrival: finding the model is part of the caller's wait.
      const startedAt = deps.clock.now()
      const { version, alias } = query
      const stickyKey = stickyKeyOf(headers)
      const deadlineFor = (timeoutS: number | undefined): number =>
        startedAt + timeoutSOf(headers, query.timeout, timeoutS) * 1_000
      const address = {
        name,
        ...(version === undefined ? {} : { version }),
        ...(alias === undefined ? {} : { alias }),
      }
      const predictions = predictionsOf(deps)
      const opened = openBody(
        body,
        (head) => ({ head, asked: { rows: head.rows, columns: head.columns ?? null } }),
        { address, deadlineAt: deadlineFor(maxPredictTimeoutS) },
        predictions,
      )
      const { head, asked } = opened instanceof Promise ? await opened : opened
      const answer = await predictions.predict({
        // An object that begins with a spread and then gains keys is slow to make and to read (ADR 0017).
        deadlineAt: deadlineFor(head.timeout),
        signal: gone(request),
        ...address,
        ...asked,
        ...(stickyKey === undefined ? {} : { stickyKey }),
      })
      const { model, route } = answer
      return {
        status: 200,
        headers: predictHeaders(answer, deps.clock.now() - startedAt),
        body: answerBody(answer, {
          model: { name: model.name, version: model.version, alias: leadingAlias(model.aliases) },
          route,
          predictions: answer.predictions,
        }),
      }
    },
  }),
]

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

/** Throws PREDICT_SHED where nothing serves predictions. */
export function predictionsOf({ predictions }: ApiDeps): NonNullable<ApiDeps['predictions']> {
  if (predictions !== undefined) return predictions
  throw new AppError('PREDICT_SHED', 'nothing serves predictions in this installation')
}

/** Headers of an answer, the same in every protocol. `totalMs` is the time since the request arrived. */
export const predictHeaders = (
  { model, route, timing }: Pick<PredictAnswer, 'model' | 'route' | 'timing'>,
  totalMs: number,
): Readonly<Record<string, string>> => ({
  'x-model-version': String(model.version),
  'x-route': route,
  'server-timing': `queue;dur=${ms(timing.queueMs)}, compute;dur=${ms(timing.computeMs)}, total;dur=${ms(totalMs)}`,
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
