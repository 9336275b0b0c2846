import { and, eq, gte, lt, ne, sql } from 'drizzle-orm'
import type { Operation } from '../../database.ts'
import { driftCounts, modelVersions } from '../../schema/index.ts'

export const saveDriftCounts: Operation<'saveDriftCounts'> = async (
  database,
  { name, version, writer, slice, counts, oldestSlice },
) => {
  await database.query(async (db) => {
    // The lock keeps the version from being deleted between this look-up and the foreign key's check.
    await db.execute(sql`
      insert into ${driftCounts} (name, version, slice, writer, counts)
      select name, version, ${slice}::integer, ${writer}::uuid, ${JSON.stringify(counts)}::text::jsonb
      from ${modelVersions} where name = ${name} and version = ${version} for key share
      on conflict (name, version, slice, writer) do update set counts = excluded.counts`)
    await db.delete(driftCounts).where(lt(driftCounts.slice, oldestSlice))
  })
}

export const listDriftCounts: Operation<'listDriftCounts'> = async (
  database,
  { name, version, oldestSlice, exceptWriter },
) => {
  return database.query((db) =>
    db
      .select({ slice: driftCounts.slice, counts: driftCounts.counts })
      .from(driftCounts)
      .where(
        and(
          eq(driftCounts.name, name),
          eq(driftCounts.version, version),
          gte(driftCounts.slice, oldestSlice),
          exceptWriter === null ? undefined : ne(driftCounts.writer, exceptWriter),
        ),
      ),
  )
}
