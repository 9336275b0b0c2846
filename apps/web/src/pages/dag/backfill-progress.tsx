import type { DagGridView } from '@celeriac/contracts/http'
import { Ban } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { Progress } from '../../ui/progress.tsx'
import { useFormats } from '../../ui/format.tsx'
import styles from './dag.module.css'

interface BackfillProgressProps {
  readonly dag: string
  readonly backfill: NonNullable<DagGridView['backfill']>
}

export function BackfillProgress({ dag, backfill: { from, to, counts } }: BackfillProgressProps) {
  const { t } = useTranslation('dags')
  const { instant } = useFormats()
  const { queued = 0, running = 0, cancelling = 0, succeeded = 0, failed = 0, cancelled = 0 } = counts
  const finished = succeeded + failed + cancelled
  const total = finished + queued + running + cancelling
  const range = { from: instant(from), to: instant(to) }
  return (
    <div className={styles['backfill']}>
      <Progress
        label={t('backfill.progress', { ...range, finished, total, failed })}
        share={finished / total}
      />
      <ActButton
        isDangerous
        icon={Ban}
        label={t('backfill.cancel')}
        title={t('backfill.cancel')}
        meaning={t('backfill.cancelMeaning', { ...range, count: queued + running })}
        act={() => api.backfillDag(dag, { from, to, cancel: true })}
        changes="dags"
      />
    </div>
  )
}
