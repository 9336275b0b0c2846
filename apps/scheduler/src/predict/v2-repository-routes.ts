import {
  v2IndexBodySchema,
  v2IndexSchema,
  v2RepositoryAnswerSchema,
  v2RepositoryBodySchema,
  v2StatisticsSchema,
  type V2Index,
} from '@celeriac/contracts'
import { AppError, type ModelVersionRecord, type Store } from '@celeriac/core'
import { checkInput, type BodyReader } from '@celeriac/runtime/http'
import {
  parseLenientJson,
  readProtocolBody,
  v2StatisticsView,
  type ModelHealth,
  type ModelMemory,
  type PredictionCounts,
} from '@celeriac/serving'
import type { z } from 'zod'
import { defineRoute, type Route } from '../http/route.ts'
import { addressOf, v2ModelParams, v2Route, withAndWithoutVersion } from './v2-paths.ts'
import type { PredictDeps } from './requests.ts'

export interface RepositoryDeps extends PredictDeps {
  readonly store: Store
  readonly modelHealth: Pick<ModelHealth, 'findFaults'>
  readonly modelMemory: Pick<ModelMemory, 'load' | 'unload'>
  readonly predictionCounts: Pick<PredictionCounts, 'of'>
}

const pageSize = 200
/** Such bodies hold a flag or nothing. */
const maxRepositoryBytes = 65_536
/** Versions in one answer, at most: the newest. */
const mostVersions = 10_000

/** The clients of the protocol send such bodies without a type, and without a byte too. */
const repositoryBody = <S extends z.ZodType>(schema: S): BodyReader<z.output<S>> => ({
  content: { 'application/json': schema },
  required: false,
  async read(request, times) {
    const bytes = await readProtocolBody(request, times, {
      accepted: ['application/json', ''],
      maxBytes: maxRepositoryBytes,
    })
    return checkInput(schema, bytes.length === 0 ? {} : parseLenientJson(bytes), 'body')
  },
})

const memoryRoute = (verb: 'load' | 'unload', operationId: string, summary: string): Route<RepositoryDeps> =>
  defineRoute(`POST /v2/repository/models/{name}/${verb}`, {
    ...v2Route,
    operationId,
    summary,
    access: 'editor',
    ownership: 'model',
    audit: {
      action: `model.${verb}`,
      text:
        verb === 'load'
          ? 'predict workers were asked to load a model'
          : 'predict workers were asked to drop a model from memory',
      target: ({ name }) => name,
    },
    params: v2ModelParams,
    body: repositoryBody(v2RepositoryBodySchema),
    answers: { 200: { description: 'The workers were notified', schema: v2RepositoryAnswerSchema } },
    errors: [
      'NOT_FOUND_MODEL',
      ...(verb === 'load' ? (['CONFLICT_MODEL_HELD'] as const) : []),
      'BROKER_UNAVAILABLE',
      'PREDICT_SHED',
    ],
    examples: {
      InferenceRepositoryBody: { parameters: { unload_dependents: false } },
      InferenceRepositoryAnswer: {},
    },
    async handle({ params }, deps) {
      await deps.modelMemory[verb](params.name)
      return { status: 200, body: {} }
    },
  })

const exampleNoTime = { count: 0, ns: 0 }

