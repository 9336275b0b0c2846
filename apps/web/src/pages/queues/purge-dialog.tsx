import type { QueueView } from '@celeriac/contracts/http'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { Note } from '../../ui/fault.tsx'
import { ReportingDialog } from '../workers/reporting-dialog.tsx'

export interface PurgeDialogProps {
  /** One queue, or the parked messages of each broker. */
  readonly queues: readonly QueueView[]
  readonly onClose: () => void
}

export function PurgeDialog({ queues, onClose }: PurgeDialogProps) {
  const { t } = useTranslation('fleet')
  const [first] = useState(queues[0])
  if (first === undefined) return null
  const isParked = first.use === 'parked'
  const count = queues.reduce((sum, { messages }) => sum + messages, 0)
  const purge = async (): Promise<number> => {
    const answers = await Promise.all(queues.map(({ queue, broker }) => api.purgeQueue({ queue, broker })))
    return answers.reduce((sum, { messages }) => sum + messages, 0)
  }
  return (
    <ReportingDialog
      title={isParked ? t('parked.deleteTitle') : t('purge.title', { queue: first.queue })}
      confirm={t('purge.confirm', { count })}
      isDangerous
      act={purge}
      report={(deleted) => <Note tone="good">{t('purge.done', { count: deleted })}</Note>}
      onClose={onClose}
    >
      <p>{t('purge.meaning', { count })}</p>
      <p>{t(isParked ? 'purge.parked' : 'purge.spared')}</p>
      {first.dag_count > 0 && (
        <Note tone="warn">{t('purge.operators', { dags: first.dags.join(', ') })}</Note>
      )}
    </ReportingDialog>
  )
}
