import { and, desc, eq, getTableColumns, sql } from 'drizzle-orm'
import type { Operation } from '../../database.ts'
import { readPageRequest } from '../../page.ts'
import { epochMs, epochMsOrNull, fromEpochMs } from '../../schema/columns.ts'
import { notifications } from '../../schema/index.ts'
import { isVisible } from '../teams/privacy.ts'

export const notificationColumns = {
  ...getTableColumns(notifications),
  createdAt: epochMs(notifications.createdAt),
  nextAttemptAt: epochMsOrNull(notifications.nextAttemptAt),
  finishedAt: epochMsOrNull(notifications.finishedAt),
}

/** A firing that failed has no run, and a run may have been deleted. */
const owningTeam = sql`coalesce(
  (select d.team from runs r join dags d on d.id = r.dag_id where r.id = ${notifications.runId}),
  (select s.team from schedules s where s.name = ${notifications.run} -> 'firing' ->> 'schedule'),
  (select d.team from dags d where d.name = ${notifications.run} ->> 'dag')
)`

export const listNotifications: Operation<'listNotifications'> = async (
  database,
  { state, runId, ...page },
) => {
  const { after, rowLimit, toPage } = readPageRequest('notifications', ['instant', 'uuid'], page)
  const filter = and(
    after === null
      ? undefined
      : sql`(${notifications.createdAt}, ${notifications.id}) < (${fromEpochMs(after[0])}, ${after[1]}::uuid)`,
    state === undefined ? undefined : eq(notifications.state, state),
    runId === undefined ? undefined : eq(notifications.runId, runId),
    isVisible(owningTeam, page),
  )
  const rows = await database.query((db) =>
    db
      .select(notificationColumns)
      .from(notifications)
      .where(filter)
      .orderBy(desc(notifications.createdAt), desc(notifications.id))
      .limit(rowLimit),
  )
  return toPage(rows, ({ createdAt, id }) => [createdAt, id])
}

export const deleteOldNotifications: Operation<'deleteOldNotifications'> = async (
  database,
  { madeBefore, limit },
) => {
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
