import type { DeploymentWrite, Instant, ModelVersionRecord } from '@celeriac/core'

/** Registers a model version as `commit_batch` does: once for each attempt, and it takes over its alias. */
export function registerModelVersion(
  models: Map<string, ModelVersionRecord[]>,
  { runId, attempt, deployment }: DeploymentWrite,
  operatorId: string,
  createdAt: Instant,
): void {
  const text = (key: string): string | null => {
    const value = deployment[key]
    return typeof value === 'string' && value !== '' ? value : null
  }
  const name = text('name') ?? operatorId
  const versions = models.get(name) ?? []
  models.set(name, versions)
  if (
    versions.some(
      (each) => each.operatorId === operatorId && each.runId === runId && each.attempt === attempt,
    )
  )
    return
  const alias = text('alias')
  versions.forEach((each, index) => {
    if (alias !== null && each.aliases.includes(alias)) versions[index] = { ...each, aliases: [] }
  })
  const uri = text('model_uri') ?? ''
  const version = versions.length + 1
  const aliases = alias === null ? [] : [alias]
  const [archivedAt, createdBy] = [null, null]
  versions.push({
    name,
    version,
    aliases,
    runId,
    operatorId,
    attempt,
    uri,
    deployment,
    createdAt,
    archivedAt,
    createdBy,
  })
}
