import { useTranslation } from 'react-i18next'
import { countFinal, endOf } from '../run/run-changes.ts'
import { Took } from '../ui/format.tsx'
import { stateLook } from '../ui/state.tsx'
import type { OperatorProgress } from './operator-states.ts'
import styles from './operator-status.module.css'

interface OperatorStatusProps {
  readonly progress: OperatorProgress
  /** Shows success by its icon alone, which leaves room for the operator's title. */
  readonly isShort?: boolean
}

/** How an operator of a run stands, in words: state, how far, how long, which attempt. */
export function OperatorStatus({ progress: operator, isShort = false }: OperatorStatusProps) {
  const { t } = useTranslation(['common', 'editor', 'canvas'])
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
  const failed = state === 'failed' || state === 'succeeded' ? (items?.counts.failed ?? 0) : 0
  const isSilent = (isShort && state === 'succeeded') || (state === 'failed' && failed > 0)
  const separator = isSilent ? ' ' : ' · '
  return (
    <small className={styles['status']} data-tone={tone}>
      <Icon size={12} aria-hidden />
      <span className={isSilent ? 'unseen' : undefined}>{t(`state.${state}`)}</span>
      {attempt > 1 && polls === 0 && items === undefined && (
        <span title={`${t('column.attempt')} ${attempt}`}>{` ×${attempt}`}</span>
      )}
      {share !== null && share > 0 && ` ${Math.floor(share * 100)} %`}
      {failed > 0 && separator + t('canvas:itemsFailed', { failed, total })}
      {total > 0 && failed === 0 && ` ${done}/${total}`}
      {total > 0 && state === 'waiting' && (
        <progress className={styles['progress']} value={done} max={total} aria-label={`${done}/${total}`} />
      )}
      {reused !== null && separator + t(`editor:trial.reused.${reused}`)}
      {hasTime && (
        <span className={styles['time']}>
          {separator}
          <Took from={from} to={to} />
        </span>
      )}
      {share !== null && (
        <progress className={styles['progress']} value={share} max={1} aria-label={progress?.message ?? ''} />
      )}
    </small>
  )
}
