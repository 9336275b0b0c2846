import { and, eq, sql } from 'drizzle-orm'
import type { ModelRoute, OperatorWarning } from '@celeriac/core'
import type { Operation } from '../../database.ts'
import { models, modelVersions } from '../../schema/index.ts'
import { modelVersionColumns } from './model-versions.ts'

/** In one statement: a route never shows the champion of one moment beside the canary of another. */
export const findModelRoute: Operation<'findModelRoute'> = async (database, name) => {
  const chosen = sql`lateral (
    select 'primary' as role, null::float8 as percent, find_serving_version(${models.name}) as version
    union all
    select t.role, t.percent, t.version from model_traffic t where t.name = ${models.name}
  ) c`
  const rows = await database.query((db) =>
    db
      .select({
        role: sql<'primary' | 'canary' | 'shadow'>`c.role`,
        percent: sql<number | null>`c.percent`,
        revision: models.revision,
        log: models.predictionLog,
        version: modelVersionColumns,
      })
      .from(models)
      .innerJoin(chosen, sql`true`)
      .innerJoin(
        modelVersions,
        and(eq(modelVersions.name, models.name), eq(modelVersions.version, sql`c.version`)),
      )
      .where(eq(models.name, name)),
  )
  const of = (role: string) => rows.find((row) => row.role === role)
  const primary = of('primary')
  if (primary === undefined) return null
  const shareOf = (role: 'canary' | 'shadow'): ModelRoute['canary'] => {
    const row = of(role)
    // A share of the primary itself means nothing.
    if (row === undefined || row.version.version === primary.version.version) return null
    return { version: row.version, percent: row.percent ?? 0 }
  }
  return {
    name,
    revision: primary.revision,
    primary: primary.version,
    canary: shareOf('canary'),
    shadow: shareOf('shadow'),
    ...(primary.log !== null && { log: primary.log }),
  }
}

export const compareWithServing: Operation<'compareWithServing'> = async (database, { name, version }) => {
  const [found] = await database.query((db) =>
    db
      .select({ warning: sql<OperatorWarning | null>`compare_with_serving(model_versions)` })
      .from(modelVersions)
      .where(and(eq(modelVersions.name, name), eq(modelVersions.version, sql`${version}::bigint`))),
  )
  return found?.warning ?? null
}
