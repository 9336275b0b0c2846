import type { TaskCallView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { CallState, useReasonText, type Call } from '../../calls/call-state.tsx'
import { RunTime, WorkerLink } from '../../calls/call-table.tsx'
import { CodeBlock } from '../../ui/code-block.tsx'
import { useFormats, When } from '../../ui/format.tsx'
import { Card } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import styles from './task.module.css'

type Attempt = TaskCallView['attempts'][number]

/** The time in the queue, counted from the ETA if that is later than the sending. */
export function Waited({ attempt }: { readonly attempt: Pick<Call, 'sent_at' | 'eta' | 'started_at'> }) {
  const { duration } = useFormats()
  const due = [attempt.sent_at, attempt.eta].flatMap((at) => (at === null ? [] : Date.parse(at)))
  if (due.length === 0 || attempt.started_at === null) return '–'
  return duration(Math.max(0, Date.parse(attempt.started_at) - Math.max(...due)))
}

function AttemptError({ attempt: { error, reason } }: { readonly attempt: Attempt }) {
  const { t } = useTranslation('tasks')
  const reasonText = useReasonText('ended')
  if (error === null) return reason && reasonText(reason)
  const text = `${error.type}: ${error.message}`
  if (error.traceback === null) return <span className={styles['attemptError']}>{text}</span>
  return (
    <details className={styles['attemptError']}>
      <summary>{text}</summary>
      <CodeBlock label={t('call.traceback')} text={error.traceback} />
    </details>
  )
}

export function Attempts({ call }: { readonly call: TaskCallView }) {
  const { t } = useTranslation('tasks')
  const narrow = { align: 'end', isOptional: true } as const
  return (
    <Card title={t('call.attempts')}>
      <div className={styles['rows']}>
        <Table<Attempt>
          label={t('call.attempts')}
          rows={call.attempts}
          columns={[
            { title: '#', cell: ({ attempt }) => attempt + 1 },
            { title: t('field.state'), cell: ({ state }) => <CallState state={state} /> },
            {
              title: t('field.worker'),
              isOptional: true,
              cell: ({ worker }) => <WorkerLink worker={worker} />,
            },
            { ...narrow, title: t('field.started'), cell: (attempt) => <When at={attempt.started_at} /> },
            { ...narrow, title: t('field.waited'), cell: (attempt) => <Waited attempt={attempt} /> },
            { ...narrow, title: t('field.took'), cell: (attempt) => <RunTime call={attempt} /> },
            { title: t('call.error'), width: '100%', cell: (attempt) => <AttemptError attempt={attempt} /> },
          ]}
        />
      </div>
      {call.attempts.length <= call.attempt && <p className="hint">{t('call.attemptsCut')}</p>}
    </Card>
  )
}
