import type { TaskCallStepView, TaskCallView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { CallState } from '../../calls/call-state.tsx'
import { When } from '../../ui/format.tsx'
import { Card } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import styles from './task.module.css'

interface OfStep {
  readonly step: TaskCallStepView
}

function StepState({ step: { state } }: OfStep) {
  const { t } = useTranslation('tasks')
  if (state === 'waiting' || state === 'succeeded' || state === 'failed') return <CallState state={state} />
  const label = t(`steps.state.${state}` as 'steps.state.abandoned', { defaultValue: state })
  return <CallState state="revoked" label={label} />
}

function Outcome({ step: { state, kind, outcome, due_at: dueAt } }: OfStep) {
  const { t } = useTranslation('tasks')
  if (state !== 'waiting' || kind === 'step') return outcome && <code>{outcome}</code>
  if (dueAt === null) return <span>{t('steps.noTimeout')}</span>
  return (
    <span>
      {t(kind === 'sleep' ? 'steps.wakes' : 'steps.timesOut')} <When at={dueAt} />
    </span>
  )
}

function Details({ step, call }: OfStep & { readonly call: TaskCallView }) {
  const { t } = useTranslation('tasks')
  const more = step.child_count - step.child_ids.length
  return (
    <div className={styles['stepText']}>
      {step.child_ids.map((task) => (
        <Link key={task} to="/tasks/$task" params={{ task }}>
          {call.relatives.find(({ id }) => id === task)?.name ?? task}
        </Link>
      ))}
      {more > 0 && <span className="muted">{t('steps.moreCalls', { more })}</span>}
      <Outcome step={step} />
    </div>
  )
}

export function Steps({ call }: { readonly call: TaskCallView }) {
  const { t } = useTranslation('tasks')
  const { steps, step_count: total = 0 } = call
  if (steps === undefined) return null
  if (steps === null)
    return (
      <Card title={t('steps.title')}>
        <p className="muted">{t('steps.hidden')}</p>
      </Card>
    )
  return (
    <Card title={t('steps.title')}>
      <div className={styles['rows']}>
        <Table<TaskCallStepView>
          label={t('steps.title')}
          rows={steps}
          columns={[
            { title: t('steps.name'), cell: ({ name }) => <div className={styles['stepText']}>{name}</div> },
            { title: t('steps.kind'), isOptional: true, cell: ({ kind }) => <code>{kind}</code> },
            { title: t('field.state'), cell: (step) => <StepState step={step} /> },
            { title: t('steps.since'), isOptional: true, cell: (step) => <When at={step.changed_at} /> },
            { title: t('steps.details'), width: '50%', cell: (step) => <Details step={step} call={call} /> },
          ]}
        />
      </div>
      {steps.length < total && <p className="hint">{t('steps.cut', { shown: steps.length, total })}</p>}
    </Card>
  )
}
