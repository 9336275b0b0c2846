import type { TaskCallView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useMay } from '../../api/session.ts'
import { CallState, unfinishedStates, useReasonText } from '../../calls/call-state.tsx'
import { RunTime, TagLinks, WorkerLink } from '../../calls/call-table.tsx'
import { CodeBlock } from '../../ui/code-block.tsx'
import { CopyButton } from '../../ui/copy-button.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { When } from '../../ui/format.tsx'
import { Card, Facts, Grid, Page } from '../../ui/page.tsx'
import { Attempts, Waited } from './attempts.tsx'
import { CallActions } from './call-actions.tsx'
import { CallLog } from './call-log.tsx'
import { Steps } from './steps.tsx'
import styles from './task.module.css'
import { Workflow } from './workflow.tsx'
import { ForEditors } from '../../app/teams.tsx'

export interface CallDetailsProps {
  readonly call: TaskCallView
  /** The latest poll failed, so the call may be out of date. */
  readonly error: Error | null
  readonly refetch: () => unknown
  readonly children: ReactNode
}

export function CallDetails({ call, error, refetch, children }: CallDetailsProps) {
  const { t } = useTranslation('tasks')
  const hasWorkflow = call.relatives.length > 0 || Boolean(call.root_group_id)
  return (
    <Page
      title={call.name ?? call.id}
      team={call.team}
      beside={<CallState state={call.state} />}
      actions={
        <ForEditors>
          <CallActions call={call} />
        </ForEditors>
      }
    >
      <div className={styles['subtitle']}>
        <code>{call.id}</code>
        <CopyButton text={call.id} label={t('call.copyId')} />
        {call.name !== null && (
          <>
            <Link to="/tasks" search={{ name: call.name }}>
              {t('call.sameTask')}
            </Link>
            <Link to="/tasks" search={{ tab: 'stats', name: call.name }}>
              {t('tab.stats')}
            </Link>
          </>
        )}
      </div>
      <Fault error={error} onRetry={() => void refetch()} />
      <Notes call={call} />
      {children}
      <Card>
        <CallFacts call={call} />
      </Card>
      <Failure call={call} />
      <Steps call={call} />
      <Values call={call} />
      <CallLog call={call} />
      {call.attempts.length > 1 && <Attempts call={call} />}
      {hasWorkflow && <Workflow call={call} />}
      {call.source === 'event' && <p className="hint">{t('call.fromEvents')}</p>}
    </Page>
  )
}

type OfCall = Pick<CallDetailsProps, 'call'>

function Notes({ call }: OfCall) {
  const { t } = useTranslation('tasks')
  const reasonText = useReasonText('ended')
  const linked = (key: 'retriedAs' | 'retryOf', task: string | null) =>
    task !== null && (
      <Note>
        {t(`call.${key}`)}{' '}
        <Link to="/tasks/$task" params={{ task }}>
          {t(`call.${key}Link`)}
        </Link>
      </Note>
    )
  const isParked = call.reason === 'poison' || call.reason === 'malformed'
  return (
    <>
      {linked('retriedAs', call.retried_as)}
      {linked('retryOf', call.retry_of)}
      {call.executions !== undefined && (
        <Note tone="warn">{t('call.repeated', { times: call.executions })}</Note>
      )}
      {call.reason !== null && (
        <Note tone="warn">
          {reasonText(call.reason)}{' '}
          {isParked && (
            <Link to="/queues" search={{ tab: 'parked' }}>
              {t('call.parked')}
            </Link>
          )}
        </Note>
      )}
      {call.revoked_at !== null && call.state !== 'revoked' && (
        <Note tone="warn">
          {t(unfinishedStates.includes(call.state) ? 'call.revoking' : 'call.revokedLate')}
        </Note>
      )}
    </>
  )
}

function CallFacts({ call }: OfCall) {
  const { t } = useTranslation('tasks')
  const { queue, run } = call
  const times = {
    sent: call.sent_at,
    eta: call.eta,
    started: call.started_at,
    finished: call.finished_at,
    revoked: call.revoked_at,
  }
  const facts: [string, ReactNode][] = [
    [
      t('field.queue'),
      queue === null ? (
        t('call.noQueue')
      ) : (
        <Link key="queue" to="/queues" search={{ queue }}>
          {queue}
        </Link>
      ),
    ],
    [t('field.worker'), <WorkerLink key="worker" worker={call.worker} />],
    [t('field.waited'), <Waited key="waited" attempt={call.attempts.at(-1) ?? call} />],
    [t('field.took'), <RunTime key="took" call={call} />],
  ]
  for (const [key, at] of Object.entries(times))
    if (at !== null) facts.push([t(`field.${key as keyof typeof times}`), <When key={key} at={at} />])
  if (call.tags?.length) facts.push([t('field.tags'), <TagLinks key="tags" tags={call.tags} />])
  if (run)
    facts.unshift([
      t('field.run'),
      <Link
        key="run"
        to="/runs/$run"
        params={{ run: run.id }}
        search={{ operator: run.operator_id ?? undefined }}
      >
        {[run.dag_name, run.operator_id].filter(Boolean).join(' › ')}
      </Link>,
    ])
  return (
    <div className={styles['facts']}>
      <Facts facts={facts} />
    </div>
  )
}

function Failure({ call }: OfCall) {
  const { t } = useTranslation('tasks')
  if (call.error === null) return null
  const traceback = call.attempts.findLast(({ error }) => error !== null)?.error?.traceback
  return (
    <Card title={t(unfinishedStates.includes(call.state) ? 'call.lastError' : 'call.error')}>
      <p className={styles['error']}>
        <strong>{call.error.type}</strong>: {call.error.message}
      </p>
      {traceback && <CodeBlock label={t('call.traceback')} text={traceback} />}
      <p>
        <Link to="/tasks" search={{ name: call.name ?? undefined, error_type: call.error.type }}>
          {t('call.sameError', { type: call.error.type })}
        </Link>
      </p>
    </Card>
  )
}

function Values({ call }: OfCall) {
  const { t } = useTranslation('tasks')
  const maySeeArguments = useMay('editor')
  const given = (['args', 'kwargs'] as const).filter((key) => !/^(?:|\(\)|\[\]|\{\})$/.test(call[key] ?? ''))
  const absent = !maySeeArguments ? 'hidden' : (call.args ?? call.kwargs) === null ? 'unknown' : 'none'
  const note = (...texts: (string | null)[]) =>
    texts.some((text) => /\*\*\*|\.\.\./.test(text ?? '')) && <p className="hint">{t('call.shortened')}</p>
  return (
    <Grid>
      <Card title={t('arguments.title')}>
        {given.length === 0 && <p className="muted">{t(`arguments.${absent}`)}</p>}
        {given.map((key) => (
          <CodeBlock key={key} label={t(`arguments.${key}`)} text={call[key] ?? ''} />
        ))}
        {note(call.args, call.kwargs)}
      </Card>
      {call.result !== null && (
        <Card title={t('call.result')}>
          <CodeBlock label={t('call.result')} text={call.result} />
          {note(call.result)}
        </Card>
      )}
    </Grid>
  )
}
