import {
  defaultExplainTimeoutS,
  defaultPredictTimeoutS,
  explainQuerySchema,
  maxPredictTimeoutS,
  predictionSchema,
  predictTimeoutSchema,
} from '@celeriac/contracts'
import { leadingAlias } from '@celeriac/core'
import { predictBody, openBody } from '@celeriac/serving'
import { defineRoute, type Route } from '../http/route.ts'
import { modelParams } from '../http/path-params.ts'
import {
  findTimeoutS,
  type PredictDeps,
  gone,
  answerBody,
  modelInPath,
  predictHeaders,
  refusalsByModel,
  stickyKeyOf,
  predictHeaderSpec,
} from './requests.ts'
import { scoringErrors } from './error-forms.ts'
import { modelAddress } from './model-setting.ts'

export const predictRoutes: readonly Route<PredictDeps>[] = [
  defineRoute('POST /api/v1/models/{name}/predict', {
    operationId: 'predict',
    summary: 'Scores rows with a model version, synchronously.',
    description: [
      'Without a version or an alias the model’s route decides: its champion (else its newest version), or the canary',
      'for its share of the requests. The response says which one it was, also in the headers `x-model-version` and',
      '`x-route`; `Server-Timing` holds the milliseconds spent waiting (`queue`), scoring (`compute`) and in all (`total`).',
      'The header `x-prediction-warnings` repeats the codes and inputs of `warnings`.',
    ].join('\n'),
    access: 'viewer',
    ownership: 'unowned',
    audit: 'no_change',
    predictionTokens: modelInPath,
    isDirect: true,
    params: modelParams,
    query: explainQuerySchema,
    headers: {
      ...predictHeaderSpec,
      'X-Request-Timeout': {
        description: `Timeout in seconds, after which the response is 504. Default ${defaultPredictTimeoutS}, at most 60.`,
        schema: predictTimeoutSchema,
      },
    },
    body: predictBody,
    answers: { 200: { description: 'One prediction per row, in order', schema: predictionSchema } },
    errors: [...scoringErrors, 'VALIDATION_NOT_EXPLAINABLE'],
    ...refusalsByModel,
    examples: {
      PredictBody: { rows: [{ mean_radius: 11.42, mean_texture: 20.38 }] },
      Predictions: {
        model: { name: 'breast-cancer', version: 2, alias: null },
        route: 'primary',
        predictions: [{ predict_result: 'malignant', predict_probability: 0.996_351 }],
      },
    },
    async handle({ params: { name }, query, body, headers, request, requestId }, deps) {
      // The deadline counts from the request's arrival: finding the model is part of the caller's wait.
      const startedAt = deps.clock.now()
      const stickyKey = stickyKeyOf(headers)
      const deadlineFor = (timeoutS: number | undefined, defaultS = defaultPredictTimeoutS): number =>
        startedAt + (findTimeoutS(headers, [query.timeout, timeoutS]) ?? defaultS) * 1_000
      const address = modelAddress(name, query.version, query.alias)
      const { predictions } = deps
      const opened = openBody(
        body,
        (head) => ({ head, asked: { rows: head.rows, columns: head.columns ?? null } }),
        { address, deadlineAt: deadlineFor(maxPredictTimeoutS) },
        predictions,
      )
      const { head, asked } = opened instanceof Promise ? await opened : opened
      const explain = query.explain === true || head.explain === true
      const answer = await predictions.predict({
        // An object that begins with a spread and then gains keys is slow to make and to read (ADR 0017).
        deadlineAt: deadlineFor(head.timeout, explain ? defaultExplainTimeoutS : defaultPredictTimeoutS),
        explain,
        signal: gone(request),
        stickyKey,
        strict: query.strict,
        requestId,
        ...address,
        ...asked,
      })
      const { model, route } = answer
      return {
        status: 200,
        headers: predictHeaders(answer, deps.clock.now() - startedAt),
        body: answerBody(answer, {
          model: { name: model.name, version: model.version, alias: leadingAlias(model.aliases) },
          route,
          predictions: answer.predictions,
          ...(answer.warnings && { warnings: [...answer.warnings] }),
        }),
      }
    },
  }),
]
