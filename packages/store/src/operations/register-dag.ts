import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { and, eq, sql } from 'drizzle-orm'
import {
  AppError,
  dagArchived,
  lastValueAlgorithm,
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
import { requireClaim } from './teams/owners.ts'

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
      .values({
        id: randomUUID(),
        name: dag.name,
        team: dag.claim?.team,
        latestVersion: 0,
        latestAt: sql`now()`,
      })
      .onConflictDoNothing({ target: dags.name })
    // The lock on the DAG makes its registrations follow one another: version numbers have no gaps, and of two
    // registrations of the same content the second finds the first.
    const [locked] = await db
      .select({ dagId: dags.id, newest: dags.latestVersion, ...factColumns })
      .from(dags)
      .where(eq(dags.name, dag.name))
      .for('no key update')
    if (locked === undefined)
      throw new AppError('STORE_CONFLICT', 'the DAG was renamed or deleted meanwhile; try again')
    await requireClaim(db, locked.dagId, dag)
    if (locked.archive !== null) throw dagArchived(dag.name)
    if (dag.isDraft === true)
      return (await findDraft(db, dag)) ?? { version: await insertDraft(db, locked.dagId, dag), isNew: true }
    const newest = await findNewest(db, dag)
    if (newest !== null) return newest
    const known = await findContent(db, dag)
    if (known?.isNewest !== true) await refuseOldBase(db, dag)
    if (known !== null && (dag.isMade === true || (await isRepetition(db, dag))))
      return { version: known.version, isNew: false }
    if (dag.isMade === true) await refuseSettings(db, dag.name)
    const stored = known?.version ?? (await insertVersion(db, locked.dagId, dag))
    const version = known?.isNewest === true ? stored : await recordPublication(db, stored, dag)
    if (known?.isNewest !== true) await pointTo(db, version, dag)
    if (hasBetterOrigin(dag, version))
      await db
        .update(dagVersions)
        .set({ origin: dag.origin ?? null })
        .where(and(eq(dagVersions.dagId, version.dagId), eq(dagVersions.version, version.version)))
    const facts = changeFacts(locked, dag)
    if (facts !== null) await db.update(dags).set(facts).where(eq(dags.id, locked.dagId))
    const schedule =
      dag.schedule === undefined
        ? undefined
        : await setDocumentSchedule(db, version, dag.schedule, dag.startsPaused)
    const isReplacing = locked.newest !== 0 && locked.newest !== version.version
    return {
      version,
      isNew: known === null,
      ...(known?.version.publications?.length === 0 && { wasDraft: true }),
      ...(schedule?.kind === 'created' &&
        (await hasSchedule(db, locked.dagId, locked.newest)) && { isScheduleRecreated: true }),
      ...(isReplacing && { replacedVersion: locked.newest }),
      ...(schedule === undefined ? {} : { schedule }),
    }
  })
}

const factColumns = {
  description: dags.description,
  owner: dags.owner,
  tags: dags.tags,
  project: dags.project,
  projectTarget: dags.projectTarget,
  sourceFile: dags.sourceFile,
  archive: dags.archive,
}
type Facts = Pick<typeof dags.$inferSelect, keyof typeof factColumns>

/** The columns of the DAG that a publication sets even if its content is known. Null if they stay as they are. */
function changeFacts(before: Facts, { labels, membership, origin }: NewDag): Partial<Facts> | null {
  // A project's file remains the source, whichever copy somebody publishes in between.
  const sourceFile = membership !== undefined || before.project === null ? origin?.file : undefined
  const { value: facts } = encodeStorable({
    ...labels,
    ...(membership && { project: membership.project, projectTarget: membership.target }),
    ...(sourceFile !== undefined && { sourceFile }),
  })
  return isDeepStrictEqual({ ...before, ...facts }, before) ? null : facts
}

const isCommitted = ({ origin }: Pick<NewDag, 'origin'>): boolean =>
  origin?.commit?.endsWith('-dirty') === false

/** A version is often tried from a working tree before it is committed. The apply then knows the commit that has it. */
const hasBetterOrigin = (dag: NewDag, version: DagVersionRecord): boolean =>
  dag.membership !== undefined && isCommitted(dag) && !isCommitted(version)

interface KnownContent {
  readonly facts: Facts
  readonly version: DagVersionRecord
  readonly isNewest: boolean
}

async function findContent(db: Queryable, dag: NewDag): Promise<KnownContent | null> {
  const [found] = await db
    .select({
      ...dagVersionColumns,
      facts: factColumns,
      isNewest: sql<boolean>`${dags.latestVersion} = ${dagVersions.version}`,
    })
    .from(dags)
    .innerJoin(dagVersions, eq(dagVersions.dagId, dags.id))
    .where(and(eq(dags.name, dag.name), eq(dagVersions.contentHash, dag.contentHash)))
  if (found === undefined) return null
  const { isNewest, facts, authorship, ...version } = found
  if (facts.archive !== null) throw dagArchived(dag.name)
  return { version: { ...version, ...authorship }, facts, isNewest }
}

