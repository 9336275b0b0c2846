import { deploymentArchive, findDeploymentFiles, type ArtifactLayout } from '@celeriac/artifacts'
import {
  modelChangePageSchema,
  modelPageSchema,
  modelQuerySchema,
  modelRouteSchema,
  modelSchema,
  pageQuerySchema,
  modelsQuerySchema,
  type ModelView,
} from '@celeriac/contracts'
import {
  AppError,
  type ModelRoute,
  type ModelSummary,
  type ModelVersionRecord,
  type Store,
} from '@celeriac/core'
import { modelChangeView, modelRouteView, modelView } from '@celeriac/workflows'
import { given, pageView } from '../http/page-view.ts'
import { requireReadableCode } from '../dags/viewer-secrets.ts'
import { attachment } from '../http/attachment.ts'
import { defineRoute, type Route } from '../http/route.ts'
import { modelParams, modelVersionParams } from '../http/path-params.ts'
import { modelAddress } from '../predict/model-setting.ts'
import type { ModelSwitch } from './model-switch.ts'

export interface ModelDeps {
  readonly modelSwitch: ModelSwitch
  readonly store: Store
  readonly artifacts: ArtifactLayout
}

export const modelRoutes: readonly Route<ModelDeps>[] = [
  defineRoute('GET /api/v1/models', {
    operationId: 'listModels',
    reads: 'filtered',
    summary: 'Lists model versions, newest first.',
    access: 'viewer',
    showsOwner: ({ name }) => ['model', name],
    query: modelsQuerySchema,
    answers: { 200: { description: 'A page of model versions', schema: modelPageSchema } },
    async handle({ query }, { store }) {
      return { status: 200, body: pageView(await store.listModelVersions(given(query)), modelView) }
    },
  }),
  defineRoute('GET /api/v1/models/{name}', {
    operationId: 'getModel',
    reads: 'model',
    summary: 'A model version: by number, by alias, or the newest.',
    access: 'viewer',
    showsOwner: ({ name }) => ['model', name],
    params: modelParams,
    query: modelQuerySchema,
    answers: { 200: { description: 'The model version', schema: modelSchema } },
    errors: ['NOT_FOUND_MODEL'],
    async handle({ params, query }, { store }) {
      return { status: 200, body: await describeVersion({ ...params, ...query }, store) }
    },
  }),
  defineRoute('GET /api/v1/models/{name}/versions/{version}', {
    operationId: 'getModelVersion',
    reads: 'model',
    summary: 'A model version with its lineage.',
    access: 'viewer',
    showsOwner: ({ name }) => ['model', name],
    params: modelVersionParams,
    answers: { 200: { description: 'The model version', schema: modelSchema } },
    errors: ['NOT_FOUND_MODEL'],
    async handle({ params }, { store }) {
      return { status: 200, body: await describeVersion(params, store) }
    },
  }),
  defineRoute('GET /api/v1/models/{name}/versions/{version}/download', {
    operationId: 'downloadModelVersion',
    reads: 'model',
    summary: 'The files of a model version: description, model, transforms, scorer, sample.',
    description:
      'One folder, `<name>-<version>`. `model.joblib` is a pickle: load it only where you trust who trained it.',
    access: 'viewer',
    params: modelVersionParams,
    answers: { 200: { description: 'A compressed tar archive', contentType: 'application/gzip' } },
    errors: ['NOT_FOUND_MODEL', 'AUTH_FORBIDDEN'],
    async handle({ params, caller }, { store, artifacts }) {
      const model = await findModelVersion(params, store)
      const files = await findDeploymentFiles(model, artifacts)
      await requireReadableCode(caller, files, store)
      const title = `${model.name}-${model.version}`
      return {
        status: 200,
        headers: {
          'content-type': 'application/gzip',
          'content-disposition': attachment(`${title}.tar.gz`),
        },
        stream: deploymentArchive(title, files),
      }
    },
  }),
  defineRoute('GET /api/v1/models/{name}/route', {
    operationId: 'getModelRoute',
    reads: 'model',
    summary: "Returns the model's aliases, and how requests without a version are routed.",
    access: 'viewer',
    params: modelParams,
    answers: { 200: { description: 'Aliases and traffic', schema: modelRouteSchema } },
    errors: ['NOT_FOUND_MODEL'],
    async handle({ params: { name } }, { store, modelSwitch }) {
      const { summary, route } = await summaryAndRoute(name, store)
      const more = {
        rollback_version: (await store.findRollbackVersion(name)) ?? undefined,
        loading: modelSwitch.progressOf(name),
      }
      return { status: 200, body: { ...modelRouteView(summary, route), ...more } }
    },
  }),
  defineRoute('GET /api/v1/models/{name}/changes', {
    operationId: 'listModelChanges',
    reads: 'model',
    summary: "Lists a model's history, newest first.",
    access: 'viewer',
    params: modelParams,
    query: pageQuerySchema,
    answers: { 200: { description: 'A page of changes', schema: modelChangePageSchema } },
    errors: ['NOT_FOUND_MODEL'],
    async handle({ params: { name }, query }, { store }) {
      await requireModel(name, store)
      const page = await store.listModelChanges({ name, ...given(query) })
      return { status: 200, body: pageView(page, modelChangeView) }
    },
  }),
]

export interface ModelVersionName {
  readonly name: string
  readonly version?: number | undefined
  readonly alias?: string | undefined
}

/** Throws NOT_FOUND_MODEL. */
export async function findModelVersion(
  { name, version, alias }: ModelVersionName,
  store: Store,
): Promise<ModelVersionRecord> {
  const model = await store.findModelVersion(modelAddress(name, version, alias))
  if (model !== null) return model
  throw new AppError('NOT_FOUND_MODEL', 'there is no such model or model version', {
    details: { name, version: version ?? null, alias: alias ?? null },
  })
}

async function describeVersion(name: ModelVersionName, store: Store): Promise<ModelView> {
  const model = await findModelVersion(name, store)
  const outcomes = await store.findRunOutcomes({ runIds: [model.runId], maxOperators: 0 })
  const commit = outcomes.get(model.runId)?.commit
  const against = await store.compareWithServing(model)
  return {
    ...modelView(model),
    ...(commit !== undefined && { commit }),
    ...(against && { against_serving: against }),
  }
}

async function requireModel(name: string, store: Store): Promise<ModelSummary> {
  const summary = await store.findModel(name)
  if (summary !== null) return summary
  throw new AppError('NOT_FOUND_MODEL', 'there is no such model', { details: { name } })
}

/** Of the same moment, unless the model changes faster than it can be read. */
async function summaryAndRoute(
  name: string,
  store: Store,
): Promise<{ readonly summary: ModelSummary; readonly route: ModelRoute | null }> {
  let summary = await requireModel(name, store)
  for (let tries = 1; ; tries += 1) {
    const route = await store.findModelRoute(name)
    if (route === null || route.revision === summary.revision || tries === mostTries)
      return { summary, route }
    summary = await requireModel(name, store)
  }
}

const mostTries = 5
