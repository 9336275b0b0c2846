import { ProgressBar } from 'react-aria-components'
import { useFormats } from './format.tsx'
import styles from './learn.module.css'

export interface ProgressProps {
  readonly label: string
  /** 0 to 1; null while nobody knows. */
  readonly share: number | null
  readonly tone?: 'bad'
}

export function Progress({ label, share, tone }: ProgressProps) {
  const { percent } = useFormats()
  const width = share === null ? '100%' : `${share * 100}%`
  return (
    <ProgressBar
      value={(share ?? 0) * 100}
      isIndeterminate={share === null}
      className={styles['progress'] ?? ''}
      aria-label={label}
    >
      <div className={styles['progressHead']}>
        <span>{label}</span>
        {share !== null && <span>{percent(share)}</span>}
      </div>
      <div className={styles['bar']} data-tone={tone}>
        <div style={{ width }} />
      </div>
    </ProgressBar>
  )
}
