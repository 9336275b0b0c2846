import {
  modelSchema,
  modelStateAnswerSchema,
  modelTrafficBodySchema,
  promoteBodySchema,
  setAliasBodySchema,
  switchQuerySchema,
  type WantedShare,
} from '@celeriac/contracts'
import {
  candidateAlias,
  championAlias,
  shellWord,
  type ModelSummary,
  type Store,
  type TrafficShare,
} from '@celeriac/core'
import { jsonBody } from '@celeriac/runtime/http'
import { describeMismatches, modelStateView, modelView } from '@celeriac/workflows'
import { nameOf } from '../http/caller.ts'
import { defineRoute, type Route } from '../http/route.ts'
import { findFallback, type ModelSwitch, type SwitchRequest } from './model-switch.ts'
import { findModelVersion } from './routes.ts'
import {
  modelAliasParams,
  modelParams,
  modelVersionParams,
  newModelAliasParams,
} from '../http/path-params.ts'

const answers = { 200: { description: 'The updated model', schema: modelStateAnswerSchema } }
const switchErrors = ['NOT_FOUND_MODEL', 'CONFLICT_MODEL_NOT_LOADED', 'CONFLICT_MODEL_CHANGED'] as const
const aliasTarget = ({ name, alias }: Readonly<Record<string, unknown>>) => `${String(name)}@${String(alias)}`
const versionTarget = ({ name, version }: Readonly<Record<string, unknown>>) =>
  `${String(name)}/${String(version)}`

export interface ModelChangeDeps {
  readonly store: Store
  readonly modelSwitch: ModelSwitch
  /** Called after a change to a model's aliases, traffic or versions is stored. */
  readonly modelChanged: (name: string) => void
}

