import { measuredLabel } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import { useFormats } from '../ui/format.tsx'
import { BaselineVerdict } from './baseline-verdict.tsx'
import styles from './report.module.css'
import { isKnownMeasure, measuresOf } from './measures.ts'
import { PositiveLabel } from './positive-label.tsx'

/** Of those that say how good it is. The rest is folded. */
const most = 8

interface MeasuresProps {
  readonly metrics: Readonly<Record<string, unknown>>
  /** The positive label, if the metrics have one. */
  readonly positive: unknown
  readonly baselineLabel?: unknown
}

export function Measures({ metrics, positive, baselineLabel }: MeasuresProps) {
  const { t } = useTranslation('models')
  const { number } = useFormats()
  const all = measuresOf(metrics)
  const shown = Math.min(most, all.filter(([name]) => isKnownMeasure(name) && name !== 'ks').length || most)
  const list = (measures: typeof all) => (
    <dl className={styles['measures']}>
      {measures.map(([name, value]) => (
        <div
          key={name}
          title={`${name} = ${value}${isKnownMeasure(name) ? `\n${t(`meaning.${name}`)}` : ''}`}
        >
          <dt>
            {isKnownMeasure(name)
              ? t(`measure.${name}`)
              : name.split(/(?<=_)/).flatMap((part, at) => [part, <wbr key={at} />])}
          </dt>
          <dd>
            {number(value)}
            <PositiveLabel label={measuredLabel(name, positive)} />
          </dd>
        </div>
      ))}
    </dl>
  )
  const rest = all.slice(shown)
  return (
    <>
      <BaselineVerdict metrics={metrics} label={baselineLabel} />
      {list(all.slice(0, shown))}
      {rest.length > 0 && (
        <details className={styles['more']}>
          <summary>{t('moreMeasures', { count: rest.length })}</summary>
          {list(rest)}
        </details>
      )}
    </>
  )
}
