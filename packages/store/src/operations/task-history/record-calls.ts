/**
 * New calls are inserted by one statement. Known calls are then locked, merged and written in a transaction.
 * Neither can deadlock: both take rows in the order of their ids, and the transaction writes only rows that it has locked.
 */
import type { CallReport, Instant } from '@celeriac/core'
import { sql } from 'drizzle-orm'
import type { Database, Operation, Statement } from '../../database.ts'
import { inlined, rowsOf } from '../../sql-rows.ts'
import { storableText } from '../../storable-json.ts'
import { believedTime, hasId, latestInstant } from './call-conditions.ts'
import { toIndexKey, toSearchText } from './index-text.ts'
import { markOriginals } from './mark-calls.ts'
import { isObserved, keyOfReport, mergeReports, type StoredReport } from './merge-reports.ts'
import { summarizeCall } from './summarize-call.ts'

const derivedColumns = Object.entries({
  state: 'text',
  name: 'text',
  queue: 'text',
  worker: 'text',
  error_type: 'text',
  error_text: 'text',
  root_id: 'text',
  parent_id: 'text',
  group_id: 'text',
  tags: 'text[]',
  runtime_ms: 'float8',
  wait_ms: 'float8',
  has_ended: 'boolean',
  due_at: 'timestamptz',
  expires_at: 'timestamptz',
  waits_until: 'timestamptz',
  reports: 'text',
})
const derived = derivedColumns.map(([column]) => column)

const insertRows = `
  insert into task_calls as c (task_id, changed_at, message, ${derived.join(', ')})
  select
    task_id,
    ${believedTime('at')},
    message, ${derived.join(', ')}
  from json_to_recordset($1::json)
    as u(task_id text, at float8, message text, ${derivedColumns.map((column) => column.join(' ')).join(', ')})
  order by task_id collate "C"`

const insertNew: Statement = {
  name: 'insert_task_calls',
  text: `${insertRows} on conflict (task_id) do nothing returning task_id as "taskId"`,
}

const updateKnown: Statement = {
  name: 'update_task_calls',
  text: `${insertRows} on conflict (task_id) do update set
    changed_at = greatest(c.changed_at, excluded.changed_at),
    message = coalesce(excluded.message, c.message),
    ${derived.map((column) => `${column} = excluded.${column}`).join(', ')}`,
}

interface KnownCall {
  readonly taskId: string
  readonly reports: string
  readonly isRevoked: boolean
}

/** The row of a call, and the reports that were new to it. */
interface Change {
  readonly row: { readonly task_id: string; readonly name: string | null; readonly queue: string | null }
  readonly added: readonly CallReport[]
}

export const recordCalls: Operation<'recordCalls'> = async (database, reports) => {
  const pending = new Map<string, CallReport[]>()
  for (const report of reports) {
    if (report.taskId === '') continue
    const taskId = toIndexKey(report.taskId)
    pending.set(taskId, [...(pending.get(taskId) ?? []), withinRanges(report)])
  }
  const changes: Change[][] = []
  // This repeats only if retention deleted a call between the two steps.
  while (pending.size > 0) {
    changes.push(await insertCalls(database, pending))
    if (pending.size > 0) changes.push(await mergeCalls(database, pending))
  }
  await markOriginals(database, reports)
  return changes
    .flat()
    .flatMap(({ row, added }) => added.map((report) => ({ report, name: row.name, queue: row.queue })))
}

async function insertCalls(database: Database, pending: Map<string, CallReport[]>): Promise<Change[]> {
  const observed = [...pending].filter(([, reports]) => reports.some(isObserved))
  const changes = observed.map(([taskId, reports]) =>
    planChange({ taskId, reports: '[]', isRevoked: false }, reports),
  )
  const inserted = await database.call<{ readonly taskId: string }>(insertNew, [encodeRows(changes)])
  for (const { taskId } of inserted) pending.delete(taskId)
  return changes.filter(({ row }) => !pending.has(row.task_id))
}

