import { randomUUID } from 'node:crypto'
import { and, eq, inArray, sql } from 'drizzle-orm'
import {
  AppError,
  planFormatOf,
  type DagVersionRecord,
  type DocumentScheduleChange,
  type NewDag,
  type RegisteredDag,
} from '@celeriac/core'
import type { Operation, Queryable } from '../database.ts'
import { epochMs } from '../schema/columns.ts'
import { dags, dagVersions } from '../schema/index.ts'
import { rowsOf } from '../sql-rows.ts'
import { encodeStorable } from '../storable-json.ts'
import { dagVersionColumns } from './find-dag-version.ts'
import { findDocumentSchedule, setDocumentSchedule } from './schedules/document-schedule.ts'

/** Below this size, changing the compression method costs more than it saves. */
const largePlanCharacters = 100_000

/**
 * Registers a DAG version, unless its content is known under this name; in either case it is the newest from then on, and
 * its schedule counts. A draft is only stored; a DAG that has nothing but drafts has the newest version 0.
 */
export const registerDag: Operation<'registerDag'> = async (database, dag) => {
  // Most registrations repeat the newest document: those take no lock.
  const repeated = await database.query((db) =>
    dag.isDraft === true ? findDraft(db, dag) : findNewest(db, dag),
  )
  if (repeated !== null) return repeated
  return database.transaction(async (db) => {
    await db
      .insert(dags)
      .values({ id: randomUUID(), name: dag.name, latestVersion: 0, latestAt: sql`now()` })
      .onConflictDoNothing({ target: dags.name })
    // The lock on the DAG makes its registrations follow one another: version numbers have no gaps, and of two
    // registrations of the same content the second finds the first.
    const [locked] = await db
      .select({ dagId: dags.id, newest: dags.latestVersion })
      .from(dags)
      .where(eq(dags.name, dag.name))
      .for('update')
    if (locked === undefined) throw new Error('a locked DAG is gone')
    if (dag.isDraft === true)
      return (
        (await findDraft(db, dag)) ?? { version: await insertVersion(db, locked.dagId, dag), isNew: true }
      )
    const newest = await findNewest(db, dag)
    if (newest !== null) return newest
    await refuseOldBase(db, dag)
    const known = await findContent(db, dag)
    if (known !== null && (dag.isMade === true || (await isRepetition(db, dag))))
      return { version: known.version, isNew: false }
    if (dag.isMade === true) await refuseSettings(db, dag.name)
    const version = known?.version ?? (await insertVersion(db, locked.dagId, dag))
    await pointTo(db, version, dag)
    const schedule =
      dag.schedule === undefined ? undefined : await setDocumentSchedule(db, version, dag.schedule)
    const isReplacing = locked.newest !== 0 && locked.newest !== version.version
    return {
      version,
      isNew: known === null,
      ...(isReplacing && { replacedVersion: locked.newest }),
      ...(schedule === undefined ? {} : { schedule }),
    }
  })
}

interface KnownContent {
  readonly version: DagVersionRecord
  readonly isNewest: boolean
}

async function findContent(db: Queryable, dag: NewDag): Promise<KnownContent | null> {
  const matches = await db
    .select({ ...dagVersionColumns, isNewest: sql<boolean>`${dags.latestVersion} = ${dagVersions.version}` })
    .from(dags)
    .innerJoin(dagVersions, eq(dagVersions.dagId, dags.id))
    .where(
      and(
        eq(dags.name, dag.name),
        inArray(dagVersions.contentHash, [dag.contentHash, dag.formerContentHash ?? dag.contentHash]),
      ),
    )
  const [found] = matches.toSorted((a, b) => a.version - b.version)
  if (found === undefined) return null
  const { isNewest, ...version } = found
  return { version, isNewest }
}

async function findDraft(db: Queryable, dag: NewDag): Promise<RegisteredDag | null> {
  const known = await findContent(db, dag)
  return known && { version: known.version, isNew: false }
}

