import { eq, getTableColumns, sql } from 'drizzle-orm'
import { poolDefaults, builtInPoolNames, type LockHolder, type Pool } from '@celeriac/core'
import type { Operation } from '../database.ts'
import { pools } from '../schema/index.ts'

const { pausedAt: _pausedAt, team: _team, ...settings } = getTableColumns(pools)

export const listPools: Operation<'listPools'> = (database) => {
  return database.query((db) => db.select(settings).from(pools))
}

export const savePools: Operation<'savePools'> = (database, changes, team) => {
  // Rows are locked in the order of their names, so that two imports cannot deadlock.
  const ordered = changes.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  return database.transaction(async (db) => {
    const saved: Pool[] = []
    for (const change of ordered) {
      const isPaused = change.maxRunning === 0
      const pausedAt = isPaused
        ? sql`case when ${pools.maxRunning} = 0 then ${pools.pausedAt} else now() end`
        : null
      const rows = await db
        .insert(pools)
        .values({
          ...poolDefaults(change.name),
          ...change,
          ...(!builtInPoolNames.includes(change.name) && { team }),
          pausedAt: isPaused ? sql`now()` : null,
        })
        .onConflictDoUpdate({
          target: pools.name,
          set: { ...change, ...(change.maxRunning !== undefined && { pausedAt }) },
        })
        .returning(settings)
      saved.push(...rows)
    }
    return saved
  })
}

export const deletePool: Operation<'deletePool'> = async (database, name) => {
  const deleted = await database.query((db) => db.delete(pools).where(eq(pools.name, name)).returning())
  return deleted.length > 0
}

const advance = { name: 'advance_lock', text: 'select advance_lock($1, $2::json, $3::text[], $4) as holder' }

export const advanceLock: Operation<'advanceLock'> = async (database, { name, added, released, keepMs }) => {
  const values = [name, JSON.stringify(added), released, keepMs]
  return (await database.call<{ holder: LockHolder | null }>(advance, values))[0]?.holder ?? null
}

const holders = {
  name: 'find_lock_holders',
  text: `
    select n.name, c.run_id as id
    from unnest($1::text[]) n(name),
      lateral (select run_id from lock_claims where name = n.name order by place limit 1) c,
      lateral (select team from dags where id = (select dag_id from runs where id = c.run_id) offset 0) d
    where not (select is_private from teams where name = d.team)
      or d.team = (select team from dags where id = (select dag_id from runs where id = $2))`,
}

export const findLockHolders: Operation<'findLockHolders'> = async (database, names, runId) => {
  const rows = await database.call<{ name: string; id: string }>(holders, [names, runId])
  return new Map(rows.map(({ name, id }) => [name, id]))
}
