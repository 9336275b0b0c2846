import { and, eq, sql, type SQL } from 'drizzle-orm'
import type { NotificationBacklog } from '@celeriac/core'
import type { Operation, Statement } from '../../database.ts'
import { notifications } from '../../schema/index.ts'
import { storableText } from '../../storable-json.ts'
import { isUuid } from '../../uuid.ts'
import { notificationColumns } from './history.ts'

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

export const readNotificationBacklog: Operation<'readNotificationBacklog'> = async (database) => {
  const [row] = await database.call<NotificationBacklog>(backlog)
  if (row === undefined) throw new Error('the backlog gave no row')
  return row
}

export const claimNotifications: Operation<'claimNotifications'> = (database, { target, limit, leaseMs }) => {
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

export const settleNotification: Operation<'settleNotification'> = async (
  database,
  { id, attempts },
  outcome,
) => {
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

export const resendNotification: Operation<'resendNotification'> = async (database, id) => {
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
