import type { QueueView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useWhyNot } from '../../api/session.ts'
import { Progress } from '../../ui/progress.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { useFormats } from '../../ui/format.tsx'
import { StatTiles } from '../../ui/page.tsx'
import { ReportingDialog } from '../workers/reporting-dialog.tsx'

export interface PauseDialogProps extends Pick<QueueView, 'queue' | 'broker'> {
  readonly onClose: () => void
}

const kinds = ['waiting', 'delayed', 'limited', 'running'] as const

/** Shows the counts of a queue, and offers to pause or resume it. */
export function PauseDialog({ queue, broker, onClose }: PauseDialogProps) {
  const { t } = useTranslation('fleet')
  const { number } = useFormats()
  const whyNot = useWhyNot('admin')
  const { data: counts, error } = useQuery({
    queryKey: ['queue-counts', broker, queue],
    queryFn: () => api.countQueue({ queue, broker }),
    gcTime: 0,
  })
  const isPaused = counts?.is_paused === true
  const change = () => (isPaused ? api.resumeQueue({ queue, broker }) : api.pauseQueue({ queue, broker }))
  return (
    <ReportingDialog
      title={t('pause.title', { queue })}
      confirm={t(isPaused ? 'pause.resume' : 'pause.pause')}
      act={counts === undefined || whyNot !== null ? null : change}
      report={(answer) => <Note tone="good">{t(answer.is_paused ? 'pause.paused' : 'pause.resumed')}</Note>}
      onClose={onClose}
    >
      {error !== null && <Fault error={error} />}
      {counts === undefined && error === null && <Progress label={t('pause.counting')} share={null} />}
      {counts !== undefined && (
        <StatTiles
          stats={kinds.map((kind) => ({
            name: t(`pause.${kind}`),
            value: counts[kind] === null ? '–' : number(counts[kind]),
          }))}
        />
      )}
      {isPaused ? <Note tone="warn">{t('pause.paused')}</Note> : <p>{t('pause.meaning')}</p>}
      {whyNot !== null && <p>{whyNot}</p>}
    </ReportingDialog>
  )
}
