/** PGlite runs PostgreSQL in single-user mode, which has no autovacuum. This applies autovacuum's default thresholds. */
import type { PGlite } from '@electric-sql/pglite'
import { setImmediate as nextTurn } from 'node:timers/promises'

/** A crash resets the statistics, so a table of some size with no recorded vacuum is due as well. */
const dueTables = `
  select s.relid::regclass::text as name
  from pg_stat_user_tables s join pg_class c on c.oid = s.relid
  where s.n_dead_tup > 50 + 0.2 * greatest(c.reltuples, 0)
     or s.n_mod_since_analyze > 50 + 0.1 * greatest(c.reltuples, 0)
     or (s.last_vacuum is null and pg_relation_size(c.oid) > 65536)`

/** Vacuums and analyzes the tables that are due. Other statements run between two tables. */
export async function vacuumDueTables(client: PGlite, shouldContinue: () => boolean): Promise<void> {
  await client.query('select pg_stat_force_next_flush()')
  const { rows } = await client.query<{ name: string }>(dueTables)
  for (const { name } of rows) {
    await nextTurn()
    if (!shouldContinue()) return
    await client.exec(`vacuum (analyze) ${name}`)
  }
}
