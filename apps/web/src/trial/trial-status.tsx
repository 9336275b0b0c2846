import { Link } from '@tanstack/react-router'
import { Eraser, Square } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { CommandButton } from '../canvas/commands/command-button.tsx'
import { useLiveRun } from '../run/live-run.ts'
import { valueText } from '../run/parameters.ts'
import { isFinalRun } from '../run/run-changes.ts'
import { spellValues } from '../run/start/run-values.ts'
import { IconButton } from '../ui/button.tsx'
import { Took } from '../ui/format.tsx'
import { State } from '../ui/state.tsx'
import styles from './trial.module.css'

/** The state of the newest trial. It also follows the run's events, which keeps the canvas up to date. */
export function TrialStatus({ id, onClear }: { readonly id: string; readonly onClear: () => void }) {
  const { t } = useTranslation('editor')
  const { data, error } = useLiveRun(id)
  const run = data?.id === id ? data : undefined
  const values = Object.entries(spellValues(run?.context))
    .map(([name, value]) => `${name} = ${valueText(value)}`)
    .join(', ')
  const isRunning = run?.is_draft === true && !isFinalRun(run.state)
  return (
    <div className={styles['status']} role="group" aria-label={t('trial.last')}>
      <span role="status">
        {run !== undefined && (
          <>
            {run.is_draft === true
              ? t(run.is_dry_run === true ? 'trial.dry' : 'trial.title')
              : t('trial.ofVersion', { version: run.dag_version })}
            <State state={run.state} />
          </>
        )}
        {error !== null && <em>{t('trial.unreachable')}</em>}
      </span>
      {run !== undefined && (
        <span className={styles['took']}>
          <Took from={run.created_at} to={run.finished_at} />
        </span>
      )}
      {values !== '' && (
        <span className={styles['values']} title={values}>
          {values}
        </span>
      )}
      <Link to="/runs/$run" params={{ run: id }}>
        {t('trial.open')}
      </Link>
      {isRunning ? (
        <CommandButton id="cancelTrial" icon={Square} isShort />
      ) : (
        <IconButton icon={Eraser} label={t('trial.clear')} onPress={onClear} />
      )}
    </div>
  )
}
