import { useTranslation } from 'react-i18next'
import { countFinal, endOf } from '../run/run-changes.ts'
import { Took } from '../ui/format.tsx'
import { stateLook } from '../ui/state.tsx'
import type { OperatorProgress } from './operator-states.ts'
import styles from './operator-status.module.css'

/** How an operator of a run stands, in words: state, how far, how long, which attempt. */
export function OperatorStatus({ progress: operator }: { readonly progress: OperatorProgress }) {
  const { t } = useTranslation(['common', 'editor'])
  const { state, attempt, progress, wait, items, started_at: from } = operator
  const to = operator.finished_at === null ? null : endOf(operator)
  const total = items?.total ?? 0
  const done = countFinal(items?.counts ?? {})
  const { polls = 0 } = wait ?? {}
  const share =
    state === 'running' && progress !== null && progress.total > 0 ? progress.current / progress.total : null
  const { tone, icon: Icon } = stateLook[state]
  const { kind } = operator.reuse ?? {}
  const reused = kind === 'hit' || kind === 'taken' ? kind : null
  const hasTime =
    reused === null &&
    total === 0 &&
    from !== null &&
    (state === 'running' || state === 'waiting' || to !== null)
  return (
    <small className={styles['status']} data-tone={tone}>
      <Icon size={12} aria-hidden />
      {t(`state.${state}`)}
      {attempt > 1 && polls === 0 && items === undefined && (
        <span title={`${t('column.attempt')} ${attempt}`}>{` ×${attempt}`}</span>
      )}
      {share !== null && share > 0 && ` ${Math.floor(share * 100)} %`}
      {total > 0 && ` ${done}/${total}`}
      {total > 0 && state === 'waiting' && (
        <progress className={styles['progress']} value={done} max={total} aria-label={`${done}/${total}`} />
      )}
      {reused !== null && ` · ${t(`editor:trial.reused.${reused}`)}`}
      {hasTime && (
        <>
          {' · '}
          <Took from={from} to={to} />
        </>
      )}
      {share !== null && (
        <progress className={styles['progress']} value={share} max={1} aria-label={progress?.message ?? ''} />
      )}
    </small>
  )
}
