import { Link } from '@tanstack/react-router'
import { Fragment } from 'react'
import { useTranslation } from 'react-i18next'
import { useEditor } from '../canvas/editor-state.ts'
import { LastOutputs } from '../canvas/panels/last-outputs.tsx'
import { show } from '../canvas/commands/navigate.ts'
import { useTitles } from '../canvas/titles.ts'
import type { Operator } from '../document/document.ts'
import { AdviceFix } from '../forms/advice-fix.tsx'
import { OperatorStatus } from '../graph/operator-status.tsx'
import { RowAccount } from '../report/row-account.tsx'
import { Failure } from '../run/failure.tsx'
import { LogView } from '../run/log/log-view.tsx'
import { valueText } from '../run/parameters.ts'
import { isFinalOperator } from '../run/run-changes.ts'
import { WhyOperator } from '../run/why.tsx'
import { errorText, warningText } from '../text/server-text.ts'
import { Button } from '../ui/button.tsx'
import { Note } from '../ui/fault.tsx'
import { When } from '../ui/format.tsx'
import { Facts } from '../ui/page.tsx'
import { PortOutputs } from './port-outputs.tsx'
import { RowWiseFix } from './row-wise-fix.tsx'
import type { TrialResult } from './trial-results.ts'
import styles from './trial.module.css'
import { useTrialResults } from './use-trials.ts'

export interface TrialOutputProps {
  /** The name of the published DAG, whose runs stand in where no trial has a result. */
  readonly dag: string | null
  readonly operator: Operator | undefined
}

/** The rows, report or error of the selected operator. */
export function TrialOutput({ dag, operator }: TrialOutputProps) {
  const { t } = useTranslation('editor')
  const titles = useTitles()
  const results = useTrialResults()
  if (operator === undefined) return <Failures />
  const result = results.get(operator.id)
  if (result === undefined) return <LastOutputs dag={dag} operator={operator} />
  const { run, task } = result
  return (
    <>
      <Origin result={result} />
      {task.error !== null && <Failure error={task.error} />}
      {task.error !== null && result.change === null && (
        <AdviceFix id={operator.id} message={task.error.message} />
      )}
      {task.warnings?.map((warning) => (
        <Fragment key={warning.message}>
          <Note tone="warn">{warningText(warning, titles.operator)}</Note>
          <RowWiseFix message={warning.message} />
        </Fragment>
      ))}
      <RowAccount metrics={task.metrics} />
      {task.skipped !== null && <Note>{task.skipped}</Note>}
      {task.state === 'upstream_failed' && <Failures />}
      {task.returned !== null && <Facts facts={[[t('trial.returned'), valueText(task.returned.value)]]} />}
      {!isFinalOperator(task.state) && (
        <Note>
          {task.state === 'running' ? (
            t('trial.notYet')
          ) : (
            <WhyOperator key={`${run.id} ${task.id}`} run={run.id} operator={task.id} />
          )}
        </Note>
      )}
      {task.state === 'succeeded' && (
        <PortOutputs key={`${run.id} ${task.id} ${task.attempt}`} run={run.id} task={task} />
      )}
    </>
  )
}

export function TrialLog({ operator }: Pick<TrialOutputProps, 'operator'>) {
  const { t } = useTranslation('editor')
  const result = useTrialResults().get(operator?.id ?? '')
  if (result === undefined) return <Note>{t(operator === undefined ? 'trial.choose' : 'trial.noLog')}</Note>
  return (
    <>
      <Origin result={result} />
      <LogView key={`${result.run.id} ${result.task.id}`} run={result.run.id} operator={result.task} />
    </>
  )
}

function Origin({ result: { run, task, change } }: { readonly result: TrialResult }) {
  const { t } = useTranslation('editor')
  const titles = useTitles()
  return (
    <div className={styles['origin']}>
      <strong>{titles.operator(task.id)}</strong>
      <OperatorStatus progress={task} />
      <Link to="/runs/$run" params={{ run: run.id }} search={{ operator: task.id }}>
        {run.is_draft === true ? t('trial.title') : t('trial.ofVersion', { version: run.dag_version })}
        {' · '}
        <When at={run.created_at} />
      </Link>
      {change !== null && <em data-tone="warn">{t(`trial.changed.${change}`)}</em>}
    </div>
  )
}

/** Leads to the operators that failed. */
function Failures() {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const titles = useTitles()
  const failed = [...useTrialResults().values()].filter(({ task }) => task.state === 'failed')
  if (failed.length === 0) return <Note>{t('trial.choose')}</Note>
  return (
    <ul className={styles['failures']}>
      {failed.map(({ task: { id, error } }) => (
        <li key={id}>
          <Button onPress={() => show(editor, id)}>
            {t('trial.failedAt', { name: titles.operator(id) })}
          </Button>
          {error !== null && errorText(error)}
        </li>
      ))}
    </ul>
  )
}
