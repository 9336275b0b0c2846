import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { readQuery } from '../../api/queries.ts'

/** Celery's errbacks carry no exception, so often only the task history has the cause. Shows nothing without a record. */
export function OperatorCall({ id }: { readonly id: string }) {
  const { t } = useTranslation('tasks')
  const error = useQuery(readQuery(requests.getTaskCall(id))).data?.error
  if (!error) return null
  return (
    <p>
      {t('call.recordedError', { type: error.type, message: error.message })}{' '}
      <Link to="/tasks/$task" params={{ task: id }}>
        {t('call.openTraceback')}
      </Link>
    </p>
  )
}
