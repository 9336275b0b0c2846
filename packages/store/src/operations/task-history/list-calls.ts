import type { RecordedCall, RecordedCallDetails } from '@celeriac/core'
import { sql } from 'drizzle-orm'
import type { Database, Operation } from '../../database.ts'
import { readPageRequest } from '../../page.ts'
import { epochMsText } from '../../schema/columns.ts'
import { rowsOf } from '../../sql-rows.ts'
import { fromUnrecorded, hasId, matchesFilter, searchCalls, toTimestamp } from './call-conditions.ts'
import type { StoredReport } from './merge-reports.ts'
import { summarizeCall } from './summarize-call.ts'

type CallRow = Pick<RecordedCall, 'taskId' | 'state' | 'changedAt' | 'revokedAt' | 'retriedAs'> & {
  readonly reports: string
}

const callColumns = sql.raw(`
  task_id as "taskId", ${epochMsText('changed_at')} as "changedAt", ${epochMsText('revoked_at')} as "revokedAt",
  case when is_retried then retry_id end as "retriedAs", state, reports`)

function readCall({
  reports,
  ...row
}: CallRow): [RecordedCall, Pick<RecordedCallDetails, 'attempts' | 'steps' | 'logs'>] {
  const { call, attempts, steps, logs } = summarizeCall(JSON.parse(reports) as StoredReport[], false)
  const hasExpired = row.state !== call.state && row.revokedAt === null
  return [
    { ...call, ...row, reason: hasExpired ? 'expired' : call.reason },
    { attempts, ...(steps && { steps }), ...(logs.some(Boolean) && { logs }) },
  ]
}

/** The index of tags has no order, so all of a tag's calls are read. A tag with more calls is found sooner in list order. */
const mostSortedCalls = 5_000

async function isCommonTag(database: Database, tag: string): Promise<boolean> {
  const query = sql`select 1 from task_calls where ${matchesFilter({ tag })} offset ${mostSortedCalls} limit 1`
  return (await searchCalls(database, { tag }, query)).length > 0
}

export const listCalls: Operation<'listCalls'> = async (database, query) => {
  const { after, rowLimit, toPage } = readPageRequest('calls', ['instant', 'text'], query)
  const [direction, isPast] = query.isOldestFirst === true ? [sql`asc`, sql`>`] : [sql`desc`, sql`<`]
  const isOnPage =
    after === null ? sql`true` : sql`(changed_at, task_id) ${isPast} (${toTimestamp(after[0])}, ${after[1]})`
  // The inner query names only indexed columns, so the table is read for the rows of the page alone.
  const rows = await searchCalls<CallRow>(
    database,
    query.tag !== undefined && (await isCommonTag(database, query.tag))
      ? { ...query, tag: undefined }
      : query,
    sql`select ${callColumns} from task_calls where task_id = any(array(
        select task_id from task_calls where ${matchesFilter(query)} and ${isOnPage}
        order by changed_at ${direction}, task_id ${direction} limit ${rowLimit}
      )) order by "changedAt" ${direction}, task_id ${direction}`,
  )
  const { items, cursor } = toPage(rows, ({ changedAt, taskId }) => [changedAt, taskId])
  return { items: items.map((row) => readCall(row)[0]), cursor }
}

export const countCalls: Operation<'countCalls'> = async (database, filter) => {
  const [row] = await searchCalls<{ readonly calls: number }>(
    database,
    filter,
    sql`select count(*)::float8 as calls from task_calls where ${matchesFilter(filter)}`,
  )
  return row?.calls ?? 0
}

export const hasUnrecordedCalls: Operation<'hasUnrecordedCalls'> = async (database, filter) =>
  (await searchCalls(database, filter, sql`select 1 ${fromUnrecorded(filter)} limit 1`)).length > 0

export const findCalls: Operation<'findCalls'> = async (database, taskIds) => {
  const rows = await database.query((db) =>
    rowsOf<CallRow & { readonly message: string | null }>(
      db,
      sql`select ${callColumns}, message from task_calls where ${hasId(taskIds)}`,
    ),
  )
  return rows.map(({ message, ...row }) => {
    const [call, details] = readCall(row)
    return { ...call, ...details, message }
  })
}