/** All answer what is then; the same change again answers the same. */
export const modelChangeRoutes: readonly Route<ModelChangeDeps>[] = [
  defineRoute('PUT /api/v1/models/{name}/aliases/{alias}', {
    operationId: 'setModelAlias',
    summary: 'Points an alias at a version.',
    access: 'editor',
    ownership: 'model',
    audit: {
      action: 'model.alias_set',
      text: 'an alias was pointed at a version of a model',
      target: aliasTarget,
    },
    params: newModelAliasParams,
    body: jsonBody(setAliasBodySchema),
    query: switchQuerySchema,
    answers,
    errors: [...switchErrors, 'CONFLICT_MODEL_ARCHIVED'],
    examples: { SetModelAliasBody: { version: 2 } },
    handle({ params, body: { version }, query, caller, signal }, deps) {
      return switchModel(
        deps,
        {
          ...params,
          isNow: query.now,
          signal,
          favoured: version,
          findTargets: () => [version],
        },
        () => deps.store.setModelAlias({ ...params, version, actor: nameOf(caller), kind: 'alias_set' }),
      )
    },
  }),
  defineRoute('DELETE /api/v1/models/{name}/aliases/{alias}', {
    operationId: 'removeModelAlias',
    summary: 'Removes an alias; the version is kept.',
    description: 'Without a champion the newest version that is not archived serves.',
    access: 'editor',
    ownership: 'model',
    audit: { action: 'model.alias_remove', text: 'an alias of a model was removed', target: aliasTarget },
    params: modelAliasParams,
    query: switchQuerySchema,
    answers,
    errors: switchErrors,
    handle({ params, query, caller, signal }, deps) {
      const findTargets = async ({ name, aliases, canary, shadow }: ModelSummary) =>
        params.alias === championAlias && championAlias in aliases
          ? [await findFallback(deps.store, name, [canary?.version, shadow?.version])]
          : []
      return switchModel(deps, { ...params, isNow: query.now, signal, findTargets }, () =>
        deps.store.removeModelAlias({ ...params, actor: nameOf(caller) }),
      )
    },
  }),
  defineRoute('POST /api/v1/models/{name}/promote', {
    operationId: 'promoteModel',
    summary: 'Makes a version the champion, which serves requests by default.',
    description: `Defaults to the version that \`${candidateAlias}\` points to. Its share of canary or shadow traffic ends. If the model has no champion, a version that is held with \`needs_consent\` only gets the alias that it was denied, so that later trainings still take over.`,
    access: 'editor',
    ownership: 'model',
    audit: {
      action: 'model.promote',
      text: 'a version of a model was made its champion',
      target: ({ name }) => name,
    },
    params: modelParams,
    body: jsonBody(promoteBodySchema, { optional: true }),
    query: switchQuerySchema,
    answers,
    errors: [...switchErrors, 'CONFLICT_MODEL_ARCHIVED'],
    examples: { PromoteModelBody: { version: 2 } },
    async handle({ params: { name }, body, query, caller, signal }, deps) {
      const wanted = body.version === undefined ? { alias: body.alias ?? candidateAlias } : body
      const version = await versionOf(name, wanted, deps.store)
      const change = { name, alias: championAlias, version, actor: nameOf(caller), kind: 'promoted' } as const
      return switchModel(
        deps,
        {
          name,
          alias: championAlias,
          isNow: query.now,
          signal,
          favoured: version,
          findTargets: () => [version],
        },
        () => deps.store.setModelAlias(change),
      )
    },
  }),
  defineRoute('POST /api/v1/models/{name}/rollback', {
    operationId: 'rollBackModel',
    summary: 'Restores the version that served before. Repeat to go further back.',
    description:
      'Canary traffic ends. A model without a champion gets none: its later versions are held instead.',
    access: 'editor',
    ownership: 'model',
    audit: {
      action: 'model.rollback',
      text: 'the previous champion was restored',
      target: ({ name }) => name,
    },
    params: modelParams,
    query: switchQuerySchema,
    answers,
    errors: [...switchErrors, 'CONFLICT_MODEL_NO_PREVIOUS'],
    async handle({ params: { name }, query, caller, signal }, deps) {
      const findTargets = async () => [(await deps.store.findRollbackVersion(name)) ?? undefined]
      const request = { name, alias: championAlias, isNow: query.now, signal, findTargets }
      const { status, body } = await switchModel(deps, request, () =>
        deps.store.rollbackModel({ name, actor: nameOf(caller) }),
      )
      const restored = (await deps.store.findModelRoute(name))?.primary
      if (restored === undefined || !('objections' in restored.deployment)) return { status, body }
      const warning = `version ${restored.version} was promoted although something spoke against it; roll back again to go further`
      return { status, body: { ...body, warnings: [...(body.warnings ?? []), warning] } }
    },
  }),
  defineRoute('PUT /api/v1/models/{name}/traffic', {
    operationId: 'setModelTraffic',
    summary: 'Sets canary and shadow traffic. An omitted or null value turns it off.',
    description:
      'A share for the champion has no effect. Without a champion, the newest version that has no share answers the remaining requests.',
    access: 'editor',
    ownership: 'model',
    audit: {
      action: 'model.traffic',
      text: 'canary or shadow traffic of a model was set',
      target: ({ name }) => name,
    },
    params: modelParams,
    body: jsonBody(modelTrafficBodySchema),
    query: switchQuerySchema,
    answers,
    errors: [...switchErrors, 'CONFLICT_MODEL_ARCHIVED'],
    examples: {
      ModelTrafficBody: { canary: { version: 2, percent: 10 }, shadow: { alias: 'candidate', percent: 100 } },
    },
    async handle({ params: { name }, body, query, caller, signal }, deps) {
      const canary = await shareOf(name, body.canary, deps.store)
      const shadow = await shareOf(name, body.shadow, deps.store)
      const findTargets = async (before: ModelSummary) => [
        findGrown(canary, before.canary),
        findGrown(shadow, before.shadow),
        championAlias in before.aliases
          ? undefined
          : await findFallback(deps.store, name, [canary?.version, shadow?.version]),
      ]
      return switchModel(
        deps,
        {
          name,
          alias: null,
          isNow: query.now,
          signal,
          favoured: canary?.version,
          findTargets,
        },
        () => deps.store.setModelTraffic({ name, canary, shadow, actor: nameOf(caller) }),
      )
    },
  }),
  ...(['archive', 'restore'] as const).map((verb): Route<ModelChangeDeps> =>
    defineRoute(`POST /api/v1/models/{name}/versions/{version}/${verb}`, {
      operationId: `${verb}ModelVersion`,
      summary:
        verb === 'archive'
          ? 'Archives a version: it is kept, but cannot be served or given an alias.'
          : 'Restores an archived version.',
      access: 'editor',
      ownership: 'model',
      audit: {
        action: `model.${verb}`,
        text:
          verb === 'archive'
            ? 'a version of a model was archived'
            : 'an archived version of a model was restored',
        target: versionTarget,
      },
      params: modelVersionParams,
      answers: { 200: { description: 'The model version', schema: modelSchema } },
      errors: ['NOT_FOUND_MODEL', ...(verb === 'archive' ? (['CONFLICT_MODEL_IN_USE'] as const) : [])],
      async handle({ params, caller }, deps) {
        const model = await deps.store.archiveModelVersion({
          ...params,
          isArchived: verb === 'archive',
          actor: nameOf(caller),
        })
        deps.modelChanged(model.name)
        return { status: 200, body: modelView(model) }
      },
    }),
  ),
  defineRoute('DELETE /api/v1/models/{name}/versions/{version}', {
    operationId: 'deleteModelVersion',
    summary: 'Permanently deletes an archived version. Its number is not reused.',
    description: [
      'Refused while an alias or traffic points to it, a rollback would make it champion again, or an unfinished run created it or',
      'scores with it. Its files are deleted with the artifacts of the run that created it, under the retention policy.',
    ].join('\n'),
    access: 'admin',
    ownership: 'model',
    audit: {
      action: 'model.delete',
      text: 'an archived version of a model was deleted',
      target: versionTarget,
    },
    params: modelVersionParams,
    answers: { 200: { description: 'The deleted version', schema: modelSchema } },
    errors: ['NOT_FOUND_MODEL', 'CONFLICT_MODEL_NOT_ARCHIVED', 'CONFLICT_MODEL_IN_USE'],
    async handle({ params, caller }, deps) {
      const model = await deps.store.deleteModelVersion({ ...params, actor: nameOf(caller) })
      deps.modelChanged(model.name)
      return { status: 200, body: modelView(model) }
    },
  }),
]

