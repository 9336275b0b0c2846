import { useTranslation } from 'react-i18next'
import { stateLook } from '../ui/state.tsx'
import type { OperatorState, StateCounts as Counts } from './run-changes.ts'
import styles from './state-counts.module.css'

/** What needs attention first. */
export const statesByUrgency: readonly OperatorState[] = [
  'failed',
  'upstream_failed',
  'retry_wait',
  'running',
  'waiting',
  'queued',
  'ready',
  'pending',
  'cancelled',
  'skipped',
  'succeeded',
]

/** The operators of a run by state: a bar for the eye, signs and numbers for reading. */
export function StateCounts({ counts }: { readonly counts: Counts }) {
  const { t } = useTranslation()
  const shown = statesByUrgency.flatMap((state) => {
    const count = counts[state] ?? 0
    return count === 0 ? [] : [{ state, count, ...stateLook[state] }]
  })
  return (
    <span className={styles['counts']}>
      <span className={styles['bar']} aria-hidden>
        {shown.toReversed().map(({ state, count, tone }) => (
          <span key={state} data-tone={tone} data-state={state} style={{ flexGrow: count }} />
        ))}
      </span>
      <span className={styles['numbers']}>
        {shown.map(({ state, count, tone, icon: Icon }) => (
          <span key={state} data-tone={tone} title={`${count} ${t(`state.${state}`)}`}>
            <Icon size={13} aria-label={t(`state.${state}`)} role="img" />
            {count}
          </span>
        ))}
      </span>
    </span>
  )
}