/** The repository and statistics extensions of the Open Inference Protocol. */
export const inferenceRepositoryRoutes: readonly Route<RepositoryDeps>[] = [
  defineRoute('POST /v2/repository/index', {
    ...v2Route,
    operationId: 'v2Index',
    reads: 'filtered',
    summary: 'Lists model versions, by name and number.',
    access: 'viewer',
    ownership: 'unowned',
    audit: 'no_change',
    body: repositoryBody(v2IndexBodySchema),
    answers: { 200: { description: 'The versions', schema: v2IndexSchema } },
    examples: {
      InferenceIndexBody: { ready: true },
      InferenceIndex: [{ name: 'breast-cancer', version: '2', state: 'READY', reason: '' }],
    },
    async handle({ body }, deps) {
      const index = await indexOf(deps)
      return { status: 200, body: index.filter(({ state }) => body.ready !== true || state === 'READY') }
    },
  }),
  memoryRoute(
    'load',
    'v2Load',
    'Makes all predict workers load and warm up the versions that serve the model.',
  ),
  memoryRoute(
    'unload',
    'v2Unload',
    'Makes all predict workers unload the model from memory. The next request loads it again.',
  ),
  defineRoute('GET /v2/models/stats', {
    ...v2Route,
    operationId: 'v2AllStatistics',
    reads: 'filtered',
    summary: 'Requests, rows and times of all model versions, since this scheduler started.',
    access: 'viewer',
    answers: { 200: { description: 'The statistics', schema: v2StatisticsSchema } },
    examples: {
      InferenceStatistics: {
        model_stats: [
          {
            name: 'breast-cancer',
            version: '2',
            last_inference: 1_795_229_400_000,
            inference_count: 2,
            execution_count: 1,
            inference_stats: {
              success: { count: 1, ns: 1_204_000 },
              fail: exampleNoTime,
              queue: { count: 1, ns: 310_000 },
              compute_input: exampleNoTime,
              compute_infer: { count: 1, ns: 42_000 },
              compute_output: exampleNoTime,
              cache_hit: exampleNoTime,
              cache_miss: exampleNoTime,
            },
            batch_stats: [],
          },
        ],
      },
    },
    async handle(_input, deps) {
      return { status: 200, body: statistics(await versionsOf({}, deps), deps) }
    },
  }),
  ...withAndWithoutVersion<RepositoryDeps>(({ path, params, suffix }) =>
    defineRoute(`GET ${path}/stats`, {
      ...v2Route,
      operationId: `v2Statistics${suffix}`,
      reads: 'model',
      summary: 'Requests, rows and times of a model, since this scheduler started.',
      access: 'viewer',
      params,
      answers: { 200: { description: 'The statistics', schema: v2StatisticsSchema } },
      errors: [
        'NOT_FOUND_MODEL',
        ...(suffix === ''
          ? []
          : (['CONFLICT_MODEL_ARCHIVED', 'TASK_ARTIFACT_NOT_FOUND', 'PREDICT_SHED'] as const)),
      ],
      async handle({ params: place }, deps) {
        const address = addressOf(place)
        const isOne = (address.version ?? address.alias) !== undefined
        const versions = isOne
          ? [(await deps.predictions.describe(address)).model]
          : await versionsOf({ name: address.name }, deps)
        if (versions.length === 0)
          throw new AppError('NOT_FOUND_MODEL', 'there is no such model', { details: { name: address.name } })
        return { status: 200, body: statistics(versions, deps) }
      },
    }),
  ),
]

/** Versions by name, then number. */
async function versionsOf(
  filter: { readonly name?: string },
  { store }: Pick<RepositoryDeps, 'store'>,
): Promise<readonly ModelVersionRecord[]> {
  const versions: ModelVersionRecord[] = []
  let cursor: string | null = null
  do {
    const page = await store.listModelVersions({
      ...filter,
      limit: pageSize,
      ...(cursor === null ? {} : { cursor }),
    })
    versions.push(...page.items)
    cursor = page.cursor
  } while (cursor !== null && versions.length < mostVersions)
  return versions.toSorted(byNameAndVersion)
}

type Named = Pick<ModelVersionRecord, 'name' | 'version'>

const byNameAndVersion = (a: Named, b: Named): number =>
  a.name < b.name ? -1 : a.name > b.name ? 1 : a.version - b.version

async function indexOf({
  store,
  modelHealth,
}: Pick<RepositoryDeps, 'store' | 'modelHealth'>): Promise<V2Index> {
  const versions = await store.listModelVersionHeads(mostVersions)
  const faults = await modelHealth.findFaults(versions.filter(({ isArchived }) => !isArchived))
  return versions.toSorted(byNameAndVersion).map(({ name, version, uri, isArchived }) => {
    const reason = isArchived ? 'archived' : (faults.get(uri) ?? '')
    return { name, version: String(version), state: reason === '' ? 'READY' : 'UNAVAILABLE', reason }
  })
}

const statistics = (versions: readonly ModelVersionRecord[], { predictionCounts }: RepositoryDeps) => ({
  model_stats: versions.map((model) =>
    v2StatisticsView(model, predictionCounts.of(model.name, model.version)),
  ),
})
