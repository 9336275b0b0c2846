import { and, desc, eq, sql, type SQL } from 'drizzle-orm'
import type { NotificationQuery, NotificationRecord, NotificationStore, Page } from '@celeriac/core'
import { decodeCursor, encodeCursor } from '../../cursor.ts'
import type { Database } from '../../database.ts'
import { pageSize, toPage } from '../../page.ts'
import { fromEpochMs } from '../../schema/columns.ts'
import { notifications } from '../../schema/index.ts'
import { notificationColumns } from './notification-row.ts'

export async function listNotifications(
  database: Database,
  { limit, cursor, state, runId }: NotificationQuery,
): Promise<Page<NotificationRecord>> {
  const size = pageSize(limit)
  const filter = and(
    cursor === undefined ? undefined : behind(cursor),
    state === undefined ? undefined : eq(notifications.state, state),
    runId === undefined ? undefined : eq(notifications.runId, runId),
  )
  const rows = await database.query((db) =>
    db
      .select(notificationColumns)
      .from(notifications)
      .where(filter)
      .orderBy(desc(notifications.createdAt), desc(notifications.id))
      .limit(size + 1),
  )
  return toPage(
    rows,
    size,
    (row) => row,
    ({ createdAt, id }) => encodeCursor('notifications', [createdAt, id]),
  )
}

function behind(cursor: string): SQL {
  const [createdAt, id] = decodeCursor('notifications', cursor, ['instant', 'uuid'])
  return sql`(${notifications.createdAt}, ${notifications.id}) < (${fromEpochMs(createdAt)}, ${id}::uuid)`
}

export async function deleteOldNotifications(
  database: Database,
  { madeBefore, limit }: Parameters<NotificationStore['deleteOldNotifications']>[0],
): Promise<number> {
  const old = sql`
    select n.id from notifications n where n.created_at < ${fromEpochMs(madeBefore)} and n.state <> 'pending'
    order by n.created_at limit ${limit} for update skip locked`
  const rows = await database.query((db) =>
    db
      .delete(notifications)
      .where(sql`${notifications.id} = any(array(${old}))`)
      .returning({ id: notifications.id }),
  )
  return rows.length
}
