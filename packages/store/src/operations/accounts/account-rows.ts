import { epochMsText } from '../../schema/columns.ts'

/** A `UserRecord` as JSON in a hand-written statement; the table must be called `u`. */
export const userObject = `
  json_build_object(
    'id', u.id, 'username', u.username, 'email', u.email, 'role', u.role, 'isDisabled', u.is_disabled,
    'isSso', u.sso_subject is not null, 'createdAt', ${epochMsText('u.created_at')}
  )`

/** The first page starts here: after every instant that a row may have, and within what PostgreSQL and JavaScript both know. */
export const startOfList = [Date.UTC(9999, 0, 1), 'ffffffff-ffff-ffff-ffff-ffffffffffff'] as const