async function findDraft(db: Queryable, dag: NewDag): Promise<RegisteredDag | null> {
  // The unnumbered copy comes second, so that a run of published content shows that version.
  const known =
    (await findContent(db, dag)) ??
    (dag.isUnnumbered === true ? await findContent(db, withDraftHash(dag)) : null)
  return known && { version: known.version, isNew: false }
}

/** With a hash of its own, an unnumbered draft is never found by a publication. */
const withDraftHash = (dag: NewDag): NewDag => ({ ...dag, contentHash: `draft-${dag.contentHash}` })

async function insertDraft(db: Queryable, dagId: string, dag: NewDag): Promise<DagVersionRecord> {
  if (dag.isUnnumbered !== true) return insertVersion(db, dagId, dag)
  await db
    .update(dags)
    .set({ draftCount: sql`${dags.draftCount} + 1` })
    .where(eq(dags.id, dagId))
  return insertVersion(
    db,
    dagId,
    withDraftHash(dag),
    sql`(select -draft_count from dags where id = ${dagId})`,
  )
}

/** Two jobs may publish two documents in turn for years. The audit log has the older entries. */
const mostPublications = 20

async function recordPublication(
  db: Queryable,
  stored: DagVersionRecord,
  { author, comment }: NewDag,
): Promise<DagVersionRecord> {
  if (author === undefined) return stored
  const earlier = encodeStorable(stored.publications?.slice(1 - mostPublications) ?? []).json
  const added = encodeStorable({ by: author, ...(comment !== undefined && { comment }) }).json
  const at = sql`jsonb_build_object('at', round(date_part('epoch', now()) * 1000)::bigint)`
  const [row] = await db
    .update(dagVersions)
    .set({ publications: sql`${earlier}::jsonb || (${added}::jsonb || ${at})` })
    .where(and(eq(dagVersions.dagId, stored.dagId), eq(dagVersions.version, stored.version)))
    .returning({ publications: dagVersions.publications })
  return { ...stored, publications: row?.publications ?? [] }
}

/** The answer when nothing is to be done: the content is the newest, and its schedule is there, unless somebody removed it. */
async function findNewest(db: Queryable, dag: NewDag): Promise<RegisteredDag | null> {
  const known = await findContent(db, dag)
  if (known === null || !known.isNewest || changeFacts(known.facts, dag) !== null) return null
  const { version } = known
  if (hasBetterOrigin(dag, version)) return null
  if (dag.schedule === undefined) return { version, isNew: false }
  const schedule = await findDocumentSchedule(db, version.dagId)
  if ((schedule === null) !== (dag.schedule === null)) return null
  const unchanged: DocumentScheduleChange | null = schedule === null ? null : { kind: 'unchanged', schedule }
  return { version, isNew: false, schedule: unchanged }
}

async function hasSchedule(db: Queryable, dagId: string, version: number): Promise<boolean> {
  const rows = await rowsOf(
    db,
    sql`select 1 from dag_versions where dag_id = ${dagId}::uuid and version = ${version}
      and coalesce(document ->> 'schedule', document -> 'dag' ->> 'schedule') is not null`,
  )
  return rows.length > 0
}

/** Whether the submission has had its effect already: what came after it must not be undone by its repetition. */
async function isRepetition(db: Queryable, { idempotencyKey = null }: NewDag): Promise<boolean> {
  if (idempotencyKey === null) return false
  const rows = await rowsOf(db, sql`select 1 from runs where idempotency_key = ${idempotencyKey}`)
  return rows.length > 0
}

async function pointTo(db: Queryable, { dagId, version }: DagVersionRecord, dag: NewDag): Promise<void> {
  await db
    .update(dags)
    .set({ latestVersion: version, latestAt: sql`now()`, maxActiveRuns: dag.maxActiveRuns ?? null })
    .where(eq(dags.id, dagId))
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

async function insertVersion(
  db: Queryable,
  dagId: string,
  dag: NewDag,
  version = sql`1 + greatest((select max(v.version) from ${dagVersions} v where v.dag_id = ${dagId}), 0)`,
): Promise<DagVersionRecord> {
  const document = encodeStorable(dag.document)
  const plan = encodeStorable(dag.plan)
  if (plan.json.length > largePlanCharacters) await preferLz4(db)
  // What was sent is what is stored: reading a DAG of 5,000 operators back takes another 0.1 s.
  const content = {
    source: dag.source,
    document: document.value,
    plan: plan.value,
    contentHash: dag.contentHash,
    ...(dag.author !== undefined && { author: dag.author, publications: [] }),
    ...(dag.origin && { origin: encodeStorable(dag.origin).value }),
  }
  const [inserted] = await db
    .insert(dagVersions)
    .values({
      dagId,
      version,
      ...content,
      document: sql`${document.json}::jsonb`,
      plan: sql`${plan.json}::jsonb`,
      operatorCount: dag.plan.operators.length,
      notify: dag.plan.notify ?? null,
      hasLastValues: dag.plan.operators.some(({ algoName }) => algoName === lastValueAlgorithm),
      planFormat: planFormatOf(dag.plan),
      sourceChanges: [],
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