/** Lowering the share of a broken version must not wait for it to load. */
const findGrown = (share: TrafficShare | null, before: TrafficShare | null): number | undefined =>
  share !== null && share.percent > (share.version === before?.version ? before.percent : 0)
    ? share.version
    : undefined

/** Loads, commits, and announces a change to the gateways. Warns if the version `favoured` is known to answer wrongly. */
async function switchModel(
  { modelChanged, modelSwitch, store }: ModelChangeDeps,
  { favoured, ...request }: SwitchRequest & { readonly favoured?: number | undefined },
  commit: () => Promise<ModelSummary>,
) {
  const warnings = [...(await modelSwitch.prepare(request))]
  const { name, alias } = request
  const change =
    favoured === undefined || alias !== championAlias
      ? null
      : await store.compareWithServing({ name, version: favoured })
  if (change !== null)
    warnings.push(`${change.message}; to go back: celeriac models rollback ${shellWord(name)}`)
  const summary = await commit()
  modelChanged(summary.name)
  // Without a champion, a canary may have been the serving version until now.
  const trial =
    favoured === undefined || alias !== null
      ? null
      : await store.compareWithServing({ name, version: favoured })
  if (trial !== null)
    warnings.push(`${trial.message}; to end its share: celeriac models traffic ${shellWord(name)} --none`)
  const found =
    favoured === undefined ? null : await store.findModelVersion({ name: summary.name, version: favoured })
  if (found !== null)
    warnings.push(
      ...describeMismatches(found),
      ...(modelView(found).doubts ?? []).map(
        ({ message }) => `version ${found.version} is doubtful: ${message}`,
      ),
    )
  const primary =
    request.alias === null ? (await store.findModelRoute(summary.name))?.primary.version : undefined
  if (primary !== undefined && [summary.canary?.version, summary.shadow?.version].includes(primary))
    warnings.push(
      `the share of version ${primary} has no effect, because it answers all remaining requests; promote another version`,
    )
  return { status: 200, body: { ...modelStateView(summary), ...(warnings.length > 0 && { warnings }) } }
}

async function versionOf(
  name: string,
  wanted: { readonly version?: number | undefined; readonly alias?: string | undefined },
  store: Store,
): Promise<number> {
  return wanted.version ?? (await findModelVersion({ name, alias: wanted.alias }, store)).version
}

async function shareOf(name: string, wanted: WantedShare | null, store: Store): Promise<TrafficShare | null> {
  if (wanted === null) return null
  return { version: await versionOf(name, wanted, store), percent: wanted.percent }
}
