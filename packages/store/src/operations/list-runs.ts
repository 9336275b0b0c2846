import { and, between, desc, eq, gte, inArray, lt, sql, type SQL } from 'drizzle-orm'
import type { PgColumn } from 'drizzle-orm/pg-core'
import type { RunListQuery, RunSummary } from '@celeriac/core'
import type { Database, Operation } from '../database.ts'
import { readPageRequest } from '../page.ts'
import { epochMs, epochMsOrNull, fromEpochMs } from '../schema/columns.ts'
import { dags, runs } from '../schema/index.ts'
import { runTags } from '../schema/run-annotations.ts'
import { isUuid } from '../uuid.ts'
import { toRunParent } from './run-head.ts'
import { isVisible } from './teams/privacy.ts'

type After = readonly [createdAt: number, id: string] | null

/**
 * Runs, newest first. What narrows them most has an index that gives this order: the parent, the beginning of an id, the DAG, who
 * submitted them, the state; the rest is looked at row by row. A run added meanwhile moves no page.
 */
export const listRuns: Operation<'listRuns'> = async (database, query) => {
  const { after, rowLimit, toPage } = readPageRequest('runs', ['instant', 'uuid'], query)
  const rows = await readRows(database, { ...query, limit: rowLimit }, after)
  return toPage(rows, ({ createdAt, id }) => [createdAt, id])
}

async function readRows(
  database: Database,
  query: RunListQuery,
  after: After,
): Promise<readonly RunSummary[]> {
  const { idPrefix, parentId, dagId, dagSearch, submittedBy, states = [] } = query
  const ofDag = dagId === undefined ? undefined : eq(runs.dagId, dagId)
  const ofSubmitter = submittedBy === undefined ? undefined : eq(runs.submittedBy, submittedBy)
  const chosenDags = chooseDags(dagSearch, query)
  const ofSearch = chosenDags && sql`${runs.dagId} in (${chosenDags})`
  if (parentId !== undefined) {
    if (!isUuid(parentId)) return []
    const others = [
      ofDag,
      ofSubmitter,
      ofSearch,
      idPrefix === undefined ? isBefore(after) : withPrefix(idPrefix, after),
    ]
    return select(database, query, [only(runs.parentId, parentId), ...others], [runs.parentId])
  }
  if (idPrefix !== undefined)
    return select(database, query, [withPrefix(idPrefix, after), ofDag, ofSubmitter, ofSearch], [])
  if (dagId !== undefined)
    return select(
      database,
      query,
      [only(runs.dagId, dagId), ofSubmitter, ofSearch, isBefore(after)],
      [runs.dagId],
    )
  if (chosenDags !== undefined) {
    const conditions = and(ofSubmitter, isBefore(after), ...filtersOf(query))
    return select(database, query, [amongNewestOfDags(chosenDags, conditions, query.limit)], [])
  }
  if (submittedBy !== undefined)
    return select(database, query, [only(runs.submittedBy, submittedBy), isBefore(after)], [runs.submittedBy])
  if (states.length === 0) return select(database, query, [isBefore(after)], [])
  // Each state from its own part of the index: a rare one must not be looked for among all runs.
  const found: RunSummary[] = []
  for (const state of states)
    found.push(
      ...(await select(
        database,
        { ...query, states: [] },
        [only(runs.state, state), isBefore(after)],
        [runs.state],
      )),
    )
  return found.toSorted(newestFirst).slice(0, query.limit)
}

const newestFirst = (a: RunSummary, b: RunSummary): number =>
  b.createdAt - a.createdAt || (a.id < b.id ? 1 : -1)

