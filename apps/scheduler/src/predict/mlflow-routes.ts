import {
  mlflowAnswerSchema,
  mlflowQuerySchema,
  predictQuerySchema,
  type MlflowMethod,
  type Prediction,
} from '@celeriac/contracts'
import type { Logger } from '@celeriac/runtime'
import { fieldProblem, invalidInput } from '@celeriac/runtime/http'
import {
  csvRows,
  invocationBody,
  type Invocation,
  invocationRows,
  type LargeBody,
  openBody,
  type AskedRows,
  classNamesOf,
  probabilitiesOf,
  type ModelAddress,
  type PredictAnswer,
} from '@celeriac/serving'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { isDeepStrictEqual } from 'node:util'
import { mlflowErrorForm, scoringErrors } from './error-forms.ts'
import { defineRoute, type GivenUrl, type Route, type RouteAnswer } from '../http/route.ts'
import { modelParams } from '../http/path-params.ts'
import {
  predictHeaderSpec,
  timeoutSOf,
  gone,
  answerBody,
  modelInPath,
  predictHeaders,
  refusalsByModel,
  stickyKeyOf,
  type PredictDeps,
} from './requests.ts'
import { modelAddress } from './model-setting.ts'

const statusRoute = { errorForm: mlflowErrorForm, access: 'public' } as const
const invocationRoute = {
  errorForm: mlflowErrorForm,
  description:
    'The body has exactly one of `dataframe_split`, `dataframe_records`, `instances` and `inputs`, or it is CSV with a header.',
  access: 'viewer',
  headers: predictHeaderSpec,
  body: invocationBody,
  answers: { 200: { description: 'One prediction per row, in order', schema: mlflowAnswerSchema } },
  errors: scoringErrors,
  isDirect: true,
} as const
const plain = { 'content-type': 'text/plain; charset=utf-8' }

export interface MlflowDeps extends PredictDeps {
  readonly logger: Logger
  readonly version: string
  /** The model that `/invocations` uses when the request names none. */
  readonly invocationsModel: ModelAddress | null
}

const modelInQuery = ({ query }: GivenUrl, { invocationsModel }: MlflowDeps): unknown =>
  query['model'] ?? invocationsModel?.name

/** These routes answer as MLflow's scoring server does. */
export const mlflowRoutes: readonly Route<MlflowDeps>[] = [
  defineRoute('POST /invocations', {
    ...invocationRoute,
    operationId: 'invocations',
    summary: 'Scores rows with the default model or the one specified, like MLflow’s scoring server.',
    ownership: 'unowned',
    audit: 'no_change',
    query: mlflowQuerySchema,
    predictionTokens: modelInQuery,
    overload: (given, deps) => {
      const name = modelInQuery(given, deps)
      return typeof name === 'string' ? deps.predictions.overload(name) : null
    },
    refuse: ({ query: { model: name, timeout }, headers }, { predictions, invocationsModel }) => {
      const asked = name ?? invocationsModel?.name
      if (asked !== undefined) predictions.refuse(asked, timeoutSOf(headers, timeout) * 1_000)
    },
    examples: {
      InvocationBody: {
        dataframe_split: { columns: ['mean_radius', 'mean_texture'], data: [[11.42, 20.38]] },
      },
      InvocationAnswer: { predictions: ['malignant'] },
    },
    handle(
      { query: { model: name, version, alias, timeout, strict }, body, headers, request, requestId },
      deps,
    ) {
      const address = name === undefined ? deps.invocationsModel : modelAddress(name, version, alias)
      if (address === null)
        throw invalidInput('the request does not specify a model', [
          fieldProblem('query.model', 'expected a model name, because CELERIAC_INVOCATIONS_MODEL is not set'),
        ])
      return invoke(address, { body, headers, request, requestId, strict, timeoutS: timeout }, deps)
    },
  }),
  defineRoute('POST /api/v1/models/{name}/invocations', {
    ...invocationRoute,
    operationId: 'invokeModel',
    summary: 'Scores rows with a model, like MLflow’s scoring server.',
    ownership: 'unowned',
    audit: 'no_change',
    predictionTokens: modelInPath,
    params: modelParams,
    query: predictQuerySchema,
    ...refusalsByModel,
    handle(
      { params: { name }, query: { version, alias, timeout, strict }, body, headers, request, requestId },
      deps,
    ) {
      return invoke(
        modelAddress(name, version, alias),
        { body, headers, request, requestId, strict, timeoutS: timeout },
        deps,
      )
    },
  }),
  ...(['/ping', '/health'] as const).map((path) =>
    defineRoute(`GET ${path}`, {
      ...statusRoute,
      operationId: path === '/ping' ? 'mlflowPing' : 'mlflowHealth',
      summary: 'Liveness check. Returns a line break, like MLflow’s scoring server.',
      answers: { 200: { description: 'Alive', contentType: 'text/plain' } },
      handle: () => ({ status: 200, headers: plain, body: '\n' }),
    }),
  ),
  defineRoute('GET /version', {
    ...statusRoute,
    operationId: 'mlflowVersion',
    summary: 'Returns the Celeriac version, in place of MLflow’s.',
    answers: { 200: { description: 'The version', contentType: 'text/plain' } },
    handle: (_input, { version }) => ({ status: 200, headers: plain, body: version }),
  }),
]

