import {
  modelSchema,
  type ModelChangeView,
  type ModelRouteView,
  type ModelStateView,
  type ModelView,
} from '@celeriac/contracts'
import {
  leadingAlias,
  type JsonObject,
  type JsonValue,
  type ModelChange,
  type ModelRoute,
  type ModelSummary,
  type ModelVersionRecord,
} from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'

/** `deployment` is what the deploying operator said; what most want to know is lifted out for reading. */
export function modelView(model: ModelVersionRecord): ModelView {
  const { metrics, signature, serving, threshold } = model.deployment
  const check = modelSchema.shape.serving_check.safeParse(model.deployment['serving_check']).data
  const doubts = modelSchema.shape.doubts.safeParse(model.deployment['doubts']).data ?? []
  const important = modelSchema.shape.important_columns.safeParse(model.deployment['important_columns']).data
  return {
    name: model.name,
    version: model.version,
    alias: leadingAlias(model.aliases),
    aliases: [...model.aliases],
    run_id: model.runId,
    operator_id: model.operatorId,
    attempt: model.attempt,
    uri: model.uri,
    metrics: objectOf(metrics) ?? {},
    signature: signature ?? null,
    ...(typeof threshold === 'number' && { threshold }),
    serving: objectOf(serving),
    ...(check !== undefined && { serving_check: check }),
    ...(doubts.length > 0 && { doubts }),
    ...(important !== undefined && { important_columns: important }),
    deployment: model.deployment,
    created_at: isoOf(model.createdAt),
    created_by: model.createdBy,
    archived_at: model.archivedAt === null ? null : isoOf(model.archivedAt),
  }
}

/** One warning for each finding of the serving check by which this version is known to answer wrongly. */
export const describeMismatches = (model: ModelVersionRecord): string[] =>
  (modelView(model).serving_check?.findings ?? [])
    .filter((finding) => finding.is_mismatch)
    .map(({ message }) => `version ${model.version} failed its serving check: ${message}`)

function objectOf(value: JsonValue | undefined): Record<string, unknown> | null {
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value)
  return isObject ? { ...(value as JsonObject) } : null
}

export const modelStateView = ({
  name,
  revision,
  latestVersion,
  aliases,
  canary,
  shadow,
}: ModelSummary): ModelStateView => ({
  name,
  revision,
  latest_version: latestVersion,
  aliases: { ...aliases },
  canary,
  shadow,
})

/** Traffic as it takes effect: a share of the version that serves anyway is none. */
export function modelRouteView(summary: ModelSummary, route: ModelRoute | null): ModelRouteView {
  const shareOf = (role: 'canary' | 'shadow') => {
    const share = route?.[role] ?? null
    return share === null ? null : { version: share.version.version, percent: share.percent }
  }
  const canary = shareOf('canary')
  const primary =
    route === null ? null : { version: route.primary.version, percent: 100 - (canary?.percent ?? 0) }
  return { ...modelStateView(summary), canary, shadow: shareOf('shadow'), primary }
}

export const modelChangeView = (change: ModelChange): ModelChangeView => ({
  revision: change.revision,
  kind: change.kind,
  version: change.version,
  alias: change.alias,
  previous_version: change.previousVersion,
  traffic: change.traffic,
  actor: change.actor,
  at: isoOf(change.at),
})
