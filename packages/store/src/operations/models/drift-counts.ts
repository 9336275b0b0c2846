import { and, eq, gte, lt, ne, sql } from 'drizzle-orm'
import type { ModelRegistry } from '@celeriac/core'
import type { Database } from '../../database.ts'
import { driftCounts, modelVersions } from '../../schema/index.ts'

export async function saveDriftCounts(
  database: Database,
  { name, version, writer, slice, counts, oldestSlice }: Parameters<ModelRegistry['saveDriftCounts']>[0],
): Promise<void> {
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

export async function listDriftCounts(
  database: Database,
  { name, version, oldestSlice, exceptWriter }: Parameters<ModelRegistry['listDriftCounts']>[0],
): ReturnType<ModelRegistry['listDriftCounts']> {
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
