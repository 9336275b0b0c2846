import { and, desc, eq, getTableColumns, isNull, sql } from 'drizzle-orm'
import type { Operation } from '../../database.ts'
import { epochMs } from '../../schema/columns.ts'
import { modelDays, models, modelVersions } from '../../schema/index.ts'
import { modelNotFound } from './model-summary.ts'

const { isWithdrawn: _isWithdrawn, ...storedColumns } = getTableColumns(modelDays)
const dayColumns = { ...storedColumns, measuredAt: epochMs(modelDays.measuredAt) }

export const findPredictionLog: Operation<'findPredictionLog'> = async (database, name) => {
  const [found] = await database.query((db) =>
    db.select({ log: models.predictionLog }).from(models).where(eq(models.name, name)),
  )
  return found?.log ?? null
}

/** The audit log records the change. The model's history does not, because released clients know all of its kinds. */
export const setPredictionLog: Operation<'setPredictionLog'> = async (database, name, predictionLog) => {
  const changed = await database.query((db) =>
    db
      .update(models)
      .set({ predictionLog, revision: sql`${models.revision} + 1` })
      .where(eq(models.name, name))
      .returning({ name: models.name }),
  )
  if (changed.length === 0) throw modelNotFound({ name })
}

export const listModelDays: Operation<'listModelDays'> = async (database, { name, version, limit }) =>
  database.query((db) =>
    db
      .select(dayColumns)
      .from(modelDays)
      .where(
        and(eq(modelDays.name, name), version === undefined ? undefined : eq(modelDays.version, version)),
      )
      .orderBy(desc(modelDays.day), desc(modelDays.version))
      .limit(limit),
  )

export const listLatestModelDays: Operation<'listLatestModelDays'> = async (database, limit) => {
  const { name, version, day } = modelDays
  const isServing = sql<boolean>`(pin_model(${name}) ->> 'version')::int is not distinct from ${version}`
  // The recursion takes one entry of `model_days_labelled` for each version, however many days it has.
  const isLatest = sql`model_days.ctid = any(array(
    with recursive latest as (
      (select ctid as place, name, version from model_days where labels > 0 and not is_withdrawn order by 2 desc, 3 desc, day desc limit 1)
      union all
      select n.* from latest l cross join lateral (
        select d.ctid, d.name, d.version from model_days d
        where d.labels > 0 and not d.is_withdrawn and (d.name, d.version) < (l.name, l.version)
        order by 2 desc, 3 desc, d.day desc limit 1
      ) n
    ) select place from latest
  ))`
  return database.query((db) =>
    db
      .select({ ...dayColumns, isServing })
      .from(modelDays)
      .innerJoin(modelVersions, and(eq(modelVersions.name, name), eq(modelVersions.version, version)))
      .where(and(isLatest, isNull(modelVersions.archivedAt)))
      .orderBy(desc(day), name, desc(version))
      .limit(limit),
  )
}
