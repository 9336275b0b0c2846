import { useBlocker } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { useUnreadProblems } from '../../canvas/problems/unread-fields.ts'
import { Dialog } from '../../ui/dialog.tsx'

/** A draft does not hold the input that a field cannot read, so the editor asks before another page replaces it. */
export function LeaveDialog() {
  const { t } = useTranslation('editor')
  const problems = useUnreadProblems()
  const blocker = useBlocker({
    shouldBlockFn: ({ current, next }) => current.pathname !== next.pathname,
    disabled: problems.length === 0,
    withResolver: true,
  })
  if (blocker.status !== 'blocked') return null
  return (
    <Dialog
      title={t('leave.title')}
      onClose={blocker.reset}
      confirm={{ children: t('leave.button'), onPress: blocker.proceed }}
    >
      {problems.map(({ message, operator_id: operator }) => (
        <p key={`${operator} ${message}`}>{message}</p>
      ))}
    </Dialog>
  )
}