/** `leading`: columns of an index that stand before the time. */
async function select(
  database: Database,
  query: RunListQuery,
  conditions: readonly (SQL | undefined)[],
  leading: readonly PgColumn[],
): Promise<RunSummary[]> {
  const { limit, idPrefix } = query
  const rows = await database.query((db) =>
    db
      .select({
        id: runs.id,
        dagId: runs.dagId,
        // A join would let the planner merge with the index of all DAGs, and read most of it for one name.
        dagName: sql<string>`(${db.select({ name: dags.name }).from(dags).where(eq(dags.id, runs.dagId))})`,
        dagVersion: runs.dagVersion,
        state: runs.state,
        submittedBy: runs.submittedBy,
        createdAt: epochMs(runs.createdAt),
        startedAt: epochMsOrNull(runs.startedAt),
        finishedAt: epochMsOrNull(runs.finishedAt),
        version: runs.version,
        parent: runs.parent,
        stop: runs.stop,
        dueAt: sql<string | null>`${runs.context} ->> 'due_at'`,
        isDraft: runs.isDraft,
        isDryRun: runs.isDryRun,
        selection: runs.selection,
      })
      .from(runs)
      .where(and(...conditions, ...filtersOf(query)))
      // Ids grow with time, so their own order is newest first too.
      .orderBy(...(idPrefix === undefined ? [...leading, runs.createdAt, runs.id] : [runs.id]).map(desc))
      .limit(limit),
  )
  return rows.map(({ parent, stop, dueAt, isDraft, isDryRun, selection, ...run }) =>
    Object.assign(
      run,
      parent && { parent: toRunParent(parent) },
      stop?.isTimeout && { isTimedOut: stop.isTimeout },
      dueAt !== null && { dueAt },
      isDraft && { isDraft },
      isDryRun && { isDryRun },
      (selection?.from ?? selection?.to ?? selection?.only) !== undefined && { isPartial: true },
    ),
  )
}

const filtersOf = ({ states = [], from, until, tags = [] }: RunListQuery): (SQL | undefined)[] => [
  states.length === 0 ? undefined : inArray(runs.state, [...states]),
  from === undefined ? undefined : gte(runs.createdAt, fromEpochMs(from)),
  until === undefined ? undefined : lt(runs.createdAt, fromEpochMs(until)),
  ...tags.map((tag) => sql`${runs.id} in (select t.run_id from ${runTags} t where t.tag = ${tag})`),
]

function chooseDags(search: string | undefined, query: RunListQuery): SQL | undefined {
  const matching = search === undefined ? undefined : matchingDags(search)
  const ofTeams = and(
    query.team === undefined ? undefined : sql`o.team = ${query.team}`,
    isVisible(sql`o.team`, query),
  )
  if (ofTeams === undefined) return matching
  return sql`select o.id from dags o where ${ofTeams} ${matching && sql`and o.id in (${matching})`}`
}

/** The DAG with this name or id. If there is none, all whose name contains the text, in any case. */
function matchingDags(search: string): SQL {
  const exact = sql`select e.id from dags e where e.name = ${search} or e.id = ${isUuid(search) ? search : null}::uuid`
  return sql`${exact} union all
    select d.id from dags d where strpos(lower(d.name), lower(${search})) > 0 and not exists (${exact})`
}

/** Reads one page of each DAG from its own part of the index, so a DAG that has not run for long costs no more. */
const amongNewestOfDags = (dagIds: SQL, conditions: SQL | undefined, limit: number): SQL => sql`
  ${runs.id} = any(array(
    select newest.id from (${dagIds}) matching cross join lateral (
      select ${runs.id}, ${runs.createdAt} from ${runs}
      where ${runs.dagId} between matching.id and matching.id and ${conditions ?? sql`true`}
      order by ${runs.dagId} desc, ${runs.createdAt} desc, ${runs.id} desc limit ${limit}
    ) newest
    order by newest.created_at desc, newest.id desc limit ${limit}
  ))`

/**
 * A range instead of `=`, with the column in the order: so the only index that gives this order is the one that begins with
 * it. For `=` the planner may take the index by time alone and filter, which is fine for what many of the newest runs have,
 * and reads the whole table for what has not occurred for long.
 */
const only = (column: PgColumn, value: string): SQL => between(column, value, value)

/** The primary key is read for these ids alone. */
const withPrefix = (prefix: string, after: After): SQL | undefined =>
  and(
    between(runs.id, idFrom(prefix, '0'), idFrom(prefix, 'f')),
    after === null ? undefined : lt(runs.id, after[1]),
  )

const idFrom = (prefix: string, filling: '0' | 'f'): string =>
  prefix
    .replaceAll('-', '')
    .slice(0, 32)
    .padEnd(32, filling)
    .replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5')

const isBefore = (after: After): SQL | undefined =>
  after === null
    ? undefined
    : sql`(${runs.createdAt}, ${runs.id}) < (${fromEpochMs(after[0])}, ${after[1]}::uuid)`
