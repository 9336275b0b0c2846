import { eq, sql } from 'drizzle-orm'
import { AppError } from '@celeriac/core'
import type { Operation, Queryable } from '../database.ts'
import { dags, formerDagNames } from '../schema/index.ts'
import { rowsOf } from '../sql-rows.ts'
import { dagIdOf } from './find-dag-version.ts'
import { findDocumentSchedule } from './schedules/document-schedule.ts'

/** Runs, versions and pins refer to the DAG's id, so only its schedules have to follow. */
export const renameDag: Operation<'renameDag'> = (database, { dagId, name, keepsFormerNames }) =>
  database.transaction(async (db) => {
    const [dag] = await db
      .select({ name: dags.name })
      .from(dags)
      .where(eq(dags.id, dagId))
      .for('no key update')
    if (dag === undefined) throw new AppError('NOT_FOUND_DAG', 'there is no such DAG')
    if (dag.name !== name) {
      await refuseTakenName(db, dagId, name)
      await retargetSchedules(db, dagId, dag.name, name)
      await renameOwnSchedule(db, dagId, name)
      await db.update(dags).set({ name }).where(eq(dags.id, dagId))
      await db.delete(formerDagNames).where(eq(formerDagNames.name, name))
      await db.insert(formerDagNames).values({ name: dag.name, dagId })
    }
    if (!keepsFormerNames) await db.delete(formerDagNames).where(eq(formerDagNames.dagId, dagId))
  })

async function refuseTakenName(db: Queryable, dagId: string, name: string): Promise<void> {
  const [holder] = await db
    .select({ id: dags.id, name: dags.name })
    .from(dags)
    .where(eq(dags.id, dagIdOf(name)))
  if (holder === undefined || holder.id === dagId) return
  const reason =
    holder.name === name ? `a DAG named ${name} exists` : `${name} still stands for the DAG ${holder.name}`
  throw new AppError('CONFLICT_DAG_NAME', `${reason}; choose another name`, { details: { dag: holder.name } })
}

/** The trigger `schedule_changed` takes the new name for another DAG, so the blockers that it deletes are put back. */
async function retargetSchedules(db: Queryable, dagId: string, from: string, to: string): Promise<void> {
  const targeting = await rowsOf<{ readonly id: string }>(
    db,
    sql`select id from schedules where lower(target ->> 'dag') = lower(${from}) and target ->> 'dag' = ${from} for update`,
  )
  // A run that succeeded meanwhile would not see the blocker that it has to release.
  if (targeting.length > 0)
    await db.execute(sql`
      select 1 from runs where dag_id = ${dagId}::uuid and state in ('queued', 'running', 'cancelling') for no key update`)
  for (const { id } of targeting) {
    const [blocker] = await rowsOf<{ readonly json: string }>(
      db,
      sql`delete from schedule_blockers b where schedule_id = ${id}::uuid returning to_jsonb(b)::text as json`,
    )
    await db.execute(sql`
      update schedules set target = target || jsonb_build_object('dag', ${to}::text), version = version + 1, updated_at = now()
      where id = ${id}::uuid`)
    if (blocker !== undefined)
      await db.execute(sql`
        insert into schedule_blockers select * from jsonb_populate_record(null::schedule_blockers, ${blocker.json}::text::jsonb)`)
  }
}

/** Runs and covered intervals know their schedule by name. Left behind, they would make its past intervals look missing. */
async function renameOwnSchedule(db: Queryable, dagId: string, name: string): Promise<void> {
  const own = await findDocumentSchedule(db, dagId)
  if (own === null) return
  if ((await rowsOf(db, sql`select 1 from schedules where name = ${name}`)).length > 0)
    throw new AppError(
      'CONFLICT_SCHEDULE_EXISTS',
      `the DAG's schedule takes its name, but a schedule named ${name} exists; choose another name`,
      { details: { schedule: name } },
    )
  await db.execute(
    sql`update schedules set name = ${name}, version = version + 1, updated_at = now() where id = ${own.id}::uuid`,
  )
  await db.execute(sql`
    update runs set submitted_by = ${`schedule:${name}`}
    where dag_id = ${dagId}::uuid and submitted_by = ${`schedule:${own.name}`}`)
  await db.execute(
    sql`update runs set schedule_name = ${name} where dag_id = ${dagId}::uuid and schedule_name = ${own.name}`,
  )
  await db.execute(sql`
    with moved as (
      delete from covered_intervals where schedule_name = ${own.name} and dag_id = ${dagId}::uuid returning *
    )
    insert into covered_intervals as c (schedule_name, dag_id, start_at, end_at)
    select ${name}, dag_id, start_at, end_at from moved
    on conflict on constraint covered_intervals_pkey do update set start_at = least(c.start_at, excluded.start_at)`)
}