/** The answer when nothing is to be done: the content is the newest, and its schedule is there, unless somebody removed it. */
async function findNewest(db: Queryable, dag: NewDag): Promise<RegisteredDag | null> {
  const known = await findContent(db, dag)
  if (known === null || !known.isNewest) return null
  const { version } = known
  if (dag.schedule === undefined) return { version, isNew: false }
  const schedule = await findDocumentSchedule(db, version.dagId)
  if ((schedule === null) !== (dag.schedule === null)) return null
  const unchanged: DocumentScheduleChange | null = schedule === null ? null : { kind: 'unchanged', schedule }
  return { version, isNew: false, schedule: unchanged }
}

/** Whether the submission has had its effect already: what came after it must not be undone by its repetition. */
async function isRepetition(db: Queryable, { idempotencyKey = null }: NewDag): Promise<boolean> {
  if (idempotencyKey === null) return false
  const rows = await rowsOf(db, sql`select 1 from runs where idempotency_key = ${idempotencyKey}`)
  return rows.length > 0
}

/** In two statements: by the time a trigger tells this from a new version of an earlier release (0011). */
async function pointTo(db: Queryable, { dagId, version }: DagVersionRecord, dag: NewDag): Promise<void> {
  const ofDag = eq(dags.id, dagId)
  await db
    .update(dags)
    .set({ latestVersion: version, maxActiveRuns: dag.maxActiveRuns ?? null })
    .where(ofDag)
  await db
    .update(dags)
    .set({ latestAt: sql`now()` })
    .where(ofDag)
}

/** Two people who edit one document must not take away each other's work unseen. */
async function refuseOldBase(db: Queryable, { name, baseVersion }: NewDag): Promise<void> {
  if (baseVersion === undefined) return
  const [found] = await db.select({ newest: dags.latestVersion }).from(dags).where(eq(dags.name, name))
  // 0: the DAG was made for this registration.
  if (found === undefined || found.newest === baseVersion) return
  throw new AppError('CONFLICT_DAG_CHANGED', 'another version of the DAG was registered meanwhile', {
    details: { dag: name, base_version: baseVersion, newest_version: found.newest },
  })
}

async function refuseSettings(db: Queryable, name: string): Promise<void> {
  const [found] = await rowsOf(
    db,
    sql`select 1 from dags d where d.name = ${name}
      and (d.max_active_runs is not null or (select 1 from schedules s where s.owner_dag_id = d.id) is not null)`,
  )
  if (found !== undefined)
    throw new AppError(
      'CONFLICT_DAG_SETTINGS',
      'the DAG with this name has a schedule or a run limit that would be lost; choose another name',
      { details: { dag: name } },
    )
}

async function insertVersion(db: Queryable, dagId: string, dag: NewDag): Promise<DagVersionRecord> {
  const document = encodeStorable(dag.document)
  const plan = encodeStorable(dag.plan)
  if (plan.json.length > largePlanCharacters) await preferLz4(db)
  // What was sent is what is stored: reading a DAG of 5,000 operators back takes another 0.1 s.
  const content = {
    source: dag.source,
    document: document.value,
    plan: plan.value,
    contentHash: dag.contentHash,
  }
  const [inserted] = await db
    .insert(dagVersions)
    .values({
      dagId,
      version: sql`1 + coalesce((select max(v.version) from ${dagVersions} v where v.dag_id = ${dagId}), 0)`,
      ...content,
      document: sql`${document.json}::jsonb`,
      plan: sql`${plan.json}::jsonb`,
      operatorCount: dag.plan.operators.length,
      notify: dag.plan.notify ?? null,
      planFormat: planFormatOf(dag.plan),
      createdAt: sql`now()`,
    })
    .returning({ version: dagVersions.version, createdAt: epochMs(dagVersions.createdAt) })
  if (inserted === undefined) throw new Error('an insert returned nothing')
  return { dagId, name: dag.name, ...content, ...inserted }
}

/**
 * Compresses with LZ4 until the transaction ends, if the server has it. PostgreSQL's default method takes a third of the
 * time of a large insert. A column option would do the same, but its dumps could not be restored on a server without LZ4.
 */
async function preferLz4(db: Queryable): Promise<void> {
  await db.execute(
    sql`select set_config(name, 'lz4', true) from pg_settings
      where name = 'default_toast_compression' and 'lz4' = any(enumvals)`,
  )
}
