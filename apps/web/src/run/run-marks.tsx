import type { ExperimentView, RunSummaryView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { Tag } from '../ui/tag.tsx'

type MarkedRun = Pick<
  RunSummaryView,
  'is_draft' | 'is_dry_run' | 'is_partial' | 'is_backfill' | 'superseded_by' | 'cached_operators'
> &
  Pick<ExperimentView, 'is_training'>

/** Says how a run differs from an ordinary run of the whole DAG. */
export function RunMarks({ run }: { readonly run: MarkedRun }) {
  const { t } = useTranslation('runs')
  const { cached_operators: cached = 0 } = run
  return (
    <>
      {run.is_draft === true && (
        <Tag tone="wait">{t(run.is_dry_run === true ? 'marks.dry' : 'marks.trial')}</Tag>
      )}
      {run.is_training === true && <Tag>{t('marks.training')}</Tag>}
      {run.is_partial === true && <Tag tone="warn">{t('marks.partial')}</Tag>}
      {run.is_backfill === true && <Tag>{t('origin.backfill')}</Tag>}
      {run.superseded_by !== undefined && <Tag>{t('marks.superseded')}</Tag>}
      {cached > 0 && <Tag tone="busy">{t('marks.cached', { count: cached })}</Tag>}
    </>
  )
}