const mergeCalls = (database: Database, pending: Map<string, CallReport[]>): Promise<Change[]> =>
  database.transaction(async (db) => {
    const known = await rowsOf<KnownCall>(
      db,
      sql`select task_id as "taskId", reports, revoked_at is not null as "isRevoked" from task_calls
        where ${hasId([...pending.keys()])} order by task_id for update`,
    )
    const changes = known
      .map((call) => planChange(call, pending.get(call.taskId) ?? []))
      .filter(({ added }) => added.length > 0)
    if (changes.length > 0) await db.execute(inlined(updateKnown, [encodeRows(changes)]))
    for (const { taskId } of known) pending.delete(taskId)
    // An inferred end does not bring back a call that was deleted.
    for (const [taskId, reports] of pending) if (!reports.some(isObserved)) pending.delete(taskId)
    return changes
  })

const encodeRows = (changes: readonly Change[]): string => JSON.stringify(changes.map(({ row }) => row))

function planChange({ taskId, reports: text, isRevoked }: KnownCall, given: readonly CallReport[]): Change {
  const stored = JSON.parse(text) as StoredReport[]
  const keys = new Set(stored.map(keyOfReport))
  const isCurrent = ({ inferredFrom }: CallReport): boolean =>
    inferredFrom === undefined ||
    (stored.length > 0 && summarizeCall(stored, isRevoked).call.state === inferredFrom)
  const added = given.filter((report) => isCurrent(report) && keys.size < keys.add(keyOfReport(report)).size)
  const all = [...stored, ...added.map(({ taskId: _taskId, ...report }) => report)]
  const reports = mergeReports(added.some(isObserved) ? all.filter(isObserved) : all)
  const { call, dueAt, expiresAt, hasEnded, waitMs } = summarizeCall(reports, isRevoked)
  // The message moves to its own column. An empty text marks the report that it came with.
  const owner = reports.find((report) => report.message !== undefined)
  // A running call's message is only kept in case its worker dies.
  const isObsolete = owner?.state === 'running' && (call.state === 'succeeded' || call.state === 'ignored')
  const message = isObsolete ? '' : owner?.message ? storableText(owner.message) : null
  if (owner !== undefined) owner.message = ''
  const rootId = toKey(call.rootId)
  // The engine may take a revoked operator for lost and send it again, so its revocation must outlast the reported end.
  const mayBeOperator =
    rootId !== null && rootId !== taskId && (call.parentId ?? call.groupId ?? call.retryOf) === null
  const keepsRevocation = isRevoked && call.state === 'revoked' && mayBeOperator
  const row = {
    task_id: taskId,
    at: added.reduce((latest, { at }) => Math.max(latest, at), 0),
    message,
    state: call.state,
    name: toKey(call.name),
    queue: toKey(call.queue),
    worker: toKey(call.worker),
    error_type: call.error && toIndexKey(call.error.type),
    error_text: call.error && toSearchText(`${call.error.type}: ${call.error.message}`),
    root_id: rootId === taskId ? null : rootId,
    parent_id: toKey(call.parentId),
    group_id: toKey(call.groupId),
    tags: call.tags?.map(toIndexKey) ?? null,
    runtime_ms: call.runtimeMs,
    wait_ms: waitMs,
    has_ended: hasEnded && !keepsRevocation,
    due_at: toIso(dueAt),
    expires_at: toIso(expiresAt),
    waits_until: toIso(call.waitsUntil ?? null),
    reports: JSON.stringify(reports),
  }
  return { row, added }
}

const toKey = (text: string | null): string | null => (text === null ? null : toIndexKey(text))

const toIso = (at: Instant | null): string | null => (at === null ? null : new Date(at).toISOString())

const clamp = (value: number, min: number, max: number): number => Math.min(Math.max(value || 0, min), max)

const toInstant = (value: number | undefined): Instant | undefined =>
  value === undefined ? undefined : Math.round(clamp(value, 0, latestInstant))

/** One number that neither PostgreSQL nor `Date` accepts must not fail a batch, or every later list. */
const withinRanges = (report: CallReport): CallReport => ({
  ...report,
  at: toInstant(report.at) ?? 0,
  sentAt: toInstant(report.sentAt),
  startedAt: toInstant(report.startedAt),
  eta: toInstant(report.eta),
  scheduledAt: toInstant(report.scheduledAt),
  expiresAt: toInstant(report.expiresAt),
  runtimeMs: report.runtimeMs === undefined ? undefined : clamp(report.runtimeMs, 0, latestInstant),
})
