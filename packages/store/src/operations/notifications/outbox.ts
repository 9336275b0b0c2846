import { and, eq, sql, type SQL } from 'drizzle-orm'
import type {
  NotificationBacklog,
  NotificationOutcome,
  NotificationRecord,
  NotificationStore,
} from '@celeriac/core'
import type { Database, Statement } from '../../database.ts'
import { notifications } from '../../schema/index.ts'
import { storableText } from '../../storable-json.ts'
import { isUuid } from '../../uuid.ts'
import { notificationColumns } from './notification-row.ts'

// The recursion takes one step for each target that has something pending, however much that is.
const backlog: Statement = {
  name: 'read_notification_backlog',
  text: `
    with recursive heads (target, next_attempt_at) as (
      select ''::text, null::timestamptz(3)
      union all
      select n.* from heads h cross join lateral (
        select target, next_attempt_at from notifications
        where next_attempt_at is not null and target > h.target order by target, next_attempt_at limit 1
      ) n
    )
    select array(select target from heads where next_attempt_at <= now()) as "dueTargets",
      greatest(0, 1000 * date_part('epoch', now() - (
        select created_at from notifications where state = 'pending' order by created_at limit 1
      ))) as "oldestMs"`,
}

/** The column would round to the nearest millisecond, and what is due now might lie in the future. */
const inMs = (ms: number): SQL => sql`date_trunc('milliseconds', now()) + ${ms}::float8 * interval '1 ms'`

export async function readNotificationBacklog(database: Database): Promise<NotificationBacklog> {
  const [row] = await database.call<NotificationBacklog>(backlog)
  if (row === undefined) throw new Error('the backlog gave no row')
  return row
}

export function claimNotifications(
  database: Database,
  { target, limit, leaseMs }: Parameters<NotificationStore['claimNotifications']>[0],
): Promise<readonly NotificationRecord[]> {
  const due = sql`
    select n.id from notifications n where n.target = ${target} and n.next_attempt_at <= now()
    order by n.next_attempt_at limit ${limit} for update skip locked`
  return database.query((db) =>
    db
      .update(notifications)
      .set({ attempts: sql`${notifications.attempts} + 1`, nextAttemptAt: inMs(leaseMs) })
      .where(sql`${notifications.id} = any(array(${due}))`)
      .returning(notificationColumns),
  )
}

export async function settleNotification(
  database: Database,
  { id, attempts }: Pick<NotificationRecord, 'id' | 'attempts'>,
  outcome: NotificationOutcome,
): Promise<void> {
  const isCurrent = and(eq(notifications.attempts, attempts), eq(notifications.state, 'pending'))
  await database.query((db) =>
    db
      .update(notifications)
      .set({
        state: outcome.state,
        error: outcome.state === 'delivered' ? null : storableText(outcome.error),
        nextAttemptAt: outcome.state === 'pending' ? inMs(outcome.retryInMs) : null,
        finishedAt: outcome.state === 'pending' ? null : sql`now()`,
      })
      .where(and(eq(notifications.id, id), outcome.state === 'delivered' ? undefined : isCurrent)),
  )
}

export async function resendNotification(database: Database, id: string): Promise<NotificationRecord | null> {
  if (!isUuid(id)) return null
  const [row] = await database.query((db) =>
    db
      .update(notifications)
      .set({ state: 'pending', nextAttemptAt: inMs(0), finishedAt: null })
      .where(eq(notifications.id, id))
      .returning(notificationColumns),
  )
  return row ?? null
}
