import { sql, type SQL } from 'drizzle-orm'
import {
  AppError,
  defaultTeam,
  describeOwner,
  foreignObjectError,
  ownedKinds,
  protectedDagError,
  type DagOwner,
  type NewDag,
  type Owned,
  type OwnedKind,
  type Ownership,
} from '@celeriac/core'
import type { Operation, Queryable } from '../../database.ts'
import { rowsOf } from '../../sql-rows.ts'
import { storableJson } from '../../storable-json.ts'
import { dagIdOf } from '../find-dag-version.ts'

const tables = {
  dag: 'dags',
  model: 'models',
  dataset: 'datasets',
  schedule: 'schedules',
  pool: 'pools',
  queue: 'team_queues',
} as const

const tableOf = (kind: OwnedKind): SQL => sql.raw(`${tables[kind]} t`)

const hasName = (kind: OwnedKind, name: SQL | string): SQL =>
  kind === 'dataset'
    ? sql`t.id = substring(${name}::text from '^[0-9]{1,15}$')::bigint`
    : sql`t.name = ${name}`

async function readOwners(db: Queryable, objects: readonly Owned[]): Promise<Ownership[]> {
  const lookups = [...new Set(objects.map(({ kind }) => kind))].map(
    (kind) =>
      sql`when ${kind} then (select t.team from ${tableOf(kind)} where ${hasName(kind, sql`o.name`)})`,
  )
  const rows = await rowsOf<Owned & { readonly team: string | null; readonly isPrivate: boolean | null }>(
    db,
    sql`select f.*, (select p.is_private from teams p where p.name = f.team) as "isPrivate" from (
      select o.kind, o.name, case o.kind ${sql.join(lookups, sql` `)} end as team
      from json_to_recordset(${storableJson(objects)}::json) as o (kind text, name text) offset 0
    ) f`,
  )
  return rows.flatMap(({ kind, name, team, isPrivate }) =>
    team !== null || kind === 'pool' || kind === 'queue'
      ? { kind, name, team: team ?? defaultTeam, ...(isPrivate && { isPrivate }) }
      : [],
  )
}

export const findOwners: Operation<'findOwners'> = async (database, objects) =>
  objects.length === 0 ? [] : database.query((db) => readOwners(db, objects))

async function readDagOwner(db: Queryable, dagId: SQL): Promise<DagOwner | null> {
  const [found] = await rowsOf<DagOwner>(
    db,
    sql`
      select d.id as "dagId", d.name, d.team, d.latest_version as "newestVersion",
        (select p.is_private from teams p where p.name = d.team) as "isPrivate",
        (select v.content_hash from dag_versions v where v.dag_id = d.id and v.version = d.latest_version) as "contentHash",
        exists (
          select 1 from approval_steps s where s.dag_id = d.id and s.dag_version = d.latest_version and s.role = 'admin'
        ) as "isProtected"
      from dags d where d.id = ${dagId}`,
  )
  return found ?? null
}

export const findDagOwner: Operation<'findDagOwner'> = (database, idOrName) =>
  database.query((db) => readDagOwner(db, dagIdOf(idOrName)))

/** Repeats the checks of a submission under the DAG's lock, since another registration may have come between. */
export async function requireClaim(
  db: Queryable,
  dagId: string,
  { claim, contentHash }: NewDag,
): Promise<void> {
  const owner = claim && (await readDagOwner(db, sql`${dagId}::uuid`))
  if (!claim || !owner) return
  const { name, team } = owner
  if (team !== claim.team) throw foreignObjectError({ kind: 'dag', name }, team, claim.team)
  const isChange = owner.contentHash !== contentHash
  if (owner.isProtected && isChange && !claim.isAdmin) throw protectedDagError(name, team)
}

export const moveToTeam: Operation<'moveToTeam'> = (database, team, objects) =>
  database.transaction(async (db) => {
    const missing: Owned[] = []
    for (const { kind, name } of objects.filter((each) => each.kind !== 'queue')) {
      const found = await rowsOf(
        db,
        sql`select 1 from ${tableOf(kind)} where ${hasName(kind, name)} for no key update`,
      )
      if (found.length === 0) missing.push({ kind, name })
    }
    if (missing.length > 0) return missing
    for (const { kind, name } of objects) {
      if (kind === 'queue')
        await db.execute(sql`insert into team_queues (name) values (${name}) on conflict do nothing`)
      // A schedule that was refused the DAG, because it is another team's, must not gain it by the move.
      if (kind === 'dag')
        await db.execute(sql`
          update schedules s set team = ${team} from dags d
          where d.name = ${name} and s.team = d.team and (
            lower(s.target ->> 'dag') = d.id::text or s.target ->> 'dag' = d.name
            or s.target ->> 'dag' in (select f.name from former_dag_names f where f.dag_id = d.id)
          )`)
      await db.execute(sql`update ${tableOf(kind)} set team = ${team} where ${hasName(kind, name)}`)
    }
    return []
  })

export const deleteTeam: Operation<'deleteTeam'> = (database, team) =>
  database.transaction(async (db) => {
    // The lock waits for those who are giving the team something.
    await db.execute(sql`select 1 from teams where name = ${team} for update`)
    for (const kind of ownedKinds) {
      const key = sql.raw(kind === 'dataset' ? 't.id::text' : 't.name')
      const [left] = await rowsOf<{ name: string }>(
        db,
        sql`select ${key} as name from ${tableOf(kind)} where t.team = ${team} limit 1`,
      )
      if (left !== undefined)
        throw new AppError(
          'CONFLICT_TEAM_IN_USE',
          `${describeOwner({ kind, ...left }, team)}; move it first with celeriac teams move`,
        )
    }
    await db.execute(sql`delete from teams where name = ${team}`)
  })
