import { compareWithBaseline } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import { Note } from '../ui/fault.tsx'
import { useFormats } from '../ui/format.tsx'

interface BaselineVerdictProps {
  readonly metrics: Readonly<Record<string, unknown>>
  /** The label that the baseline always answers, if it is known. */
  readonly label?: unknown
}

/** Says in one sentence whether a model beats its baseline. A win is not green, because a leaking model wins too. */
export function BaselineVerdict({ metrics, label }: BaselineVerdictProps) {
  const { t } = useTranslation('models')
  const { number } = useFormats()
  const comparison = compareWithBaseline(metrics)
  if (comparison === null) return null
  const { outcome, metric, score, baseline } = comparison
  const commonest = typeof label === 'string' ? `“${label}”` : t('baselineVerdict.commonest')
  return (
    <Note tone={outcome === 'no_better' ? 'warn' : 'idle'}>
      {t(`baselineVerdict.${outcome}`, {
        metric: t(`baselineVerdict.${metric}`),
        score: number(score, 3),
        baseline: number(baseline, 3),
        answer: metric === 'rmse' ? t('baselineVerdict.mean') : commonest,
      })}
    </Note>
  )
}