interface InvocationCall {
  readonly body: Invocation | LargeBody<Invocation>
  readonly headers: IncomingHttpHeaders
  readonly request: IncomingMessage
  readonly requestId: string
  readonly strict: boolean | undefined
  readonly timeoutS?: number | undefined
}

async function invoke(
  address: ModelAddress,
  { body, headers, request, requestId, strict, timeoutS }: InvocationCall,
  deps: MlflowDeps,
): Promise<RouteAnswer> {
  const startedAt = deps.clock.now()
  const stickyKey = stickyKeyOf(headers)
  const deadlineAt = startedAt + timeoutSOf(headers, timeoutS) * 1_000
  const service = deps.predictions
  const readSmall = async (small: Invocation): Promise<AskedRows> => {
    if ('csv' in small)
      return { head: {}, asked: csvRows(small.csv, (await service.describe(address)).signature) }
    const { params, instances, inputs } = small.json
    const wanted = (instances ?? inputs) && (await service.describe(address)).signature.inputs
    return { head: { params }, asked: invocationRows(small.json, wanted) }
  }
  const place = { address, deadlineAt }
  const { head, asked } = await openBody(body, readSmall, place, service)
  const answer = await service.predict({
    deadlineAt,
    requestId,
    strict,
    signal: gone(request),
    ...address,
    ...asked,
    ...(stickyKey === undefined ? {} : { stickyKey }),
  })
  const ownMethod = answer.model.deployment['predict_fn'] === 'predict_proba' ? 'predict_proba' : 'predict'
  const { method = ownMethod, ...ignored } = head.params ?? {}
  requireDefaults(head.params ?? {}, answer)
  warnOfIgnored(Object.keys(ignored), deps)
  return {
    status: 200,
    headers: predictHeaders(answer, deps.clock.now() - startedAt),
    body: answerBody(answer, { predictions: predictionsFor(method, answer) }),
  }
}

/** A `python_function` model always gets the defaults of its params, so another value would be silently lost. */
function requireDefaults(params: Readonly<Record<string, unknown>>, { model }: PredictAnswer): void {
  const defaults = (model.deployment['predict_params'] ?? {}) as Readonly<Record<string, unknown>>
  const problems = Object.entries(defaults)
    .filter(([name, value]) => Object.hasOwn(params, name) && !isDeepStrictEqual(params[name], value))
    .map(([name, value]) =>
      fieldProblem(`body.params.${name}`, `expected its default, ${JSON.stringify(value)}`),
    )
  if (problems.length > 0) throw invalidInput('a model is served with the defaults of its params', problems)
}

/** When each interface warned last. */
const warnedAt = new WeakMap<MlflowDeps, number>()
const warnEveryMs = 60_000

/** As MLflow's server does it, but one line a minute: clients send the same with each request. */
function warnOfIgnored(names: readonly string[], deps: MlflowDeps): void {
  const now = deps.clock.now()
  if (names.length === 0 || now - (warnedAt.get(deps) ?? -Infinity) < warnEveryMs) return
  warnedAt.set(deps, now)
  deps.logger.warn(
    { params: names.slice(0, 20) },
    'parameters that mean nothing to a model here were ignored',
  )
}

/** As scikit-learn's methods of these names. */
function predictionsFor(method: MlflowMethod, { predictions, model }: PredictAnswer): readonly unknown[] {
  if (method === 'predict') return predictions.map((prediction) => prediction['predict_result'])
  const [first] = predictions
  if (first?.['probabilities'] === undefined)
    throw invalidInput('the model has no such method', [
      fieldProblem('body.params.method', 'predict_proba is for classifiers; this model only has predict'),
    ])
  const classes = classNamesOf(model.deployment, first)
  return predictions.map((prediction: Prediction) => probabilitiesOf(prediction, classes))
}
