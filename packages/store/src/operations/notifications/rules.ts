import type { NotificationRules } from '@celeriac/core'
import type { Operation, Statement } from '../../database.ts'

// The outer select does not see the update, so it reads the rules that are replaced.
const setDefaults: Statement = {
  name: 'set_notification_defaults',
  text: `
    with changed as (update notification_defaults set rules = $1::jsonb where rules is distinct from $1::jsonb)
    select rules from notification_defaults`,
}

// Whoever deletes the row tells of the deadline: this statement, or the trigger at the end of the run.
const expire: Statement = {
  name: 'expire_run_deadlines',
  text: `
    with expired as (
      delete from run_deadlines where run_id = any(array(
        select run_id from run_deadlines where due_at <= now() order by due_at limit $1 for update skip locked
      )) returning run_id
    )
    select notify_missed_deadline(e.run_id) from expired e`,
}

export const setNotificationDefaults: Operation<'setNotificationDefaults'> = async (database, rules) => {
  const json = rules === null ? null : JSON.stringify(rules)
  const [row] = await database.call<{ readonly rules: NotificationRules | null }>(setDefaults, [json])
  return row?.rules ?? null
}

export const expireRunDeadlines: Operation<'expireRunDeadlines'> = async (database, { limit }) => {
  return (await database.call(expire, [limit])).length
}
