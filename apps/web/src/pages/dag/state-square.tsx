import type { CSSProperties } from 'react'
import { useTranslation } from 'react-i18next'
import { stateLook, type AnyState } from '../../ui/state.tsx'
import type { GridCell } from './grid-model.ts'
import styles from './state-square.module.css'

export interface StateSquareProps {
  readonly state: AnyState
  readonly reuse?: GridCell['reuse']
  readonly kind?: 'trial' | 'partial' | undefined
  readonly isRetried?: boolean
  readonly isSuperseded?: boolean
  /** Its duration as a share of the longest in its row. */
  readonly share?: number
  readonly text?: string | undefined
}

/** A state as one element, with its sign drawn by CSS: a grid has a thousand in view. Its parent says it in words. */
export const StateSquare = ({
  state,
  reuse,
  kind,
  isRetried,
  isSuperseded,
  share,
  text,
}: StateSquareProps) => (
  <span
    aria-hidden
    className={styles['square']}
    data-state={state}
    data-tone={stateLook[state].tone}
    data-reuse={reuse}
    data-kind={kind}
    data-retried={isRetried || undefined}
    data-superseded={isSuperseded || undefined}
    data-text={text}
    style={share === undefined ? undefined : ({ '--share': `${Math.round(100 * share)}%` } as CSSProperties)}
  />
)

const states = [
  'succeeded',
  'failed',
  'upstream_failed',
  'running',
  'waiting',
  'skipped',
  'cancelled',
] as const

export function Legend() {
  const { t } = useTranslation(['dags', 'common'])
  const entries: readonly (readonly [string, StateSquareProps])[] = [
    ...states.map((state) => [t(`common:state.${state}`), { state }] as const),
    [t('marks.hit'), { state: 'succeeded', reuse: 'hit' }],
    [t('marks.taken'), { state: 'succeeded', reuse: 'taken' }],
    [t('marks.retried'), { state: 'succeeded', isRetried: true }],
    [t('marks.itemCount'), { state: 'succeeded', text: '12' }],
    [t('marks.duration'), { state: 'succeeded', share: 0.6 }],
    [t('marks.superseded'), { state: 'failed', isSuperseded: true }],
    [t('marks.partial'), { state: 'succeeded', kind: 'partial' }],
    [t('marks.trial'), { state: 'succeeded', kind: 'trial' }],
  ]
  return (
    <details className={styles['legend']}>
      <summary>{t('grid.legend')}</summary>
      <ul className="plain-list">
        {entries.map(([name, look]) => (
          <li key={name}>
            <StateSquare {...look} /> {name}
          </li>
        ))}
      </ul>
      <p>{t('grid.keys')}</p>
    </details>
  )
}
