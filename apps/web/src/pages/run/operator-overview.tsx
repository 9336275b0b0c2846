import type { OperatorTaskView, RunView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import type { RemoteJob } from '@celeriac/core'
import { ExternalLink, SkipForward } from 'lucide-react'
import type { ReactNode } from 'react'
import { api } from '../../api/client.ts'
import { useSearchState } from '../../app/search.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { Failure } from '../../run/failure.tsx'
import { Measures } from '../../report/measure-list.tsx'
import { RowAccount } from '../../report/row-account.tsx'
import { endOf, isFinalOperator, needsWorker } from '../../run/run-changes.ts'
import { OperatorTracking } from '../../run/tracking/operator-tracking.tsx'
import { UpstreamWarning } from '../../run/upstream-warning.tsx'
import { Warnings } from '../../run/warnings.tsx'
import { WhyOperator } from '../../run/why.tsx'
import { toPaletteWords } from '../../text/palette-words.ts'
import { withoutCodeName } from '../../text/server-text.ts'
import { Took, useFormats, When } from '../../ui/format.tsx'
import { Note } from '../../ui/fault.tsx'
import { Facts, Row } from '../../ui/page.tsx'
import { State } from '../../ui/state.tsx'
import { Table } from '../../ui/table.tsx'
import { OperatorCall } from './operator-call.tsx'
import { JsonText, OperatorValues } from './operator-values.tsx'
import { OperatorWait } from './operator-wait.tsx'
import styles from './run.module.css'

export interface OperatorOverviewProps {
  readonly run: RunView
  readonly operator: OperatorTaskView
  readonly showLog: () => void
  /** Shown below the failure. */
  readonly children?: ReactNode
}

/** How an operator stands: why it waits or failed first, then its numbers. */
export function OperatorOverview({ run, operator, showLog, children }: OperatorOverviewProps) {
  const { t } = useTranslation(['runs', 'common'])
  const { number } = useFormats()
  const { state, error, progress, metrics, returned, skipped } = operator
  const hasWorker = needsWorker(operator)
  const isStuck = state === 'upstream_failed' || state === 'cancelled' || state === 'skipped'
  return (
    <div className={styles['section']}>
      {operator.item !== undefined && (
        <Facts facts={[[t('items.value'), <JsonText key="item" value={operator.item.value} />]]} />
      )}
      {error !== null && <Failure error={error} />}
      {state === 'failed' && <UpstreamWarning run={run} failed={operator.item?.of ?? operator.id} />}
      {error?.exc_type === null && operator.call_id !== undefined && <OperatorCall id={operator.call_id} />}
      {children}
      {state === 'failed' && operator.allow_failure === true && (
        <Note tone="warn">{t('failure.isAllowed')}</Note>
      )}
      {state === 'failed' && <SkipButton run={run} operator={operator} />}
      <OperatorWait run={run.id} operator={operator} />
      {((!isFinalOperator(state) && state !== 'waiting') || isStuck || operator.reuse != null) && (
        <Note tone={state === 'retry_wait' ? 'warn' : 'idle'}>
          <WhyOperator run={run.id} operator={operator.id} />
        </Note>
      )}
      <Warnings warnings={operator.warnings} />
      <RowAccount metrics={metrics} />
      {skipped !== null && <p>{skipped}</p>}
      {operator.dry_run?.params != null && (
        <Facts
          facts={Object.entries(operator.dry_run.params).map(([name, value]) => [
            name,
            <JsonText key={name} value={value} />,
          ])}
        />
      )}
      {state === 'running' && progress?.total === 0 && <p>{progress.message}</p>}
      {state === 'running' && progress !== null && progress.total > 0 && (
        <label>
          {progress.message} ({number(progress.current)} / {number(progress.total)})
          <progress value={progress.current} max={progress.total} style={{ width: '100%' }} />
        </label>
      )}
      {progress?.job !== undefined && (
        <Facts
          facts={[
            [t('overview.platform'), progress.job.platform],
            [t('overview.job'), <JobLink key="job" job={progress.job} />],
          ]}
        />
      )}
      <Facts
        facts={[
          [t('column.operator'), <code key="id">{operator.id}</code>],
          [t('common:column.attempt'), operator.attempt === 0 ? '–' : operator.attempt],
          ...(hasWorker
            ? [[t('overview.waited'), <Waited key="waited" operator={operator} />] as const]
            : []),
          [t('common:column.took'), <Took key="took" from={operator.started_at} to={endOf(operator)} />],
          [t('common:column.started'), <When key="started" at={operator.started_at} />],
          ...(hasWorker ? [[t('overview.worker'), operator.worker ?? '–'] as const] : []),
          ...(operator.stage === undefined
            ? []
            : [[t('overview.stage'), <StageMembers key="stage" run={run} operator={operator} />] as const]),
          [t('overview.after'), operator.upstream.length === 0 ? '–' : operator.upstream.join(', ')],
        ]}
      />
      {Object.keys(metrics).length > 0 && (
        <Measures
          positive={operator.values?.['positive_label']}
          metrics={metrics}
          baselineLabel={operator.values?.['baseline_label']}
        />
      )}
      <OperatorTracking key={`${run.id}/${operator.id}`} run={run.id} operator={operator} />
      <OperatorValues run={run} operator={operator} />
      {returned !== null && (
        <section>
          <h3>{t('overview.returned')}</h3>
          <pre className={styles['value']}>
            {returned.is_cut_off ? `${String(returned.value)} …` : JSON.stringify(returned.value, null, 2)}
          </pre>
        </section>
      )}
      {operator.attempts.length > 0 && <Attempts operator={operator} showLog={showLog} />}
    </div>
  )
}

function SkipButton({ run, operator }: Pick<OperatorOverviewProps, 'run' | 'operator'>) {
  const { t } = useTranslation('runs')
  const { id, attempt, kind } = operator
  const isStopped = run.state === 'cancelling' || run.state === 'cancelled' || run.timed_out === true
  return (
    <Row>
      <ActButton
        icon={SkipForward}
        label={t('skip.label')}
        title={t('skip.title', { id })}
        meaning={t('skip.meaning')}
        whyNot={kind === 'approval' ? t('skip.approval') : isStopped ? t('skip.stopped') : null}
        act={() => api.skipOperator(run.id, id, attempt > 0 ? { attempt } : {})}
        changes="runs"
      />
    </Row>
  )
}

/** Between the moment it could run and its start. */
function Waited({ operator }: { readonly operator: OperatorTaskView }) {
  const { ready_at: from, started_at: to, state } = operator
  return <Took from={from} to={to ?? (isFinalOperator(state) ? from : null)} />
}

function Attempts({ operator: { attempts }, showLog }: Omit<OperatorOverviewProps, 'run'>) {
  const { t } = useTranslation(['runs', 'common'])
  const [, setAttempt] = useSearchState<string>('attempt', 'latest')
  return (
    <section>
      <h3>{t('overview.attempts')}</h3>
      <Table
        label={t('overview.attempts')}
        rows={attempts.toReversed()}
        keyOf={({ attempt }) => String(attempt)}
        columns={[
          { title: t('common:column.attempt'), width: '60px', cell: ({ attempt }) => attempt },
          {
            title: t('common:column.state'),
            width: '110px',
            cell: ({ outcome, started_at: from, finished_at: to }) => (
              <>
                <State state={outcome} />
                <span className={styles['sub']}>
                  <Took from={from} to={to} />
                </span>
              </>
            ),
          },
          {
            title: t('column.says'),
            cell: ({ error }) =>
              error === null
                ? '–'
                : `${error.exc_type ?? error.code}: ${toPaletteWords(withoutCodeName(error.message))}`,
          },
          {
            title: t('panel.log'),
            width: '60px',
            cell: ({ attempt }) => (
              <button
                type="button"
                className={styles['link']}
                onClick={() => {
                  setAttempt(String(attempt))
                  showLog()
                }}
              >
                {t('overview.open')}
              </button>
            ),
          },
        ]}
      />
    </section>
  )
}

/** Links to the other operators that share this one's Spark application. */
function StageMembers({ run, operator }: Pick<OperatorOverviewProps, 'run' | 'operator'>) {
  const [, choose] = useSearchState<string>('operator', '')
  const members = run.operators.filter(({ stage }) => stage === operator.stage)
  return members.map(({ id }, index) => (
    <span key={id}>
      {index > 0 && ', '}
      {id === operator.id ? (
        id
      ) : (
        <button type="button" className={styles['link']} onClick={() => choose(id)}>
          {id}
        </button>
      )}
    </span>
  ))
}

/** The job's own page on its compute platform. The address comes from a worker, so only a web address becomes a link. */
function JobLink({ job: { platform, id, url } }: { readonly job: RemoteJob }) {
  if (url === null || !/^https?:\/\//i.test(url)) return id ?? '–'
  return (
    <a href={url} target="_blank" rel="noopener noreferrer">
      {id ?? platform} <ExternalLink size={13} aria-hidden />
    </a>
  )
}
