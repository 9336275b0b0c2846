import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import styles from './comparison.module.css'
import { changedParts, diffLines } from './line-diff.ts'

export interface ComparisonProps {
  readonly before: string
  readonly after: string
  /** Tells it from other comparisons on the page. */
  readonly label?: string
}

/** Two texts, what differs with a few lines around. */
export function Comparison({ before, after, label }: ComparisonProps) {
  const { t } = useTranslation('editor')
  const lines = useMemo(() => changedParts(diffLines(before, after)), [before, after])
  if (before === after) return <p>{t('compare.same')}</p>
  return (
    <div className={styles['lines']} role="region" aria-label={label ?? t('compare.title')} tabIndex={0}>
      {lines.map((line, index) =>
        line === null ? (
          <div key={index} className={styles['gap']}>
            ⋯
          </div>
        ) : (
          <div key={index} className={styles['line']} data-kind={line.kind}>
            <span>{line.before}</span>
            <span>{line.after}</span>
            <span aria-label={line.kind === 'same' ? undefined : t(`compare.${line.kind}`)}>
              {{ same: ' ', added: '+', removed: '−' }[line.kind]}
            </span>
            <code>{line.text}</code>
          </div>
        ),
      )}
    </div>
  )
}
